package svid

import (
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"errors"
	"fmt"

	"golang.org/x/crypto/cryptobyte"
	cbasn1 "golang.org/x/crypto/cryptobyte/asn1"
)

// maxPodField is the maximum length in bytes of each Pod field. It equals the Kubernetes name limit.
const maxPodField = 253

// Errors for the pod certificate extension.
var (
	// ErrNoPod is returned for a certificate without the pod extension.
	ErrNoPod = errors.New("certificate has no pod extension")
	// ErrMalformedPod is returned for an invalid Pod or an incorrectly encoded extension.
	ErrMalformedPod = errors.New("malformed pod extension")
)

// Pod identifies the pod that a certificate was issued to, as attested by its token. Node is empty if
// unknown.
type Pod struct {
	Name string
	UID  string
	Node string
}

// IsZero reports whether p is the zero value, which identifies no pod.
func (p Pod) IsZero() bool { return p == Pod{} }

// Validate returns ErrMalformedPod unless Name and UID are set and every field is at most 253 bytes of
// printable ASCII without spaces. Valid fields are safe to log.
func (p Pod) Validate() error {
	if p.Name == "" || p.UID == "" {
		return fmt.Errorf("%w: name or UID is empty", ErrMalformedPod)
	}
	for _, s := range []string{p.Name, p.UID, p.Node} {
		if len(s) > maxPodField {
			return fmt.Errorf("%w: field is too long (%d bytes)", ErrMalformedPod, len(s))
		}
		for i := range len(s) {
			if s[i] <= ' ' || s[i] > '~' {
				return fmt.Errorf("%w: field contains invalid byte %#02x", ErrMalformedPod, s[i])
			}
		}
	}
	return nil
}

// PodExtensionOID returns the pod extension's OID, 2.25.1613965065.
//
// Arcs under 2.25 (ITU-T X.667) are UUIDs written as integers, but crypto/x509 cannot parse an
// extension with an arc longer than 31 bits. This arc is therefore the first 32 bits of
// SHA-256("aether.io/aether pod identity extension"), shifted right by one.
func PodExtensionOID() asn1.ObjectIdentifier { return asn1.ObjectIdentifier{2, 25, 1613965065} }

// MarshalPod encodes p as a non-critical extension: SEQUENCE { name, UID, node }, each
// a UTF8String.
func MarshalPod(p Pod) (pkix.Extension, error) {
	if err := p.Validate(); err != nil {
		return pkix.Extension{}, err
	}
	var b cryptobyte.Builder
	b.AddASN1(cbasn1.SEQUENCE, func(b *cryptobyte.Builder) {
		for _, s := range []string{p.Name, p.UID, p.Node} {
			b.AddASN1(cbasn1.UTF8String, func(b *cryptobyte.Builder) { b.AddBytes([]byte(s)) })
		}
	})
	der, err := b.Bytes()
	if err != nil {
		return pkix.Extension{}, fmt.Errorf("encode pod %s: %w", p.Name, err)
	}
	return pkix.Extension{Id: PodExtensionOID(), Value: der}, nil
}

// PodFromCertificate decodes a certificate's pod extension. It returns ErrNoPod if the extension is
// absent, and ErrMalformedPod if it is not in the exact format written by MarshalPod.
func PodFromCertificate(cert *x509.Certificate) (Pod, error) {
	oid := PodExtensionOID()
	for _, ext := range cert.Extensions {
		if ext.Id.Equal(oid) {
			return parsePod(ext.Value)
		}
	}
	return Pod{}, ErrNoPod
}

func parsePod(der []byte) (Pod, error) {
	input := cryptobyte.String(der)
	var seq, name, uid, node cryptobyte.String
	if !input.ReadASN1(&seq, cbasn1.SEQUENCE) || !input.Empty() ||
		!seq.ReadASN1(&name, cbasn1.UTF8String) ||
		!seq.ReadASN1(&uid, cbasn1.UTF8String) ||
		!seq.ReadASN1(&node, cbasn1.UTF8String) || !seq.Empty() {
		return Pod{}, fmt.Errorf("%w: not a sequence of three UTF8Strings", ErrMalformedPod)
	}
	p := Pod{Name: string(name), UID: string(uid), Node: string(node)}
	if err := p.Validate(); err != nil {
		return Pod{}, err
	}
	return p, nil
}
