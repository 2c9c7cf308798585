package watch

import (
	"path"

	"aether.io/aether/internal/source/file/timeout"
)

// MaxFile is the maximum size of a manifest file in bytes.
const MaxFile = 32 << 20

// ErrGone means that the file no longer exists.
var ErrGone = timeout.ErrGone

// Read returns the content of a file, with the errors of [timeout.Disk.Read].
//
// It also returns ErrGone for a file in a new directory that Take has not processed yet. That
// directory is not watched, so a later deletion of the file would go unnoticed.
func (t *Tree) Read(p string) ([]byte, error) {
	d := t.dirs[parent(p)]
	if d == nil {
		return nil, ErrGone
	}
	return t.disk.Read(t.abs(p), timeout.LinkMode(d.links[path.Base(p)]), MaxFile)
}
