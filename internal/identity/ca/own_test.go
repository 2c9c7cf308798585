package ca_test

import (
	"bytes"
	"context"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spiffe/go-spiffe/v2/bundle/x509bundle"
	"github.com/spiffe/go-spiffe/v2/svid/x509svid"

	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/svid"
)

// The controller must accept an operator's CA only if proxies accept its SVIDs. Proxies use go-spiffe,
// which is stricter than crypto/x509.
func TestOwnCAIsUsableByProxiesOrRejected(t *testing.T) {
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	under := func(parent *authority, change func(*x509.Certificate)) *authority {
		return makeCA(t, parent, newKey(t, elliptic.P256()), change)
	}
	noKeyUsage := func(c *x509.Certificate) { c.KeyUsage = 0 } // the default of openssl req -x509
	permit := func(domain string) func(*x509.Certificate) {
		return func(c *x509.Certificate) {
			c.PermittedDNSDomainsCritical, c.PermittedURIDomains = true, []string{domain}
		}
	}
	pkcs1 := makeCA(t, nil, rsaKey, nil).material(t)
	pkcs1.Key = pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(rsaKey)})
	root := under(nil, nil)
	alone := under(root, nil)
	alone.parent = nil
	for name, tc := range map[string]struct {
		material ca.Material
		want     error
	}{
		"an RSA key in PKCS #1":                {pkcs1, nil},
		"a root without key usage":             {under(nil, noKeyUsage).material(t), nil},
		"two intermediates and their root":     {under(under(root, func(c *x509.Certificate) { c.Subject.CommonName = "upper" }), nil).material(t), nil},
		"an intermediate without its root":     {alone.material(t), nil},
		"an intermediate for the trust domain": {under(root, permit("cluster.local")).material(t), nil},
		"an intermediate without key usage":    {under(root, noKeyUsage).material(t), ca.ErrNotCA},
		"a root for another domain":            {under(under(nil, permit("example.com")), nil).material(t), ca.ErrUnverified},
		"a root that permits no intermediate":  {under(under(nil, func(c *x509.Certificate) { c.MaxPathLenZero = true }), nil).material(t), ca.ErrUnverified},
	} {
		t.Run(name, func(t *testing.T) {
			faults := make(chan error, 1)
			a, _ := start(t, ca.Config{Store: fixed{tc.material}, OnFault: func(err error) { faults <- err }})
			var fault error
			select {
			case fault = <-faults:
			case <-a.Ready():
				verifyLikeAProxy(t, a)
			}
			if !errors.Is(fault, tc.want) {
				t.Errorf("error %v, want %v", fault, tc.want)
			}
		})
	}
}

func verifyLikeAProxy(t *testing.T, a *ca.Authority) {
	t.Helper()
	key := newKey(t, elliptic.P256())
	pkcs8, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	_, out := issue(t, a, svid.Request{ID: controller(t), PublicKey: key.Public()})
	got, err := x509svid.ParseRaw(bytes.Join(out.Chain, nil), pkcs8)
	if err == nil {
		_, _, err = x509svid.Verify(got.Certificates, x509bundle.FromX509Authorities(domain(t), a.Roots().Certificates()))
	}
	if err != nil {
		t.Errorf("a proxy rejects the SVID: %v", err)
	}
}

// lateStore is a read-only Store that is empty until material is set.
type lateStore struct{ material atomic.Pointer[ca.Material] }

func (s *lateStore) Load(context.Context) (ca.Material, error) {
	if m := s.material.Load(); m != nil {
		return *m, nil
	}
	return ca.Material{}, ca.ErrAbsent
}

func (*lateStore) Create(context.Context, ca.Material) error { return errors.New("read-only") }

func TestOwnCAThatAppearsLateIsUsedWithinFiveSeconds(t *testing.T) {
	for _, late := range []time.Duration{time.Second, time.Minute, 7 * time.Minute, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			store := &lateStore{}
			a, _ := start(t, ca.Config{Store: store})
			advance(late)
			if isReady(a) {
				t.Fatal("ready without a CA")
			}
			m := makeCA(t, nil, newKey(t, elliptic.P256()), nil).material(t)
			store.material.Store(&m)
			advance(5 * time.Second)
			if !isReady(a) {
				t.Errorf("not ready 5s after a CA that was %s late: %v", late, a.Fault())
			}
		})
	}
}
