package webhook

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"
)

// File names in a mounted Secret of type kubernetes.io/tls.
const (
	CertFile = "tls.crt"
	KeyFile  = "tls.key"
)

// pollInterval is how often the files are reread.
const pollInterval = 2 * time.Second

// Files loads a certificate from a directory, typically a mounted Secret. A new certificate is used as
// soon as the two files form a valid pair.
//
// It polls instead of using the API server's dynamiccertificates package, which requires the files to
// exist at startup and does not return later load errors to its caller.
type Files struct {
	dir string

	mu        sync.Mutex // guards the fields below
	read      bool
	cert      *tls.Certificate // valid if err is nil
	err       error            // why the current files are unusable
	text, key []byte           // file contents at the last read
}

// NewFiles returns a source for dir, which need not exist yet.
func NewFiles(dir string) (*Files, error) {
	if dir == "" {
		return nil, errors.New("certificate files need a directory")
	}
	return &Files{dir: dir}, nil
}

// Run polls the files until ctx is done.
func (f *Files) Run(ctx context.Context) error {
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()
	for {
		f.refresh()
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
}

// Certificate implements [Certificates]. It returns an error while the files are missing or invalid,
// and the Server then keeps its previous certificate.
func (f *Files) Certificate() (*tls.Certificate, error) {
	f.mu.Lock()
	read := f.read
	f.mu.Unlock()
	if !read { // called before Run's first poll
		f.refresh()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err != nil {
		return nil, f.err
	}
	return f.cert, nil
}

// refresh reads the files. They may not match while being replaced; the next poll resolves that.
func (f *Files) refresh() {
	text, err := os.ReadFile(filepath.Join(f.dir, CertFile))
	key, err2 := os.ReadFile(filepath.Join(f.dir, KeyFile))
	f.mu.Lock()
	defer f.mu.Unlock()
	f.read = true
	if err := errors.Join(err, err2); err != nil {
		f.text, f.key, f.err = nil, nil, err
		return
	}
	if bytes.Equal(text, f.text) && bytes.Equal(key, f.key) {
		return
	}
	f.text, f.key = text, key
	cert, err := tls.X509KeyPair(text, key)
	if err != nil {
		f.err = fmt.Errorf("%s and %s of %s: %w", CertFile, KeyFile, f.dir, err)
		return
	}
	f.cert, f.err = &cert, nil
}
