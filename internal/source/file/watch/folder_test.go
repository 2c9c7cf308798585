//go:build linux

package watch

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// The deletion of a file in an unwatched directory would go unnoticed, so the file must not be
// readable until the directory is watched.
func TestFileInUnwatchedDirectoryIsGone(t *testing.T) {
	root := t.TempDir()
	write := func() {
		t.Helper()
		if err := errors.Join(os.Mkdir(filepath.Join(root, "sub"), 0o700), os.WriteFile(filepath.Join(root, "sub", "a.yaml"), []byte("a"), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	write()
	tr, err := Open(Config{Root: root})
	if err != nil {
		t.Fatal(err)
	}
	defer tr.Close()
	late := time.After(20 * time.Second)
	until := func(what string, ok func(Changes) bool) {
		t.Helper()
		for seen := tr.Take(); !ok(seen); seen = tr.Take() {
			select {
			case <-tr.Wake():
			case <-late:
				t.Fatalf("gave up waiting until %s; the tree has %v", what, tr.dirs)
			}
		}
	}
	until("the file is seen", func(s Changes) bool { return slices.Contains(s.Changed, "sub/a.yaml") })
	if err := os.RemoveAll(filepath.Join(root, "sub")); err != nil {
		t.Fatal(err)
	}
	until("the folder is forgotten", func(Changes) bool { return tr.dirs["sub"] == nil })

	write() // Take has not processed these events yet
	if _, err := tr.Read("sub/a.yaml"); !errors.Is(err, ErrGone) {
		t.Fatalf("before the directory is watched: %v, want ErrGone", err)
	}
	until("the new file is seen", func(s Changes) bool { return slices.Contains(s.Changed, "sub/a.yaml") })
	if data, err := tr.Read("sub/a.yaml"); err != nil || string(data) != "a" {
		t.Fatalf("after it: %q, %v", data, err)
	}
}
