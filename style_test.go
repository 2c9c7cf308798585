package aether_test

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
)

// A test that sleeps is slow or flaky. Tests that use testing/synctest may sleep, because their clock
// is simulated.
func TestNoTestSleepsInRealTime(t *testing.T) {
	sleep := []byte("time." + "Sleep(")
	testFiles(t, func(path string, data []byte) {
		if bytes.Contains(data, sleep) && !bytes.Contains(data, []byte(`"testing/synctest"`)) {
			t.Errorf("%s sleeps: wait for a condition, with a deadline that dumps state", path)
		}
	})
}

// The Makefile selects pod tests by function name and their packages by file name. A test that follows
// only one of the two conventions would never run.
func TestPodTestsFollowNamingConvention(t *testing.T) {
	name := regexp.MustCompile(`(?m)^func (Test[A-Z]\w*)\(t `)
	found := 0
	testFiles(t, func(path string, data []byte) {
		inPods := strings.HasSuffix(path, "_pods_test.go")
		for _, match := range name.FindAllSubmatch(data, -1) {
			if named := strings.HasPrefix(string(match[1]), "TestPods"); named != inPods {
				t.Errorf("%s: %s: a test must start with TestPods if, and only if, its file ends in _pods_test.go", path, match[1])
			} else if named {
				found++
			}
		}
	})
	if found == 0 {
		t.Error("found no pod tests: check the pattern")
	}
}

// Go's test cache does not see what a subprocess reads, and would report a pass after the tree has changed.
func TestTestsThatRunGoOrGitTrackTheTree(t *testing.T) {
	runs := regexp.MustCompile(`exec\.Command\w*\(.*"(go|git|make)",`)
	testFiles(t, func(path string, data []byte) {
		neverCached := bytes.HasPrefix(data, []byte("//go:build cluster")) || strings.HasPrefix(path, "test/framework/programs/")
		if !neverCached && bytes.Contains(data, []byte("exec.")) && runs.Match(data) && !bytes.Contains(data, []byte("programs.Track(")) {
			t.Errorf("%s runs go, git or make: call programs.Track", path)
		}
	})
}

// The Makefile tests the packages in SEQUENTIAL without the race detector.
func TestSequentialPackagesStartNoGoroutines(t *testing.T) {
	patterns := regexp.MustCompile(`(?m)^SEQUENTIAL := (.+)$`).FindSubmatch(must.Get(os.ReadFile("Makefile"))(t))
	if patterns == nil {
		t.Fatal("the Makefile does not define SEQUENTIAL")
	}
	starts := regexp.MustCompile(`(?m)^\s*go [a-zA-Z][\w.]*\(|\.(Go|AfterFunc)\(`)
	for _, dir := range goList(t, append([]string{"-find", "-f", "{{.Dir}}"}, strings.Fields(string(patterns[1]))...)...) {
		for _, file := range must.Get(filepath.Glob(filepath.Join(dir, "*.go")))(t) {
			if found := starts.Find(must.Get(os.ReadFile(file))(t)); found != nil {
				t.Errorf("%s starts a goroutine (%s): remove its package from SEQUENTIAL in the Makefile", file, bytes.TrimSpace(found))
			}
		}
	}
}

// A watch that bypasses package relist misses events after an etcd restore.
func TestKubernetesWatchesUseRelist(t *testing.T) {
	const home = "internal/kube/relist/"
	watches := regexp.MustCompile(`cache\.New\w*(Reflector|Informer)\w*\(|"k8s\.io/client-go/(informers|tools/watch|\w+/\w+informer)\b|/informers/externalversions|\.Watch\(\w+, metav1\.`)
	found := false
	for path, text := range documents(t, ".", ".go") {
		switch match := watches.FindString(text); {
		case match == "" || strings.HasSuffix(path, "_test.go"):
		case strings.HasPrefix(path, home):
			found = true
		case strings.HasPrefix(path, "internal/") || strings.HasPrefix(path, "cmd/"):
			t.Errorf("%s contains %s: use a relist.Collection", path, match)
		}
	}
	if !found {
		t.Errorf("found no watch in %s: check the pattern", home)
	}
}

// A large file is usually a binary committed by accident, and it stays in the history forever.
func TestNothingLargeIsCommitted(t *testing.T) {
	const most = 512 << 10 // bytes
	if _, err := os.Stat(".git"); err != nil {
		t.Skip("not a git checkout")
	}
	programs.Track(t)
	list, err := exec.CommandContext(t.Context(), "git", "-c", "safe.directory=*", "ls-tree", "-r", "-l", "-z", "HEAD").Output()
	if err != nil {
		t.Fatalf("list committed files: %v", err)
	}
	for line := range strings.SplitSeq(strings.TrimRight(string(list), "\x00"), "\x00") { // <mode> blob <id> <size> TAB <path>
		about, path, _ := strings.Cut(line, "\t")
		fields := strings.Fields(about)
		if size, err := strconv.Atoi(fields[len(fields)-1]); err != nil || size > most {
			t.Errorf("%s is too large to be committed, or has no size: %q", path, about)
		}
	}
}

// testFiles calls f with the path and content of every test file.
func testFiles(t *testing.T, f func(path string, data []byte)) {
	t.Helper()
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && strings.HasPrefix(d.Name(), ".") && path != ".":
			return filepath.SkipDir
		case d.IsDir() || !strings.HasSuffix(path, "_test.go"):
			return nil
		}
		data, err := os.ReadFile(path)
		if err == nil {
			f(path, data)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
