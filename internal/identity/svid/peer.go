package svid

import (
	"crypto/x509"
	"errors"
	"fmt"

	"github.com/spiffe/go-spiffe/v2/spiffeid"
)

// ErrNotSVID is returned for a certificate that is not a valid X.509 SVID leaf.
var ErrNotSVID = errors.New("not an X.509 SVID")

// Identity is the identity stated in a leaf certificate. It can be trusted only after the
// certificate's chain has been verified.
type Identity struct {
	ID             ID
	Namespace      string
	ServiceAccount string
	Pod            Pod // zero without a pod extension, as in the controller's certificate
}

// PeerFromCertificate returns the identity in a leaf certificate whose chain the caller has verified.
// The certificate must not be a CA, and must have exactly one URI SAN, which identifies a
// ServiceAccount in td. The pod extension must be well formed if present.
//
// See https://github.com/spiffe/spiffe/blob/main/standards/X509-SVID.md sections 2 and 5.
func PeerFromCertificate(td TrustDomain, cert *x509.Certificate) (Identity, error) {
	switch {
	case cert.IsCA || cert.KeyUsage&(x509.KeyUsageCertSign|x509.KeyUsageCRLSign) != 0:
		return Identity{}, fmt.Errorf("%w: the certificate is a CA or can sign certificates or CRLs", ErrNotSVID)
	case cert.KeyUsage&x509.KeyUsageDigitalSignature == 0:
		return Identity{}, fmt.Errorf("%w: the digitalSignature key usage is missing", ErrNotSVID)
	case len(cert.URIs) != 1:
		return Identity{}, fmt.Errorf("%w: found %d URI SANs, want exactly one", ErrNotSVID, len(cert.URIs))
	}
	id, err := spiffeid.FromURI(cert.URIs[0])
	if err != nil {
		return Identity{}, fmt.Errorf("%w: %w", ErrNotSVID, err)
	}
	if !id.MemberOf(td) {
		return Identity{}, fmt.Errorf("%s: %w", id, ErrTrustDomain)
	}
	namespace, account, err := ParseServiceAccount(id)
	if err != nil {
		return Identity{}, err
	}
	pod, err := PodFromCertificate(cert)
	if err != nil && !errors.Is(err, ErrNoPod) {
		return Identity{}, fmt.Errorf("%s: %w", id, err)
	}
	return Identity{ID: id, Namespace: namespace, ServiceAccount: account, Pod: pod}, nil
}
