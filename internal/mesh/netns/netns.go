// Package netns enters and inspects the network namespaces of pods. Entering a namespace needs Linux
// and CAP_SYS_ADMIN. The CNI plugin links this package, so it imports no Kubernetes packages.
package netns

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// DefaultDir is where containerd and CRI-O mount the network namespaces of pods.
const DefaultDir = "/var/run/netns"

// ErrGone means that a path no longer refers to the namespace, usually because its pod was deleted.
var ErrGone = errors.New("the network namespace no longer exists")

// Namespace identifies a network namespace. It holds no reference, so it does not keep the namespace
// alive. Both fields are needed, because the kernel reuses the inodes of deleted namespaces.
type Namespace struct {
	Path  string `json:"path"`
	Inode uint64 `json:"inode"`
}

// At returns the namespace that is mounted at path. The error wraps ErrGone if there is none.
func At(path string) (Namespace, error) {
	f, inode, err := open(path)
	if err != nil {
		return Namespace{}, err
	}
	return Namespace{Path: path, Inode: inode}, f.Close()
}

// List returns the namespaces in dir, sorted by path. A namespace with several paths appears once. A
// missing directory is empty.
func List(dir string) ([]Namespace, error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("list network namespaces: %w", err)
	}
	var found []Namespace
	seen := map[uint64]bool{}
	for _, entry := range entries {
		n, err := At(filepath.Join(dir, entry.Name()))
		switch {
		case errors.Is(err, ErrGone):
		case err != nil:
			return nil, err
		case !seen[n.Inode]:
			seen[n.Inode] = true
			found = append(found, n)
		}
	}
	return found, nil
}

// Verify returns an error that wraps ErrGone if the path no longer refers to the namespace.
func (n Namespace) Verify() error {
	f, err := n.open()
	if err != nil {
		return err
	}
	return f.Close()
}

// Do calls f on a thread inside the namespace and returns its error. Sockets that f opens stay in the
// namespace and keep it alive until they are closed. Goroutines that f starts run outside it. The error
// wraps ErrGone if the path no longer refers to the namespace.
func (n Namespace) Do(f func() error) error {
	target, err := n.open()
	if err != nil {
		return err
	}
	defer target.Close()
	return enter(target, f)
}

func (n Namespace) open() (*os.File, error) {
	f, inode, err := open(n.Path)
	if err != nil {
		return nil, err
	}
	if inode != n.Inode {
		_ = f.Close()
		return nil, fmt.Errorf("%s has inode %d instead of %d: %w", n.Path, inode, n.Inode, ErrGone)
	}
	return f, nil
}
