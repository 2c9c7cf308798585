package identity

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/spiffe/go-spiffe/v2/spiffetls/tlsconfig"
	"github.com/spiffe/go-spiffe/v2/svid/x509svid"
	"google.golang.org/grpc/status"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery/dial"
	"aether.io/aether/internal/identity/svid"
)

var errNoToken = errors.New("the token file is empty")

// issue makes one bootstrap attempt with a new key and connection, and verifies the resulting SVID.
func (s *Source) issue(ctx context.Context) (*SVID, error) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Timeout)
	defer cancel()
	token, err := readToken(s.cfg.TokenPath)
	if err != nil {
		return nil, err
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate private key: %w", err)
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		return nil, fmt.Errorf("create certificate request: %w", err)
	}
	resp, err := s.callBootstrap(ctx, token, csr)
	if err != nil {
		return nil, err
	}
	return s.accept(resp, key)
}

// callBootstrap connects to the controller and calls the Bootstrap RPC.
func (s *Source) callBootstrap(ctx context.Context, token svid.Token, csr []byte) (*discoveryv1.BootstrapResponse, error) {
	config := tlsconfig.TLSClientConfig(s.trust, tlsconfig.AuthorizeID(s.cfg.ServerID))
	config.MinVersion = tls.VersionTLS13
	conn, err := dial.New(s.endpoint, config, s.cfg.Calls)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }() // the call has already finished
	resp, err := discoveryv1.NewDiscoveryClient(conn).Bootstrap(ctx, &discoveryv1.BootstrapRequest{
		SaToken:     token.Reveal(),
		CsrDer:      csr,
		WireVersion: s.cfg.WireVersion,
	})
	if err != nil {
		return nil, fmt.Errorf("bootstrap: %w", withoutToken(conn.Explain(err), token))
	}
	return resp, nil
}

// accept parses the response and verifies that it contains a valid SVID for key. It also takes
// the response's roots, which verify the SVID's peers before a stream delivers any.
func (s *Source) accept(resp *discoveryv1.BootstrapResponse, key *ecdsa.PrivateKey) (*SVID, error) {
	pkcs8, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encode key: %w", err)
	}
	got, err := x509svid.ParseRaw(bytes.Join(resp.GetSvidChainDer(), nil), pkcs8)
	if err != nil {
		return nil, fmt.Errorf("verify SVID: %w: %w", ErrMalformed, err)
	}
	if err := verify(got, s.cfg.TrustDomain, s.cfg.Now()); err != nil {
		return nil, fmt.Errorf("verify SVID: %w", err)
	}
	roots, err := x509.ParseCertificates(bytes.Join(resp.GetTrustBundleDer(), nil))
	if err != nil {
		return nil, fmt.Errorf("parse the response's trust bundle: %w: %w", ErrMalformed, err)
	}
	s.trust.push(svid.NewBundle(roots...), fromBootstrap)
	return &SVID{svid: got, wire: resp.GetWireVersion()}, nil
}

func readToken(path string) (svid.Token, error) {
	text, err := readBounded(path)
	if err != nil {
		return svid.Token{}, fmt.Errorf("read token: %w", err)
	}
	token := svid.TokenFromString(strings.TrimSpace(string(text)))
	if token.IsZero() {
		return svid.Token{}, fmt.Errorf("read token: %w", errNoToken)
	}
	return token, nil
}

// withoutToken redacts an error that contains the token, so that the token is never logged.
func withoutToken(err error, token svid.Token) error {
	if !strings.Contains(err.Error(), token.Reveal()) {
		return err
	}
	return status.Error(status.Code(err), "the controller's error message is redacted because it contains the token")
}
