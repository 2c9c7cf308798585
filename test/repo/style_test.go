package repo_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
)

// A test that sleeps is slow or flaky. Tests that use testing/synctest may sleep, because their clock
// is simulated.
func TestNoTestSleepsInRealTime(t *testing.T) {
	t.Chdir(repository)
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
	t.Chdir(repository)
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

// The Makefile selects component and cluster tests by file name. A tagged test in another file of their package would never run.
func TestTaggedTestsFollowNamingConvention(t *testing.T) {
	t.Chdir(repository)
	for _, tag := range []string{"component", "cluster"} {
		suffix := "_" + tag + "_test.go"
		constraint := regexp.MustCompile(`^//go:build ` + tag + `( && linux)?\n`)
		testFiles(t, func(path string, data []byte) {
			tagged := constraint.Match(data) && bytes.Contains(data, []byte("\nfunc Test"))
			if !tagged || strings.HasSuffix(path, suffix) || strings.HasSuffix(path, "_pods_test.go") {
				return
			}
			// A package without a file of that name can be a cluster suite with its own make target.
			siblings := must.Get(filepath.Glob(filepath.Join(filepath.Dir(path), "*"+suffix)))(t)
			if tag == "component" || len(siblings) > 0 {
				t.Errorf("%s has tests with the build tag %s: end its name in %s", path, tag, suffix)
			}
		})
	}
}

// Go's test cache does not see what a subprocess reads, and would report a pass after the tree has changed.
func TestTestsThatRunGoOrGitTrackTheTree(t *testing.T) {
	t.Chdir(repository)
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
	t.Chdir(repository)
	const makefile = "tools/make/test.mk"
	joined := bytes.ReplaceAll(must.Get(os.ReadFile(makefile))(t), []byte("\\\n"), nil)
	patterns := regexp.MustCompile(`(?m)^SEQUENTIAL := (.+)$`).FindSubmatch(joined)
	if patterns == nil {
		t.Fatalf("%s does not define SEQUENTIAL", makefile)
	}
	starts := regexp.MustCompile(`(?m)^\s*go [a-zA-Z][\w.]*\(|\.(Go|AfterFunc)\(`)
	for _, dir := range goList(t, append([]string{"-find", "-f", "{{.Dir}}"}, strings.Fields(string(patterns[1]))...)...) {
		for _, file := range must.Get(filepath.Glob(filepath.Join(dir, "*.go")))(t) {
			if found := starts.Find(must.Get(os.ReadFile(file))(t)); found != nil {
				t.Errorf("%s starts a goroutine (%s): remove its package from SEQUENTIAL in %s", file, bytes.TrimSpace(found), makefile)
			}
		}
	}
}

// A watch that bypasses package relist misses events after an etcd restore.
func TestKubernetesWatchesUseRelist(t *testing.T) {
	t.Chdir(repository)
	const home = "internal/kube/relist/"
	watches := regexp.MustCompile(`cache\.New\w*(Reflector|Informer)\w*\(|"k8s\.io/client-go/(informers|tools/watch|\w+/\w+informer)\b|/informers/externalversions|\.Watch\(\w+, metav1\.`)
	found := false
	for path, text := range documents(t, ".", ".go") {
		if strings.HasSuffix(path, "_test.go") || !strings.Contains(text, "k8s.io/") { // much faster than the pattern
			continue
		}
		switch match := watches.FindString(text); {
		case match == "":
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

// make test must pass where user namespaces are disabled.
func TestUnitTestsCreateNoNamespaces(t *testing.T) {
	t.Chdir(repository)
	tagged := regexp.MustCompile(`^//go:build .*\b(component|cluster)\b`)
	testFiles(t, func(path string, data []byte) {
		if bytes.Contains(data, []byte(module+"test/framework/netns")) && !tagged.Match(data) {
			t.Errorf("%s creates namespaces: give it the build tag component", path)
		}
	})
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
