// Package credential resolves references to TLS material in the routing graph: listener certificates,
// backend client certificates and CA bundles. Callers decide which scopes receive them.
package credential

import (
	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/certs"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// Credentials holds the collections of TLS material.
type Credentials struct {
	entries    *store.Entries
	validation func(*incremental.Node, ClientsKey) Validation

	secret   *incremental.Collection[key.Name, certs.Certificate]
	untyped  *incremental.Collection[key.Name, certs.Certificate]
	bundle   *incremental.Collection[object.Key, certs.Bundle]
	clients  *incremental.Collection[ClientsKey, Clients]
	identity *incremental.Collection[key.Name, Identity]
}

// New adds the TLS collections to a graph. validation returns client certificate settings.
// It may read only earlier collections.
func New(s *incremental.Graph, entries *store.Entries, validation func(*incremental.Node, ClientsKey) Validation) *Credentials {
	m := &Credentials{entries: entries, validation: validation}
	m.secret = incremental.NewCollection(s, m.computeSecret)
	m.untyped = incremental.NewCollection(s, m.computeUntyped)
	m.bundle = incremental.NewCollection(s, m.computeBundle)
	m.clients = incremental.NewCollection(s, m.computeClients)
	m.identity = incremental.NewCollection(s, m.computeIdentity)
	return m
}

// Secret returns the certificate in a Secret.
func (m *Credentials) Secret(c *incremental.Node, n key.Name) certs.Certificate {
	return m.secret.Get(c, n)
}

// SecretOfAnyType is like Secret, but also reads a Secret whose type is not kubernetes.io/tls.
func (m *Credentials) SecretOfAnyType(c *incremental.Node, n key.Name) certs.Certificate {
	if typed := m.secret.Get(c, n); typed.Resource != nil {
		return typed
	}
	return m.untyped.Get(c, n)
}

// Bundle returns the CA certificates in a ConfigMap or Secret.
func (m *Credentials) Bundle(c *incremental.Node, k object.Key) certs.Bundle {
	return m.bundle.Get(c, k)
}

// Clients returns the client certificate validation of a port or hostname.
func (m *Credentials) Clients(c *incremental.Node, k ClientsKey) Clients { return m.clients.Get(c, k) }

// Identity returns the client certificate that a Gateway presents to backends.
func (m *Credentials) Identity(c *incremental.Node, n key.Name) Identity { return m.identity.Get(c, n) }

func (m *Credentials) computeBundle(c *incremental.Node, k object.Key) certs.Bundle {
	if k.Kind == object.Secret {
		o, _ := store.Get[*corev1.Secret](m.entries, c, k)
		return certs.BundleFromSecret(o).WithRejection(m.entries.Rejection(c, k))
	}
	o, _ := store.Get[*corev1.ConfigMap](m.entries, c, k)
	return certs.BundleFromConfigMap(o).WithRejection(m.entries.Rejection(c, k))
}
