// Package credential resolves references to TLS material in the routing graph: listener certificates,
// backend client certificates and CA bundles. Callers decide which scopes receive them.
package credential

import (
	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/certs"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// Credentials holds the collections of TLS material.
type Credentials struct {
	entries    *store.Entries
	validation func(*incremental.Cell, key.Port) *gatewayv1.FrontendTLSValidation

	secret   *incremental.Formula[key.Name, certs.Certificate]
	bundle   *incremental.Formula[object.Key, certs.Bundle]
	clients  *incremental.Formula[key.Port, Clients]
	identity *incremental.Formula[key.Name, Identity]
}

// New adds the TLS collections to a graph. validation returns a port's client certificate settings, or
// nil. It may read only earlier collections.
func New(s *incremental.Sheet, entries *store.Entries, validation func(*incremental.Cell, key.Port) *gatewayv1.FrontendTLSValidation) *Credentials {
	m := &Credentials{entries: entries, validation: validation}
	m.secret = incremental.NewFormula(s, m.computeSecret)
	m.bundle = incremental.NewFormula(s, m.computeBundle)
	m.clients = incremental.NewFormula(s, m.computeClients)
	m.identity = incremental.NewFormula(s, m.computeIdentity)
	return m
}

// Secret returns the certificate in a Secret.
func (m *Credentials) Secret(c *incremental.Cell, n key.Name) certs.Certificate {
	return m.secret.Get(c, n)
}

// Bundle returns the CA certificates in a ConfigMap or Secret.
func (m *Credentials) Bundle(c *incremental.Cell, k object.Key) certs.Bundle {
	return m.bundle.Get(c, k)
}

// Clients returns the client certificate validation of a port.
func (m *Credentials) Clients(c *incremental.Cell, k key.Port) Clients { return m.clients.Get(c, k) }

// Identity returns the client certificate that a Gateway presents to backends.
func (m *Credentials) Identity(c *incremental.Cell, n key.Name) Identity { return m.identity.Get(c, n) }

func (m *Credentials) computeBundle(c *incremental.Cell, k object.Key) certs.Bundle {
	if k.Kind == object.Secret {
		o, _ := store.Get[*corev1.Secret](m.entries, c, k)
		return certs.BundleFromSecret(o).Behind(m.entries.Refused(c, k))
	}
	o, _ := store.Get[*corev1.ConfigMap](m.entries, c, k)
	return certs.BundleFromConfigMap(o).Behind(m.entries.Refused(c, k))
}
