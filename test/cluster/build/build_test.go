package build

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// module returns a Program whose main.go is text.
func module(t *testing.T, text string) Program {
	t.Helper()
	dir := t.TempDir()
	for name, data := range map[string]string{"go.mod": "module example.test/hello\n\ngo 1.26\n", "main.go": text} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(data), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return Program{Name: "hello", Dir: dir}
}

func TestProgramIsCachedBySource(t *testing.T) {
	cache := t.TempDir()
	p := module(t, "package main\n\nfunc main() {}\n")
	if _, err := p.Find(cache); !errors.Is(err, ErrNotBuilt) {
		t.Fatalf("before the build: %v", err)
	}
	var out bytes.Buffer
	path, err := p.Make(t.Context(), cache, &out)
	if err != nil {
		t.Fatalf("%v\n%s", err, out.String())
	}
	if !strings.Contains(out.String(), "building hello: ") {
		t.Errorf("the build reported no progress: %q", out.String())
	}
	out.Reset()
	if again, err := p.Make(t.Context(), cache, &out); err != nil || again != path || out.Len() > 0 {
		t.Errorf("second Make returned %s, %v and printed %q", again, err, out.String())
	}
	if found, err := p.Find(cache); err != nil || found != path {
		t.Errorf("found %s, %v", found, err)
	}
	if err := os.WriteFile(filepath.Join(p.Dir, "main.go"), []byte("package main\n\nfunc main() { println() }\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := p.Find(cache); !errors.Is(err, ErrNotBuilt) {
		t.Errorf("with another source: %v", err)
	}
}

func TestFailedBuildReportsErrorAndLeavesNoFile(t *testing.T) {
	cache := t.TempDir()
	_, err := module(t, "package main\n\nfunc main() { nonsense() }\n").Make(t.Context(), cache, &bytes.Buffer{})
	if err == nil || !strings.Contains(err.Error(), "undefined: nonsense") {
		t.Errorf("got %v", err)
	}
	left, err := filepath.Glob(filepath.Join(cache, "cluster", "*", "hello*"))
	if err != nil || len(left) > 0 {
		t.Errorf("left %v, %v", left, err)
	}
}

func TestStampedVersionsMatchGoMod(t *testing.T) {
	root, err := Root(".")
	if err != nil {
		t.Fatal(err)
	}
	for required, p := range map[string]Program{
		"k8s.io/kubernetes v" + kubernetesVersion: kubernetesSource(root),
		"helm.sh/helm/v4 v" + helmVersion:         Helm(root),
	} {
		mod, err := os.ReadFile(filepath.Join(p.Dir, "go.mod"))
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(mod), required) {
			t.Errorf("%s does not require %s", p.Dir, required)
		}
	}
}
