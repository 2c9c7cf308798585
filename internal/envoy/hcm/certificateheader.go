package hcm

import (
	"fmt"
	"strings"

	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
)

// ClientsHeader tells routes which client certificate settings the connection's handshake had. A client cannot
// forge it, because every connection manager removes the headers with its prefix.
const ClientsHeader = envoyHeaders + "aether-clients"

// CertificateHeader is a request header with one detail of the client's certificate.
type CertificateHeader struct {
	Name   string // in lower case
	Detail string // as in GatewayParameters
	// Always sets a name from an unverified certificate too. Its reader must check the detail Result.
	Always bool
}

func (h CertificateHeader) check() error {
	const field = "clients.tls.clientCertificateHeaders"
	if h.format(false) == "" {
		return fmt.Errorf("GatewayParameters %s: %q is not a detail of a certificate", field, h.Detail)
	}
	return checkHeaderNames(field, h.Name)
}

// format returns the header's format string. A chain that accepts unverified certificates has none for names,
// because anyone can create a certificate with any name.
func (h CertificateHeader) format(unverified bool) string {
	switch h.Detail {
	case "Result":
		presented := "'SUCCESS'"
		if unverified {
			presented = choose("connection.peer_certificate_valid", presented, "'FAILED'")
		}
		return celFormat(choose("connection.mtls", presented, "'NONE'"))
	case "Certificate":
		return "%DOWNSTREAM_PEER_CERT%"
	case "Fingerprint":
		return "%DOWNSTREAM_PEER_FINGERPRINT_256%"
	}
	if unverified && !h.Always {
		return ""
	}
	return map[string]string{
		"Subject": "%DOWNSTREAM_PEER_SUBJECT%", "Issuer": "%DOWNSTREAM_PEER_ISSUER%",
		"DNSNames": "%DOWNSTREAM_PEER_DNS_SAN%", "URIs": "%DOWNSTREAM_PEER_URI_SAN%",
	}[h.Detail]
}

// removeCertificateHeaders applies to every chain of a Gateway, because one backend can serve several hostnames.
func (s Settings) removeCertificateHeaders() (list []*mutationv3.HeaderMutation) {
	for _, h := range s.CertificateHeaders {
		list = append(list, s.removeSpellings(h.Name))
	}
	return list
}

// setCertificateHeaders replaces the client's values. Envoy omits a header whose value is empty.
func (c Config) setCertificateHeaders() []*mutationv3.HeaderMutation {
	list := c.removeCertificateHeaders()
	for _, h := range c.CertificateHeaders {
		if format := h.format(c.Certificates.Unverified); c.Certificates.Requested && format != "" {
			list = append(list, set(h.Name, format, overwrite))
		}
	}
	if label := c.Certificates.Label; label != "" {
		list = append(list, set(ClientsHeader, strings.ReplaceAll(label, "%", "%%"), overwrite))
	}
	return list
}

// IdentityHeaders returns the configured names of the headers with a client's certificate and address.
func (s Settings) IdentityHeaders() []string {
	var names []string
	for _, h := range s.CertificateHeaders {
		names = append(names, h.Name)
	}
	if s.Proxies.Header != "" {
		names = append(names, s.Proxies.Header)
	}
	return names
}
