package ca

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/atomicfile"
)

// The file names match the keys of the CA Secret.
const (
	certFile    = "tls.crt"
	keyFile     = "tls.key"
	nextKeyFile = "next.key"
)

const (
	// updateFile holds the complete new content of the directory while Update replaces its files.
	updateFile = "update.json"
	// RequestFile is the file in a FileStore's directory that holds a JSON-encoded Request.
	RequestFile = "request.json"
	maxFile     = 1 << 20
)

// FileStore stores the CA in a dedicated directory. The directory and both files appear in one atomic
// rename, so only one of several racing processes can create the CA.
type FileStore struct {
	Dir string
}

// Load reads the certificates and keys, after completing an interrupted Update. It returns ErrExposed
// if other users can access a key file.
func (s FileStore) Load(context.Context) (Material, error) {
	if err := s.completeUpdate(); err != nil {
		return Material{}, err
	}
	cert, errCert := readFile(filepath.Join(s.Dir, certFile), 0)
	key, errKey := readFile(filepath.Join(s.Dir, keyFile), 0o077)
	certGone, keyGone := errors.Is(errCert, fs.ErrNotExist), errors.Is(errKey, fs.ErrNotExist)
	switch {
	case certGone && keyGone:
		return Material{}, fmt.Errorf("%s: %w", s.Dir, ErrAbsent)
	case certGone || keyGone: // not ErrAbsent, because an incomplete CA must not be replaced
		return Material{}, fmt.Errorf("%w: %w", ErrMalformed, errors.Join(errCert, errKey))
	case errCert != nil || errKey != nil:
		return Material{}, errors.Join(errCert, errKey)
	}
	m := Material{Cert: cert, Key: key}
	optional := m.Entries()
	delete(optional, certFile)
	delete(optional, keyFile)
	optional[RequestFile] = &m.Request
	for name, value := range optional {
		var forbid fs.FileMode
		if name == nextKeyFile {
			forbid = 0o077
		}
		var err error
		if *value, err = readFile(filepath.Join(s.Dir, name), forbid); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return Material{}, err
		}
	}
	m.Version = fmt.Sprintf("%x", sha256.Sum256(slices.Concat(m.Cert, m.NextCert)))
	return m, nil
}

// Update implements Updater for a directory that one process writes. The update takes effect with the
// atomic creation of updateFile.
func (s FileStore) Update(ctx context.Context, m Material) error {
	now, err := s.Load(ctx)
	if err != nil {
		return err
	}
	if now.Version != m.Version {
		return ErrConflict
	}
	text, err := json.Marshal(m.Entries())
	if err != nil {
		return fmt.Errorf("encode CA: %w", err)
	}
	if err := atomicfile.Write(filepath.Join(s.Dir, updateFile), text, 0o600); err != nil {
		return fmt.Errorf("update CA: %w", err)
	}
	return s.completeUpdate()
}

// completeUpdate copies the content of updateFile, if it exists, to the individual files.
func (s FileStore) completeUpdate() error {
	pending := filepath.Join(s.Dir, updateFile)
	text, err := readFile(pending, 0o077)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	var files map[string][]byte
	if json.Unmarshal(text, &files) != nil || len(files[certFile]) == 0 || len(files[keyFile]) == 0 {
		return fmt.Errorf("%w: %s", ErrMalformed, pending)
	}
	for name := range new(Material).Entries() {
		path := filepath.Join(s.Dir, name)
		if len(files[name]) > 0 {
			err = atomicfile.Write(path, files[name], 0o600)
		} else if err = os.Remove(path); errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		if err != nil {
			return fmt.Errorf("update CA: %w", err)
		}
	}
	if err := atomicfile.SyncDir(s.Dir); err != nil {
		return fmt.Errorf("update CA: %w", err)
	}
	return os.Remove(pending)
}

// Create creates the directory with mode 0700 and the files with mode 0600.
func (s FileStore) Create(_ context.Context, m Material) (err error) {
	parent := filepath.Dir(filepath.Clean(s.Dir))
	tmp, err := os.MkdirTemp(parent, "."+filepath.Base(s.Dir)+".*") // mode 0700
	if err != nil {
		return fmt.Errorf("create CA: %w", err)
	}
	defer func() { _ = os.RemoveAll(tmp) }() // no-op after a successful rename
	for name, data := range m.Entries() {
		if len(*data) == 0 {
			continue
		}
		if err := atomicfile.Write(filepath.Join(tmp, name), *data, 0o600); err != nil {
			return fmt.Errorf("create CA: %w", err)
		}
	}
	// The rename cannot overwrite a file or a non-empty directory.
	err = os.Rename(tmp, s.Dir)
	switch {
	case errors.Is(err, fs.ErrExist), errors.Is(err, syscall.ENOTEMPTY), errors.Is(err, syscall.ENOTDIR):
		return fmt.Errorf("%s: %w", s.Dir, ErrExists)
	case err != nil:
		return fmt.Errorf("create CA: %w", err)
	}
	return atomicfile.SyncDir(parent)
}

// readFile reads a regular file of at most 1 MiB, and fails if any mode bit in forbid is set. It
// checks the open file, so the file cannot be swapped between the check and the read.
func readFile(path string, forbid fs.FileMode) ([]byte, error) {
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	info, err := f.Stat()
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular() || info.Size() > maxFile:
		return nil, fmt.Errorf("%w: %s must be a regular file of at most %d bytes", ErrMalformed, path, maxFile)
	case info.Mode().Perm()&forbid != 0:
		return nil, fmt.Errorf("%w: %s has mode %#o", ErrExposed, path, info.Mode().Perm())
	}
	return io.ReadAll(io.LimitReader(f, maxFile))
}

// BundleFile publishes the trust bundle by atomically replacing a PEM file with mode 0644.
type BundleFile struct {
	Path string
}

// Publish implements Publisher. It skips the write if the file is up to date, so that an unchanged
// bundle causes no error on a full disk.
func (f BundleFile) Publish(_ context.Context, b svid.Bundle) error {
	if now, err := readFile(f.Path, 0o022); err == nil && bytes.Equal(now, b.PEM()) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(f.Path), 0o700); err != nil {
		return err
	}
	return atomicfile.Write(f.Path, b.PEM(), 0o644)
}

// RecordFile is a RecordStore for a single process. It needs no protection against replay, because the
// file is as private as the CA key.
type RecordFile struct {
	Path string
}

// Load implements RecordStore.
func (f RecordFile) Load(context.Context) (Record, error) {
	text, err := readFile(f.Path, 0)
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return Record{Text: text, UID: "file"}, err
}

// Save implements RecordStore.
func (f RecordFile) Save(_ context.Context, _ Record, text []byte) error {
	return atomicfile.Write(f.Path, text, 0o600)
}

// Recreate implements RecordStore.
func (f RecordFile) Recreate(ctx context.Context, old Record, text []byte, _ svid.Bundle) error {
	return f.Save(ctx, old, text)
}
