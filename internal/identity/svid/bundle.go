package svid

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"time"
)

// maxRoots is the maximum number of certificates that ParseBundle accepts.
const maxRoots = 64

// ErrBundle is returned for a trust bundle that is empty or cannot be parsed.
var ErrBundle = errors.New("malformed trust bundle")

// Bundle is an immutable set of root CA certificates. They are deduplicated and sorted by SHA-256
// fingerprint, so equal sets have equal encodings. The zero Bundle is empty.
type Bundle struct {
	roots []*x509.Certificate
}

// NewBundle returns a bundle of the given certificates.
func NewBundle(certs ...*x509.Certificate) Bundle {
	roots := slices.Clone(certs)
	slices.SortFunc(roots, func(a, b *x509.Certificate) int {
		fa, fb := sha256.Sum256(a.Raw), sha256.Sum256(b.Raw)
		return bytes.Compare(fa[:], fb[:])
	})
	return Bundle{roots: slices.CompactFunc(roots, (*x509.Certificate).Equal)}
}

// ParseBundle parses 1 to 64 PEM CERTIFICATE blocks. It ignores text between blocks and rejects other
// block types.
func ParseBundle(text []byte) (Bundle, error) {
	var certs []*x509.Certificate
	for len(bytes.TrimSpace(text)) > 0 {
		block, rest := pem.Decode(text)
		if block == nil {
			break
		}
		text = rest
		if block.Type != "CERTIFICATE" {
			return Bundle{}, fmt.Errorf("%w: unexpected PEM block %q", ErrBundle, block.Type)
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return Bundle{}, fmt.Errorf("%w: %w", ErrBundle, err)
		}
		if certs = append(certs, cert); len(certs) > maxRoots {
			return Bundle{}, fmt.Errorf("%w: more than %d certificates", ErrBundle, maxRoots)
		}
	}
	if len(certs) == 0 {
		return Bundle{}, fmt.Errorf("%w: no certificate", ErrBundle)
	}
	return NewBundle(certs...), nil
}

// SameCA reports whether two CA certificates verify the same certificates, as a certificate and its
// renewal with the same key do.
func SameCA(a, b *x509.Certificate) bool {
	return bytes.Equal(a.RawSubject, b.RawSubject) && bytes.Equal(a.RawSubjectPublicKeyInfo, b.RawSubjectPublicKeyInfo)
}

// With returns a copy of b that also contains certs.
func (b Bundle) With(certs ...*x509.Certificate) Bundle {
	return NewBundle(append(slices.Clone(b.roots), certs...)...)
}

// Valid returns the roots that have not expired at the given time.
func (b Bundle) Valid(at time.Time) Bundle {
	return Bundle{roots: slices.DeleteFunc(slices.Clone(b.roots), func(c *x509.Certificate) bool {
		return at.After(c.NotAfter)
	})}
}

// IsZero reports whether the set is empty.
func (b Bundle) IsZero() bool { return len(b.roots) == 0 }

// Equal reports whether both sets hold the same certificates.
func (b Bundle) Equal(o Bundle) bool {
	return slices.EqualFunc(b.roots, o.roots, (*x509.Certificate).Equal)
}

// Certificates returns the roots in canonical order.
func (b Bundle) Certificates() []*x509.Certificate { return slices.Clone(b.roots) }

// Pool returns the roots as a new pool. It never returns nil, which crypto/x509 would interpret as the
// system roots.
func (b Bundle) Pool() *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range b.roots {
		pool.AddCert(c)
	}
	return pool
}

// DER returns the DER encoding of each root in canonical order.
func (b Bundle) DER() [][]byte {
	der := make([][]byte, len(b.roots))
	for i, c := range b.roots {
		der[i] = bytes.Clone(c.Raw)
	}
	return der
}

// PEM returns the roots as PEM blocks in canonical order.
func (b Bundle) PEM() []byte {
	var out bytes.Buffer
	for _, c := range b.roots {
		_ = pem.Encode(&out, &pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}) // writing to a Buffer cannot fail
	}
	return out.Bytes()
}

// Fingerprints returns the sorted SHA-256 fingerprints of the roots in lowercase hex.
func (b Bundle) Fingerprints() []string {
	out := make([]string, len(b.roots))
	for i, c := range b.roots {
		sum := sha256.Sum256(c.Raw)
		out[i] = hex.EncodeToString(sum[:])
	}
	return out
}
