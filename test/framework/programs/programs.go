// Package programs gives tests the binaries of the working tree, and Envoy.
//
// Go's test cache sees only the packages that a test imports and the files that it opens while tests
// run. It does not see the sources of a binary that a test starts. Dir therefore reads the directories of
// those sources, so that a change to any of them invalidates the cached result. Call it from a test, because
// the cache ignores what TestMain reads.
package programs

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"aether.io/aether/test/cluster/build"
)

// sources are the files and directories that the commands are built from, relative to the repository root.
var sources = []string{"go.mod", "go.sum", "api", "cmd", "internal"}

// Dir returns the directory that holds all commands. Tests must not write to it. The Makefile builds the
// commands once and names the directory in AETHER_PROGRAMS. Without that variable, the first call runs
// "make build".
func Dir(t testing.TB) string {
	t.Helper()
	dir, err := built()
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// Path returns the path of a command, such as aetherctl.
func Path(t testing.TB, name string) string {
	t.Helper()
	return filepath.Join(Dir(t), name)
}

// Envoy returns the path in AETHER_ENVOY.
func Envoy(t testing.TB) string {
	t.Helper()
	path := os.Getenv("AETHER_ENVOY")
	if path == "" {
		t.Fatal(`this test needs a real Envoy: run it with make, or set AETHER_ENVOY to the path that "aetherctl envoy fetch" prints`)
	}
	return path
}

var built = sync.OnceValues(func() (string, error) {
	root, err := build.Root(".")
	if err != nil {
		return "", err
	}
	dir := os.Getenv("AETHER_PROGRAMS")
	if dir == "" {
		// go test runs several packages at once. The lock keeps one from writing a binary that another starts.
		if out, err := exec.Command("flock", root, "make", "-C", root, "build").CombinedOutput(); err != nil {
			return "", fmt.Errorf("make build: %w\n%s", err, out)
		}
	}
	for _, source := range sources {
		if err := filepath.WalkDir(filepath.Join(root, source), func(_ string, _ fs.DirEntry, err error) error { return err }); err != nil {
			return "", err
		}
	}
	return cmp.Or(dir, filepath.Join(root, "bin")), nil
})
