// Package ingress serves one set of hosts in three ways, for benchmarks: as Ingresses on Aether, as HTTPRoutes on
// Aether, and as Ingresses on Traefik. Each way has its own API server.
package ingress

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"time"
)

// hostsPerNamespace keeps each namespace far below the default quotas.
const hostsPerNamespace = 100

// Host is a hostname with one path to the backend.
type Host struct {
	Name string // the DNS name, which also names the host's objects

	namespace   string
	certificate *keyPair // nil if the host uses the default certificate
	roots       *x509.CertPool
}

// OwnCertificate reports whether the host has its own certificate.
func (h Host) OwnCertificate() bool { return h.certificate != nil }

// TLS returns a client's configuration. It verifies the host's own certificate, and accepts any default certificate.
func (h Host) TLS() *tls.Config {
	return &tls.Config{
		ServerName: h.Name, RootCAs: h.roots, InsecureSkipVerify: !h.OwnCertificate(),
		MinVersion: tls.VersionTLS13, CurvePreferences: []tls.CurveID{tls.X25519},
	}
}

// keyPair holds a certificate and its key, as PEM.
type keyPair struct{ certificate, key []byte }

// Hosts holds the hosts that exist from the start, and creates further ones.
type Hosts struct {
	Initial    []Host
	Namespaces int

	created int
	ca      *x509.Certificate
	caKey   *ecdsa.PrivateKey
	roots   *x509.CertPool
}

// NewHosts creates n hosts. Three in ten have their own certificate.
func NewHosts(n int) (*Hosts, error) {
	h := &Hosts{Namespaces: (n + hostsPerNamespace - 1) / hostsPerNamespace, roots: x509.NewCertPool()}
	var err error
	if h.caKey, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
		return nil, err
	}
	ca := template("benchmark CA")
	ca.IsCA, ca.BasicConstraintsValid, ca.KeyUsage = true, true, x509.KeyUsageCertSign
	der, err := x509.CreateCertificate(rand.Reader, ca, ca, h.caKey.Public(), h.caKey)
	if err != nil {
		return nil, err
	}
	if h.ca, err = x509.ParseCertificate(der); err != nil {
		return nil, err
	}
	h.roots.AddCert(h.ca)
	for i := range n {
		host, err := h.Next(i%10 < 3)
		if err != nil {
			return nil, err
		}
		h.Initial = append(h.Initial, host)
	}
	return h, nil
}

// Next creates a host in one of the existing namespaces.
func (h *Hosts) Next(ownCertificate bool) (host Host, err error) {
	host = Host{Name: fmt.Sprintf("h%d.example.com", h.created), namespace: namespace(h.created / hostsPerNamespace % h.Namespaces), roots: h.roots}
	h.created++
	if ownCertificate {
		host.certificate, err = h.issue(host.Name)
	}
	return host, err
}

// Sample returns up to n of the initial hosts that have or lack their own certificate, evenly spaced.
func (h *Hosts) Sample(n int, ownCertificate bool) []Host {
	var matching []Host
	for _, host := range h.Initial {
		if host.OwnCertificate() == ownCertificate {
			matching = append(matching, host)
		}
	}
	sample := make([]Host, min(n, len(matching)))
	for i := range sample {
		sample[i] = matching[(2*i+1)*len(matching)/(2*len(sample))]
	}
	return sample
}

// WithCertificate returns the initial hosts that have their own certificate.
func (h *Hosts) WithCertificate() []Host { return h.Sample(len(h.Initial), true) }

func namespace(i int) string { return fmt.Sprintf("team-%d", i) }

func template(commonName string) *x509.Certificate {
	return &x509.Certificate{Subject: pkix.Name{CommonName: commonName}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour)}
}

// issue creates an ECDSA P-256 key and a certificate for name.
func (h *Hosts) issue(name string) (*keyPair, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	leaf := template(name)
	leaf.DNSNames = []string{name}
	certDER, err1 := x509.CreateCertificate(rand.Reader, leaf, h.ca, key.Public(), h.caKey)
	keyDER, err2 := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(err1, err2); err != nil {
		return nil, fmt.Errorf("create the certificate of %s: %w", name, err)
	}
	return &keyPair{
		certificate: pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER}),
		key:         pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER}),
	}, nil
}
