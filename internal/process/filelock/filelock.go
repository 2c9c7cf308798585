// Package filelock takes advisory locks on files, to exclude other processes. The kernel releases a
// lock when its file is closed or its process exits.
package filelock

import (
	"errors"
	"os"
)

// ErrLocked means that the file is already locked.
var ErrLocked = errors.New("locked by another process")

// Try locks f exclusively, or returns ErrLocked without waiting. On Windows it returns
// [errors.ErrUnsupported].
func Try(f *os.File) error { return try(f, false) }

// TryShared is like Try, but conflicts only with an exclusive lock.
func TryShared(f *os.File) error { return try(f, true) }
