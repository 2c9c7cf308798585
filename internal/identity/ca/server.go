package ca

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"sync"
	"time"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/logkey"
)

// serverCertificate caches the controller's certificate for one SPIFFE ID or DNS name. It is checked
// on each handshake and renewed at half of its lifetime, when the issuer changes, or when the clock is set back.
type serverCertificate struct {
	mu      sync.Mutex // held while issuing, so that concurrent handshakes share one new certificate
	cert    *tls.Certificate
	by      *issuer
	issued  time.Time
	renewAt time.Time
}

// ServerTLS returns a TLS 1.3 configuration that authenticates the server as id and requests no client
// certificate. It offers HTTP/2 through ALPN, as gRPC requires.
func (a *Authority) ServerTLS(id svid.ID) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		NextProtos: []string{"h2"},
		Time:       a.cfg.Now,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return a.serverCertificate(id)
		},
		// A resumed session could outlive the certificates and roots that established it.
		SessionTicketsDisabled: true,
	}
}

// MutualTLS is like ServerTLS but also requires a client SVID from the authority's trust domain. Each
// handshake uses the current trust bundle, and Run closes a connection once its root is retired.
func (a *Authority) MutualTLS(id svid.ID) *tls.Config {
	conf := a.ServerTLS(id)
	conf.ClientAuth = tls.RequireAndVerifyClientCert
	conf.ClientCAs = x509.NewCertPool() // reject all clients if GetConfigForClient is bypassed
	conf.VerifyConnection = func(cs tls.ConnectionState) error {
		_, err := svid.PeerFromCertificate(a.cfg.TrustDomain, cs.PeerCertificates[0])
		return err
	}
	perClient := conf.Clone()
	conf.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		c := perClient.Clone()
		a.clients.Track(hello.Conn, c)
		c.ClientCAs = a.Roots().Pool()
		return c, nil
	}
	return conf
}

// serverIssuer returns the issuer for server certificates, which a rotation changes after the issuer
// of SVIDs.
func (a *Authority) serverIssuer() *issuer { return a.current().server }

// serverCertificate returns the current certificate for id. If renewal fails, it returns the old
// certificate until that expires.
func (a *Authority) serverCertificate(id svid.ID) (*tls.Certificate, error) {
	a.mu.Lock()
	s := a.servers[id]
	if s == nil {
		s = &serverCertificate{}
		a.servers[id] = s
	}
	a.mu.Unlock()

	s.mu.Lock()
	defer s.mu.Unlock()
	return s.get(a.serverIssuer(), a.cfg.Now(), func(by *issuer, now time.Time) (*tls.Certificate, error) {
		cert, err := newServerCertificate(by, id, a.cfg.SVIDTTL, now)
		if err == nil {
			a.cfg.Log.Info("server certificate issued", logkey.Identity, id.String(), logkey.NotAfter, cert.Leaf.NotAfter)
		}
		return cert, err
	})
}

// get returns the cached certificate, renewing it if necessary. The caller must hold mu.
func (s *serverCertificate) get(by *issuer, now time.Time, issue func(*issuer, time.Time) (*tls.Certificate, error)) (*tls.Certificate, error) {
	if s.cert != nil && sameIssuer(s.by, by) && !svid.RenewalDue(s.issued, s.renewAt, now) {
		return s.cert, nil
	}
	cert, err := issue(by, now)
	switch {
	case err == nil:
		s.cert, s.by, s.issued = cert, by, now
		s.renewAt = now.Add(cert.Leaf.NotAfter.Sub(now) / 2)
	case s.cert == nil || now.After(s.cert.Leaf.NotAfter):
		return nil, err
	}
	return s.cert, nil
}

func newServerCertificate(by *issuer, id svid.ID, ttl time.Duration, now time.Time) (*tls.Certificate, error) {
	return serverCertificateFor(by, id.String(), now, func(is *issuer, key crypto.PublicKey) (*x509.Certificate, error) {
		return is.sign(svid.Request{ID: id, PublicKey: key}, ttl, now)
	})
}

// serverCertificateFor generates a key and calls issue to certify it. name is used only in errors.
func serverCertificateFor(by *issuer, name string, now time.Time, issue func(*issuer, crypto.PublicKey) (*x509.Certificate, error)) (*tls.Certificate, error) {
	is, err := usable(by, now)
	if err != nil {
		return nil, fmt.Errorf("server certificate for %s: %w", name, err)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate server key: %w", err)
	}
	leaf, err := issue(is, key.Public())
	if err != nil {
		return nil, fmt.Errorf("server certificate for %s: %w", name, err)
	}
	return &tls.Certificate{Certificate: is.issued(leaf).Chain, PrivateKey: key, Leaf: leaf}, nil
}

// serverNotAfter returns the earliest expiry among the server certificates in use, or the zero time if
// none has been issued.
func (a *Authority) serverNotAfter() time.Time {
	a.mu.Lock()
	servers := make([]*serverCertificate, 0, len(a.servers))
	for _, s := range a.servers {
		servers = append(servers, s)
	}
	a.mu.Unlock()
	var first time.Time
	for _, s := range servers {
		s.mu.Lock()
		if s.cert != nil && (first.IsZero() || s.cert.Leaf.NotAfter.Before(first)) {
			first = s.cert.Leaf.NotAfter
		}
		s.mu.Unlock()
	}
	return first
}
