package svidstore

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/spiffe/go-spiffe/v2/svid/x509svid"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/process/backoff"
)

// SVID is an immutable X.509 SVID. Its key matches its leaf certificate.
type SVID struct {
	ID       string
	ChainPEM []byte
	KeyPEM   []byte
	NotAfter time.Time
	Issuer   string    // authority key ID in lower-case hexadecimal
	issued   time.Time // when the agent received it; certificates are backdated
}

// String returns the SPIFFE ID, so that printing an SVID does not reveal its key.
func (s *SVID) String() string { return s.ID }

// ValidAt reports whether s is not nil and has not expired.
func (s *SVID) ValidAt(now time.Time) bool { return s != nil && now.Before(s.NotAfter) }

func (s *SVID) equal(other *SVID) bool {
	return other != nil && bytes.Equal(s.ChainPEM, other.ChainPEM)
}

// renewAt returns the middle of the lifetime, with 10% jitter. It is at least a second after issuance,
// because a CA that is about to expire issues very short-lived SVIDs. The result is a wall-clock time,
// because the monotonic clock stops while the machine sleeps.
func (s *SVID) renewAt() time.Time {
	return s.issued.Round(0).Add(max(backoff.Spread(s.NotAfter.Sub(s.issued)/2, 0.1), time.Second))
}

func newSVID(parsed *x509svid.SVID, issued time.Time) (*SVID, error) {
	chain, key, err := parsed.Marshal()
	if err != nil {
		return nil, fmt.Errorf("encode SVID: %w", err)
	}
	leaf := parsed.Certificates[0]
	return &SVID{
		ID: parsed.ID.String(), ChainPEM: chain, KeyPEM: key, NotAfter: leaf.NotAfter, Issuer: hex.EncodeToString(leaf.AuthorityKeyId), issued: issued,
	}, nil
}

// issue requests an SVID for a new key. It verifies the result, because an invalid secret can crash Envoy.
func issue(ctx context.Context, issuer Issuer, id string, pod *discoveryv1.PodRef) (*SVID, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate private key: %w", err)
	}
	pkcs8, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, fmt.Errorf("encode private key: %w", err)
	}
	csr, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key)
	if err != nil {
		return nil, fmt.Errorf("create certificate request: %w", err)
	}
	chain, err := issuer.IssueWorkload(ctx, pod, csr)
	if err != nil {
		return nil, fmt.Errorf("request SVID: %w", err)
	}
	parsed, err := x509svid.ParseRaw(bytes.Join(chain, nil), pkcs8)
	switch now := time.Now(); {
	case err != nil:
		return nil, fmt.Errorf("verify SVID: %w", err)
	case parsed.ID.String() != id:
		return nil, fmt.Errorf("verify SVID: it identifies %s instead of %s", parsed.ID, id)
	case !now.Before(parsed.Certificates[0].NotAfter):
		return nil, fmt.Errorf("verify SVID: it expired at %s; check the node's clock", parsed.Certificates[0].NotAfter.Format(time.RFC3339))
	case now.Before(parsed.Certificates[0].NotBefore):
		return nil, fmt.Errorf("verify SVID: it is not valid before %s; check the node's clock", parsed.Certificates[0].NotBefore.Format(time.RFC3339))
	default:
		return newSVID(parsed, now)
	}
}
