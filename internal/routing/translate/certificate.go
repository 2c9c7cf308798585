package translate

import (
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/routing/certs"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// selectCertificates maps the server names of an HTTPS listener to its certificates. Names that belong
// to another listener are left out, so that a certificate cannot attract that listener's connections.
func (tr *translator) selectCertificates(c *incremental.Node, s gateway.Section, secrets []key.Name) ([]string, []envoy.CertificateGroup) {
	return certs.Select(tr.candidates(c, secrets), s.Host, func(name string) bool { return tr.listenerFor(c, s.Table.Port, name) == s.ID() })
}

func (tr *translator) candidates(c *incremental.Node, secrets []key.Name) (list []certs.Candidate) {
	for _, n := range secrets {
		certificate := tr.credentials.Secret(c, n)
		list = append(list, certs.Candidate{Secret: n.String(), DNSNames: certificate.DNSNames, Key: certificate.Key})
	}
	return list
}
