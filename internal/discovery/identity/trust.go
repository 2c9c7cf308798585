package identity

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/spiffe/go-spiffe/v2/bundle/x509bundle"
	"github.com/spiffe/go-spiffe/v2/spiffeid"

	"aether.io/aether/internal/identity/svid"
)

// maxFile is the maximum size in bytes of a mounted file. It equals the ConfigMap size limit.
const maxFile = 1 << 20

// mountDelay bounds the time that the kubelet takes to refresh the mounted file.
const mountDelay = 3 * time.Minute

// trust holds the roots in the mounted file and those pushed by the controller. If the file cannot be
// read or parsed, its last valid content stays in use. It implements x509bundle.Source.
type trust struct {
	path    string
	domain  spiffeid.TrustDomain
	now     func() time.Time
	changed func() // called after the roots change, without holding mu

	mu        sync.Mutex // guards the fields below
	mounted   svid.Bundle
	pushed    svid.Bundle
	streaming bool      // a stream keeps pushed up to date
	confirmed time.Time // when pushed was last taken to be up to date
	changes   uint64    // number of changes to mounted and pushed
	readErr   error     // error from the last read of the mounted file
}

// origin is the source of pushed roots.
type origin uint8

const (
	fromStore     origin = iota // the last known good configuration
	fromBootstrap               // a bootstrap response, possibly of a replica that lags
	fromStream
)

// reload reads the mounted file.
func (t *trust) reload() {
	text, err := readBounded(t.path)
	var b svid.Bundle
	if err == nil {
		b, err = svid.ParseBundle(text)
	}
	t.mu.Lock()
	t.readErr = err
	differs := err == nil && t.replace(&t.mounted, b)
	t.mu.Unlock()
	if differs {
		t.changed()
	}
}

// push replaces the pushed roots, unless the current ones have a better origin. It reports whether they
// changed.
func (t *trust) push(b svid.Bundle, from origin) bool {
	t.mu.Lock()
	if from == fromStore && !t.pushed.IsZero() || from == fromBootstrap && (t.streaming || b.IsZero()) {
		t.mu.Unlock()
		return false
	}
	t.streaming, t.confirmed = t.streaming || from == fromStream, t.now()
	differs := t.replace(&t.pushed, b)
	t.mu.Unlock()
	if differs {
		t.changed()
	}
	return differs
}

// replace sets a bundle and reports whether it changed. The caller holds mu.
func (t *trust) replace(bundle *svid.Bundle, b svid.Bundle) bool {
	if bundle.Equal(b) {
		return false
	}
	*bundle = b
	t.changes++
	return true
}

func (t *trust) streamEnded() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.streaming {
		t.streaming, t.confirmed = false, t.now()
	}
}

func (t *trust) bundles() (mounted, pushed svid.Bundle) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.mounted, t.pushed
}

func (t *trust) generation() uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.changes
}

// serverRoots returns the roots that verify discovery servers. A stream overrides the mounted file.
// Without a stream either set may be stale, so both count, except for the roots that the other set has
// retired. That inference is wrong after a rollback to an older CA, so the whole file counts again once
// the kubelet has had time to refresh it.
func (t *trust) serverRoots() []*x509.Certificate {
	t.mu.Lock()
	defer t.mu.Unlock()
	mounted, pushed := t.mounted.Certificates(), t.pushed.Certificates()
	switch {
	case len(pushed) == 0:
		return mounted
	case t.streaming:
		return pushed
	case t.now().Sub(t.confirmed) >= mountDelay:
		return append(withoutRetired(pushed, mounted), mounted...)
	}
	return append(withoutRetired(pushed, mounted), withoutRetired(mounted, pushed)...)
}

// withoutRetired returns roots without those that other omits although it has a newer root.
func withoutRetired(roots, other []*x509.Certificate) []*x509.Certificate {
	return slices.DeleteFunc(slices.Clone(roots), func(root *x509.Certificate) bool {
		return !slices.ContainsFunc(other, root.Equal) &&
			slices.ContainsFunc(other, func(o *x509.Certificate) bool { return o.NotBefore.After(root.NotBefore) })
	})
}

// GetX509BundleForTrustDomain rereads the mounted file and returns the roots that verify discovery servers.
func (t *trust) GetX509BundleForTrustDomain(td spiffeid.TrustDomain) (*x509bundle.Bundle, error) {
	if td != t.domain {
		return nil, fmt.Errorf("no CA certificates for trust domain %q", td.Name())
	}
	t.reload()
	roots := t.serverRoots()
	if len(roots) == 0 {
		return nil, t.unreadable()
	}
	return x509bundle.FromX509Authorities(td, roots), nil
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
