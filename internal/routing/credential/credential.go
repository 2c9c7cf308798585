// Package credential is the part of the routing graph that keeps TLS material: the
// certificates of listeners, those that Gateways show to backends, and the authorities by
// which clients and backends are verified. It says what each reference comes to; which
// worlds get it is decided by what uses it.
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

// Credentials is all TLS material.
type Credentials struct {
	entries    *store.Entries
	validation func(*incremental.Cell, key.Port) *gatewayv1.FrontendTLSValidation

	secret   *incremental.Formula[key.Name, certs.Certificate]
	bundle   *incremental.Formula[object.Key, certs.Bundle]
	clients  *incremental.Formula[key.Port, Clients]
	identity *incremental.Formula[key.Name, Identity]
}

// New adds the formulas of TLS material to a sheet. validation is how a Gateway wants the
// clients of a port verified, nil if not at all, and must read only what is below them.
func New(s *incremental.Sheet, entries *store.Entries, validation func(*incremental.Cell, key.Port) *gatewayv1.FrontendTLSValidation) *Credentials {
	m := &Credentials{entries: entries, validation: validation}
	m.secret = incremental.NewFormula(s, m.computeSecret)
	m.bundle = incremental.NewFormula(s, m.computeBundle)
	m.clients = incremental.NewFormula(s, m.computeClients)
	m.identity = incremental.NewFormula(s, m.computeIdentity)
	return m
}

// Secret is a Secret as a certificate.
func (m *Credentials) Secret(c *incremental.Cell, n key.Name) certs.Certificate {
	return m.secret.Get(c, n)
}

// Bundle is the authorities in a ConfigMap or a Secret.
func (m *Credentials) Bundle(c *incremental.Cell, k object.Key) certs.Bundle {
	return m.bundle.Get(c, k)
}

// Clients is how those of a port are verified.
func (m *Credentials) Clients(c *incremental.Cell, k key.Port) Clients { return m.clients.Get(c, k) }

// Identity is what a Gateway shows to backends.
func (m *Credentials) Identity(c *incremental.Cell, n key.Name) Identity { return m.identity.Get(c, n) }

// computeBundle reads the authorities in a ConfigMap or a Secret.
func (m *Credentials) computeBundle(c *incremental.Cell, k object.Key) certs.Bundle {
	if k.Kind == object.Secret {
		o, _ := store.Get[*corev1.Secret](m.entries, c, k)
		return certs.BundleFromSecret(o).Behind(m.entries.Refused(c, k))
	}
	o, _ := store.Get[*corev1.ConfigMap](m.entries, c, k)
	return certs.BundleFromConfigMap(o).Behind(m.entries.Refused(c, k))
}
