package webhook

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/test/framework/wait"
)

// files watches a new, empty directory until the test ends.
func files(t *testing.T) (f *Files, dir string) {
	t.Helper()
	dir = t.TempDir()
	f, err := NewFiles(dir)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- f.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("run: %v", err)
		}
	})
	return f, dir
}

func (r *rig) hasCertificate() error {
	_, err := r.chooser.choose()
	return err
}

// serves waits until the server presents the given certificate.
func (r *rig) serves(want *tls.Certificate) {
	r.Helper()
	wait.For(r, "the certificate is served", func() error {
		c := r.dial()
		defer c.Close()
		got := c.(*tls.Conn).ConnectionState().PeerCertificates[0]
		return wait.Expect(got.Equal(want.Leaf), "got serial %s, want %s", got.SerialNumber, want.Leaf.SerialNumber)
	})
}

// Certificate files may appear late, be corrupted and be replaced without any review failing.
func TestFilesAreReloaded(t *testing.T) {
	f, dir := files(t)
	r := start(t, Config{System: on, Certificates: f})
	if err := r.hasCertificate(); err == nil || !strings.Contains(err.Error(), "no such file") {
		t.Errorf("without files: %v", err)
	}
	wait.For(r, "the server listens", r.CheckListening) // listens even without a certificate
	a := newAuthority(t)
	one, two := a.issue(time.Now().Add(time.Hour)), a.issue(time.Now().Add(2*time.Hour))
	write(t, dir, one)
	wait.For(r, "the certificate is loaded", r.hasCertificate)
	r.serves(one)
	if got := r.notAfter(); got != float64(one.Leaf.NotAfter.Unix()) {
		t.Errorf("unexpected expiry metric %v", got)
	}
	r.client.Transport.(*http.Transport).TLSClientConfig.RootCAs = a.pool()
	if err := os.WriteFile(filepath.Join(dir, CertFile), []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	wait.For(r, "the files are read again", func() error {
		if _, err := f.Certificate(); err == nil {
			return errors.New("the corrupt file is not detected")
		}
		return nil
	})
	r.serves(one)
	if got := r.ask(review("CREATE", meshConfigJSON("shop", "default", "{}"), nil)); !got.Allowed {
		t.Error("denied")
	}
	write(t, dir, two)
	r.serves(two)
	if got := r.ask(review("CREATE", meshConfigJSON("shop", "default", "{}"), nil)); !got.Allowed {
		t.Error("denied over a connection that is older than the certificate")
	}
}

// A certificate from a new CA is held back until API servers trust it, unless no other certificate is
// valid.
func TestCertificateSelection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		older, newer := newAuthority(t), newAuthority(t)
		now := time.Now()
		old, renewed, next := older.issue(now.Add(time.Hour)), older.issue(now.Add(2*time.Hour)), newer.issue(now.Add(3*time.Hour))
		var from fixed
		trusted := older.pool()
		c := chooser{from: &from, now: time.Now, log: slog.New(slog.DiscardHandler), trusts: func(c *tls.Certificate) bool {
			_, err := c.Leaf.Verify(x509.VerifyOptions{Roots: trusted, CurrentTime: time.Now()})
			return err == nil
		}}
		is := func(why string, want *tls.Certificate) {
			t.Helper()
			got, err := c.choose()
			if (want == nil) != (err != nil) || got != want {
				t.Errorf("%s: %v, %v", why, got, err)
			}
		}
		from.err = errors.New("not yet")
		is("there is none", nil)
		from.cert, from.err = old, nil
		is("the first", old)
		from.err = errors.New("away")
		is("the source has a fault", old)
		from.cert, from.err = next, nil
		is("the next certificate is not trusted", old)
		time.Sleep(time.Minute)
		is("still untrusted a minute later", old)
		trusted = older.pool(newer)
		is("both CAs are trusted", old)
		time.Sleep(bundlePropagation)
		is("after the propagation delay", next)
		from.cert = renewed
		trusted = older.pool()
		is("only the older CA is trusted", renewed)
		from.cert = next
		is("the next certificate is untrusted again", renewed)
		time.Sleep(3 * time.Hour)
		from.cert = newer.issue(time.Now().Add(time.Hour))
		is("the previous certificate has expired", from.cert)
		time.Sleep(2 * time.Hour)
		is("all certificates have expired", nil)
	})
}
