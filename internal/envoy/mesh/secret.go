package mesh

import (
	"crypto/x509"
	"encoding/pem"
	"strings"

	tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
)

// IsSecret reports whether a resource holds the mesh's roots or an SVID, for a node's Envoy or a gateway's.
func IsSecret(n resource.Name) bool {
	const scheme = "spiffe://"
	return n.TypeURL == envoy.SecretType && (n.Name == rootsSecret || n.Name == envoy.ProxyRootsName || n.Name == envoy.ProxySVIDName ||
		strings.HasPrefix(n.Name, clientSecret(scheme)) || strings.HasPrefix(n.Name, serverSecret(scheme)))
}

// Certificates returns the roots or the leaf certificate in a secret. It skips anything that does not parse.
func Certificates(r *resource.Resource) (roots []*x509.Certificate, leaf *x509.Certificate) {
	var s tlsv3.Secret
	if proto.Unmarshal(r.Payload, &s) != nil {
		return nil, nil
	}
	if chain := parsePEM(s.GetTlsCertificate().GetCertificateChain().GetInlineBytes()); len(chain) > 0 {
		leaf = chain[0]
	}
	return parsePEM(s.GetValidationContext().GetTrustedCa().GetInlineBytes()), leaf
}

func parsePEM(text []byte) (certs []*x509.Certificate) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil {
			certs = append(certs, c)
		}
	}
	return certs
}
