package webhook

import (
	"crypto/tls"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"aether.io/aether/internal/process/logkey"
)

// bundlePropagation is how long API servers get to start using an updated caBundle.
const bundlePropagation = 5 * time.Second

// chooser picks the certificate for each handshake. It holds back a certificate from a CA that API
// servers do not trust yet, as long as the previous certificate is valid.
type chooser struct {
	from   Certificates
	trusts func(*tls.Certificate) bool // nil trusts every certificate
	since  func() time.Time            // optional; when the result of trusts last could have changed
	now    func() time.Time
	log    *slog.Logger

	mu        sync.Mutex // guards the fields below
	serving   *tls.Certificate
	pending   *tls.Certificate // waiting to replace serving
	trusted   time.Time        // when pending was first seen to be trusted; zero if it is not
	lastError string           // last logged error from the certificate source
}

// choose returns the certificate to serve now.
func (c *chooser) choose() (*tls.Certificate, error) {
	next, err := c.from.Certificate()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.logSourceError(err)
	now := c.now()
	stillValid := c.serving != nil && now.Before(c.serving.Leaf.NotAfter)
	switch {
	case err != nil && stillValid:
		return c.serving, nil
	case err != nil:
		return nil, err
	case now.After(next.Leaf.NotAfter):
		if stillValid {
			return c.serving, nil
		}
		return nil, fmt.Errorf("the webhook's certificate expired at %s", next.Leaf.NotAfter)
	case c.serving == nil || next == c.serving || c.ready(next, stillValid, now):
		if next != c.serving {
			c.log.Info("serving a new webhook certificate", logkey.NotAfter, next.Leaf.NotAfter)
		}
		c.serving, c.pending = next, nil
	}
	return c.serving, nil
}

// ready reports whether next can replace the current certificate.
func (c *chooser) ready(next *tls.Certificate, stillValid bool, now time.Time) bool {
	if !stillValid || c.trusts == nil {
		return true
	}
	if next != c.pending {
		c.pending, c.trusted = next, time.Time{}
	}
	is, was := c.trusts(next), c.trusts(c.serving)
	switch {
	case !is:
		c.trusted = time.Time{}
		return false
	case !was:
		return true // API servers already reject the current certificate
	case c.trusted.IsZero() && c.since != nil:
		c.trusted = c.since()
	case c.trusted.IsZero():
		c.trusted = now
	}
	return now.Sub(c.trusted) >= bundlePropagation
}

// logSourceError logs each new error from the certificate source once, and logs recovery.
func (c *chooser) logSourceError(err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	if text == c.lastError {
		return
	}
	c.lastError = text
	if err != nil {
		c.log.Warn("cannot load the webhook certificate; serving the previous one if it is still valid", logkey.Error, err)
	} else {
		c.log.Info("the webhook certificate is available again")
	}
}
