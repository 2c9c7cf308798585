package identity

import (
	"crypto/tls"
	"crypto/x509"
	"errors"

	"aether.io/aether/internal/identity/svid"
)

var errNoSVID = errors.New("no SVID has been issued yet")

// Certificate returns the SVID with its private key. The caller must not modify or log it.
func (s *SVID) Certificate() tls.Certificate {
	c := tls.Certificate{PrivateKey: s.svid.PrivateKey, Leaf: s.svid.Certificates[0]}
	for _, cert := range s.svid.Certificates {
		c.Certificate = append(c.Certificate, cert.Raw)
	}
	return c
}

// ServerTLS returns a mutual TLS 1.3 configuration for a gRPC server. Each handshake presents the
// current SVID and requires a client SVID of the trust domain that PeerRoots verifies.
// Run closes a connection once its root is retired. Handshakes fail until the first SVID is issued.
// The caller must authorize the client.
func (s *Source) ServerTLS() *tls.Config {
	base := &tls.Config{
		MinVersion: tls.VersionTLS13,
		NextProtos: []string{"h2"},
		Time:       s.cfg.Now,
		ClientAuth: tls.RequireAndVerifyClientCert,
		ClientCAs:  x509.NewCertPool(), // reject all clients if GetConfigForClient is bypassed
		VerifyConnection: func(cs tls.ConnectionState) error {
			_, err := svid.PeerFromCertificate(s.cfg.TrustDomain, cs.PeerCertificates[0])
			return err
		},
		// A resumed session could outlive the certificates and roots that established it.
		SessionTicketsDisabled: true,
	}
	conf := base.Clone()
	conf.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		own := s.Current()
		if own == nil {
			return nil, errNoSVID
		}
		s.trust.reload()
		c := base.Clone()
		c.Certificates = []tls.Certificate{own.Certificate()}
		c.ClientCAs = s.PeerRoots().Pool()
		s.clients.Track(hello.Conn, c)
		return c, nil
	}
	return conf
}
