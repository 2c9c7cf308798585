package identity

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/spiffe/go-spiffe/v2/bundle/x509bundle"
	"github.com/spiffe/go-spiffe/v2/spiffeid"

	"aether.io/aether/internal/identity/svid"
)

// maxFile is the maximum size in bytes of a mounted file. It equals the ConfigMap size limit.
const maxFile = 1 << 20

// trust holds the CA certificates used to verify the controller: those in the mounted file and those
// pushed by the controller. If the file cannot be read or parsed, its last valid content stays in use.
// It implements x509bundle.Source.
type trust struct {
	path    string
	domain  spiffeid.TrustDomain
	changed func() // called after the certificates change, without holding mu

	mu      sync.Mutex // guards the fields below
	mounted svid.Bundle
	pushed  svid.Bundle
	readErr error // error from the last read of the mounted file
}

// reload reads the mounted file.
func (t *trust) reload() {
	text, err := readBounded(t.path)
	var b svid.Bundle
	if err == nil {
		b, err = svid.ParseBundle(text)
	}
	t.mu.Lock()
	t.readErr = err
	differs := err == nil && !t.mounted.Equal(b)
	if differs {
		t.mounted = b
	}
	t.mu.Unlock()
	if differs {
		t.changed()
	}
}

// push replaces the pushed roots.
func (t *trust) push(b svid.Bundle) {
	t.mu.Lock()
	differs := !t.pushed.Equal(b)
	t.pushed = b
	t.mu.Unlock()
	if differs {
		t.changed()
	}
}

func (t *trust) bundles() (mounted, pushed svid.Bundle) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.mounted, t.pushed
}

// GetX509BundleForTrustDomain rereads the mounted file and returns its certificates together with the
// pushed ones.
func (t *trust) GetX509BundleForTrustDomain(td spiffeid.TrustDomain) (*x509bundle.Bundle, error) {
	if td != t.domain {
		return nil, fmt.Errorf("no CA certificates for trust domain %q", td.Name())
	}
	t.reload()
	mounted, pushed := t.bundles()
	if mounted.IsZero() && pushed.IsZero() {
		return nil, t.unreadable()
	}
	return x509bundle.FromX509Authorities(td, append(mounted.Certificates(), pushed.Certificates()...)), nil
}

func (t *trust) unreadable() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return fmt.Errorf("read trust bundle: %w", t.readErr)
}

var errTooLarge = errors.New("file is larger than 1 MiB")

func readBounded(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // read-only file
	b, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	switch {
	case err != nil:
		return nil, err
	case len(b) > maxFile:
		return nil, fmt.Errorf("read %s: %w", path, errTooLarge)
	}
	return b, nil
}
