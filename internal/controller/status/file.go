package status

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/model/object"
)

// Files is a Sink that writes one YAML file per object: <dir>/<kind>/<namespace>/<name>.yaml, or
// <dir>/<kind>/<name>.yaml for cluster-scoped kinds. It replaces files atomically.
type Files struct {
	dir string
	// dirs is held for reading while a write needs its directory, and for writing to remove a directory.
	dirs sync.RWMutex
}

// NewFiles returns a sink that creates dir on its first write.
func NewFiles(dir string) *Files { return &Files{dir: dir} }

// file is the content of a status file.
type file struct {
	Kind     string `json:"kind"`
	Metadata struct {
		Namespace  string `json:"namespace,omitempty"`
		Name       string `json:"name"`
		Generation int64  `json:"generation"`
	} `json:"metadata"`
	Status any `json:"status"`
}

// Write replaces the object's file unless its content on disk is already up to date.
func (f *Files) Write(_ context.Context, d Document) (wrote bool, err error) {
	out := file{Kind: string(d.Key.Kind), Status: d.Status}
	out.Metadata.Namespace, out.Metadata.Name, out.Metadata.Generation = d.Key.Namespace, d.Key.Name, d.Generation
	data, err := encode(out)
	if err != nil {
		return false, fmt.Errorf("encode status of %s: %w", d.Key, err)
	}
	path := f.path(d.Key)
	if old, err := os.ReadFile(path); err == nil && bytes.Equal(old, data) {
		return false, nil
	}
	f.dirs.RLock()
	defer f.dirs.RUnlock()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return false, err
	}
	tmp := path + ".new"
	err = os.WriteFile(tmp, data, 0o600)
	if err == nil {
		err = os.Rename(tmp, path)
	}
	if err != nil {
		_ = os.Remove(tmp) // do not leave a partial file behind
	}
	return err == nil, err
}

// Remove deletes the object's file if it exists, and its namespace's directory if that is then empty.
func (f *Files) Remove(_ context.Context, k object.Key, _ types.UID) error {
	if err := os.Remove(f.path(k)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return f.prune(filepath.Dir(f.path(k)))
}

// prune removes dir if it is the empty directory of a namespace. The few directories of kinds stay.
func (f *Files) prune(dir string) error {
	if filepath.Join(dir, "..", "..") != filepath.Clean(f.dir) {
		return nil
	}
	f.dirs.Lock()
	defer f.dirs.Unlock()
	err := os.Remove(dir)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrExist) { // ErrExist includes ENOTEMPTY
		return nil
	}
	return err
}

// KeepOnly deletes every file in the directory except the status files of keys, and all empty directories of namespaces.
func (f *Files) KeepOnly(_ context.Context, keys []object.Key) error {
	keep := make(map[string]bool, len(keys))
	for _, k := range keys {
		keep[f.path(k)] = true
	}
	var errs []error
	var stale, dirs []string
	err := filepath.WalkDir(f.dir, func(path string, d fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
		case err != nil:
			errs = append(errs, err)
		case d.IsDir():
			dirs = append(dirs, path)
		case !keep[path]:
			stale = append(stale, path)
		}
		return nil
	})
	for _, path := range stale {
		errs = append(errs, os.Remove(path))
	}
	for _, dir := range dirs {
		errs = append(errs, f.prune(dir))
	}
	return errors.Join(append(errs, err)...)
}

func (f *Files) path(k object.Key) string {
	return filepath.Join(f.dir, strings.ToLower(string(k.Kind)), k.Namespace, fileName(k.Name)+".yaml")
}

// maxName is the maximum length in bytes of a file name without its extensions.
const maxName = 255 - len(".yaml.new")

// fileName returns the object's name, or a prefix and a hash if the name is too long. The two forms
// cannot collide, because object names never contain "~".
func fileName(name string) string {
	if len(name) <= maxName {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	hash := "~" + hex.EncodeToString(sum[:8])
	return name[:maxName-len(hash)] + hash
}
