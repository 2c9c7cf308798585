package main

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"time"

	"aether.io/aether/test/framework/instance"
)

// httpsListener is an HTTPS listener with a self-signed certificate for host(0).
type httpsListener struct {
	port     int
	listener string      // entry in the Gateway's listeners
	secret   string      // manifest
	client   *tls.Config // has no session cache, so every handshake is a full one
}

func newHTTPSListener(name string, port int, key crypto.Signer) (httpsListener, error) {
	template := &x509.Certificate{DNSNames: []string{host(0)}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour)}
	template.Subject.CommonName = host(0)
	certDER, err1 := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	keyDER, err2 := x509.MarshalPKCS8PrivateKey(key)
	if err := errors.Join(err1, err2); err != nil {
		return httpsListener{}, fmt.Errorf("create the %s certificate: %w", name, err)
	}
	certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certDER})
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certPEM)
	return httpsListener{
		port:     port,
		listener: fmt.Sprintf("  - {name: %[1]s, protocol: HTTPS, port: %d, tls: {certificateRefs: [{name: %[1]s}]}}\n", name, port),
		secret:   fmt.Sprintf(tlsSecret, name, certPEM, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyDER})),
		client:   &tls.Config{ServerName: host(0), RootCAs: roots, MinVersion: tls.VersionTLS13, CurvePreferences: []tls.CurveID{tls.X25519}},
	}, nil
}

// side returns the listener of a running gateway as one side of a comparison.
func (l httpsListener) side(g runningGateway, reconnect bool) runningProxy {
	p := g.runningProxy
	p.port, p.tls, p.reconnect = p.port-listenerPort+l.port, l.client, reconnect
	return p
}

// tlsCost measures the CPU time that TLS adds to a request in Aether's Envoy, on an open and on a new connection.
func tlsCost(ctx context.Context, o options) error {
	ecdsaKey, err1 := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	rsaKey, err2 := rsa.GenerateKey(rand.Reader, 2048)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	withECDSA, err1 := newHTTPSListener("ecdsa", listenerPort+1, ecdsaKey)
	withRSA, err2 := newHTTPSListener("rsa", listenerPort+2, rsaKey)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	backend, err := instance.StartBackend("ok", 0)
	if err != nil {
		return err
	}
	defer backend.Close()
	aether := gatewaySetup{aetherctl: o.aetherctl, envoy: o.envoy, backend: backend.Port, scopes: "Single", https: []httpsListener{withECDSA, withRSA}}
	c := comparison{host: host(0)}
	for range o.rounds {
		err := aether.run(ctx, func(g runningGateway) error {
			return c.addRound(ctx, g.runningProxy, withECDSA.side(g, false), withECDSA.side(g, true), withRSA.side(g, true))
		})
		if err != nil {
			return err
		}
	}
	fmt.Printf("tls: CPU time per request in µs, %d rounds of %d turns\n", o.rounds, slicesPerRound)
	fmt.Printf("  %-36s %9s %9s\n", "", "total", "added")
	fmt.Printf("  %-36s %9.1f\n", "HTTP", c.micros(0))
	fmt.Printf("  %-36s %9.1f %9.1f  to HTTP\n", "HTTPS", c.micros(1), c.micros(1)-c.micros(0))
	fmt.Printf("  %-36s %9.1f %9.1f  to HTTPS\n", "HTTPS, new connection, ECDSA P-256", c.micros(2), c.micros(2)-c.micros(1))
	fmt.Printf("  %-36s %9.1f %9.1f  to HTTPS\n", "HTTPS, new connection, RSA 2048", c.micros(3), c.micros(3)-c.micros(1))
	return nil
}
