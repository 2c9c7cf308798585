// Package programs gives tests the binaries of the working tree, and Envoy.
//
// Go's test cache sees only the packages that a test imports and the files that it opens while tests run. It
// does not see what a subprocess reads, such as the sources of a binary. Dir, Path and Track make those files
// inputs of the cached result. Call them from a test, because the cache ignores what TestMain reads.
package programs

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/must"
)

// Dir returns the directory that holds all commands. Tests must not write to it. The Makefile builds the
// commands once and names the directory in AETHER_PROGRAMS. Without that variable, the first call runs
// "make build".
//
// The test's cached result expires when a source of the commands, an example or a file of the test changes.
func Dir(t testing.TB) string {
	t.Helper()
	dir := must.Get(built())(t)
	must.NoError(t, trackedSources())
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
	if dir := os.Getenv("AETHER_PROGRAMS"); dir != "" {
		return dir, nil
	}
	root, err := build.Root(".")
	if err != nil {
		return "", err
	}
	// go test runs several packages at once. The lock keeps one from writing a binary that another starts.
	if out, err := exec.Command("flock", root, "make", "-C", root, "build").CombinedOutput(); err != nil {
		return "", fmt.Errorf("make build: %w\n%s", err, out)
	}
	return filepath.Join(root, "bin"), nil
})

// Track makes the test's cached result expire when a file or a directory's content changes. The path is relative to
// the repository, so "." is all of it. A test that runs go or git on the repository must call Track.
func Track(t testing.TB, path string) {
	t.Helper()
	must.NoError(t, track(path))
}

var trackedSources = sync.OnceValue(func() error {
	return errors.Join(visit("."), track("go.mod", "go.sum", "api", "charts", "cmd", "internal", "examples"))
})

func track(paths ...string) error {
	root, err := build.Root(".")
	if err != nil {
		return err
	}
	for _, path := range paths {
		if err := visit(filepath.Join(root, path)); err != nil {
			return err
		}
	}
	return nil
}

// visit opens every directory in top, except build output. The cache then records the size and the time of each entry.
func visit(top string) error {
	return filepath.WalkDir(top, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && slices.Contains([]string{".git", ".build", "bin", "dist"}, d.Name()) && filepath.Dir(path) == top {
			return filepath.SkipDir
		}
		return err
	})
}
