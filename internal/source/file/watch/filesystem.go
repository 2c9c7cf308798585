package watch

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"aether.io/aether/internal/source/file/timeout"
)

// This file wraps file system calls with a timeout. Each can return timeout.ErrTimeout.

func (t *Tree) lstat(p string) (fs.FileInfo, error) {
	name := t.abs(p)
	return timeout.Do(t.disk, name, timeout.NoFollow, func() (fs.FileInfo, error) { return os.Lstat(name) })
}

func (t *Tree) stat(p string) (fs.FileInfo, error) {
	name := t.abs(p)
	return timeout.Do(t.disk, name, timeout.Follow, func() (fs.FileInfo, error) { return os.Stat(name) })
}

func (t *Tree) entries(p string) ([]fs.DirEntry, error) {
	name := t.abs(p)
	return timeout.Do(t.disk, name, timeout.NoFollow, func() ([]fs.DirEntry, error) { return os.ReadDir(name) })
}

// real returns the absolute path of p with symlinks resolved.
func (t *Tree) real(p string) (string, error) {
	name := t.abs(p)
	return timeout.Do(t.disk, name, timeout.Follow, func() (string, error) { return filepath.EvalSymlinks(name) })
}

// add starts an inotify watch on dir. A timeout is attributed to p.
func (t *Tree) add(p, dir string) (int, error) {
	return timeout.Do(t.disk, t.abs(p), timeout.NoFollow, func() (int, error) { return t.notifier.add(dir) })
}

// linksToDir reports whether a symlink in d points to a directory. On a timeout it uses the previous
// result, or else guesses from the file extension.
func (t *Tree) linksToDir(d *dir, at string) bool {
	info, err := t.stat(at)
	if errors.Is(err, timeout.ErrTimeout) {
		name := path.Base(at)
		return d.subs[name] || !d.files[name] && !isManifest(name)
	}
	return err == nil && info.IsDir()
}

// recheck examines a path again after it has recovered from a timeout.
func (t *Tree) recheck(name string) {
	if name == t.root {
		t.rescan = true
		return
	}
	p, inside := strings.CutPrefix(name, t.root+string(filepath.Separator))
	if !inside {
		return
	}
	p = filepath.ToSlash(p)
	if d := t.dirs[parent(p)]; d != nil {
		t.appeared(d, p, event{name: path.Base(p), op: written})
	}
}
