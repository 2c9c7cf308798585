package main

import (
	"crypto/x509"
	"errors"
	"fmt"

	gospiffeid "github.com/spiffe/go-spiffe/v2/spiffeid"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/identity/svid"
)

// releaseNamespace is of the release whose controller the proxy obeys, wherever it runs; empty: the
// flag that says so cannot be read, and is refused later.
func (f *flags) releaseNamespace() string {
	id, err := gospiffeid.FromString(f.serverID)
	if err != nil {
		return ""
	}
	namespace, _, _ := svid.Parse(id)
	return namespace
}

// collectorCAs returns the CA certificates that Envoy verifies the collector with. They come
// from the controller's resources, which persist across restarts, because a Gateway's namespace has no
// ConfigMap with them.
func (p *proxy) collectorCAs() (*x509.CertPool, error) {
	held := p.xds.Held().Resources
	for _, r := range held {
		pem, is, err := envoy.CollectorAuthorities(r)
		if err != nil {
			return nil, fmt.Errorf("read the collector's CA certificates: %w", err)
		}
		if !is {
			continue
		}
		pool := x509.NewCertPool()
		if !pool.AppendCertsFromPEM(pem) {
			return nil, errors.New("the collector's CA bundle contains no valid PEM certificate")
		}
		return pool, nil
	}
	return nil, errors.New("the controller has not sent the collector's CA certificates")
}
