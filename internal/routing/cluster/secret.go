package cluster

import (
	"cmp"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/footprint"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// tlsSecret holds the parts of a route's Secret that a cluster uses.
type tlsSecret struct {
	name        key.Name
	caCerts     []byte             // nil if the backend is not verified
	certificate *resource.Resource // nil if the Secret has no client certificate
}

// readSecret reads the Secret of a cluster. A broken entry is an error, unless a last known good version is in effect.
func (t *Clusters) readSecret(c *incremental.Node, k key.Service) (tlsSecret, error) {
	settings := k.Suffix.Options().TLS
	s := tlsSecret{name: key.Name{Namespace: k.Service.Namespace, Name: settings.Secret}}
	at := s.name.Object(object.Secret)
	o, exists := store.Get[*corev1.Secret](t.entries, c, at)
	if !exists || settings.VerifiedName != "" {
		bundle := t.credentials.Bundle(c, at)
		if !exists || bundle.CACerts == nil {
			return s, fmt.Errorf("the Secret %s %s", s.name, bundle.Problem)
		}
		s.caCerts = bundle.CACerts
	}
	if len(o.Data[corev1.TLSCertKey])+len(o.Data[corev1.TLSPrivateKeyKey]) == 0 {
		return s, nil
	}
	pair := t.credentials.SecretOfAnyType(c, s.name)
	if pair.Resource == nil {
		return s, fmt.Errorf("the client certificate in Secret %s: %s", s.name, pair.Problem)
	}
	s.certificate = pair.Resource
	return s, nil
}

// useSecret gives m the TLS settings of its route, and records in out the SDS secrets that they need.
func (t *Clusters) useSecret(c *incremental.Node, k key.Service, m *envoy.Cluster, out *Cluster) error {
	s, err := t.readSecret(c, k)
	if err != nil {
		return err
	}
	if s.certificate != nil {
		out.Certificate = s.name
		m.Certificate = s.name.String()
	}
	settings := k.Suffix.Options().TLS
	if settings.VerifiedName == "" {
		m.Tuning.ServerName = envoy.ServerName(settings.ServerName)
		return nil
	}
	trust := envoy.Trust{Name: m.Name + "/ca", CACerts: s.caCerts, Origin: []object.Key{s.name.Object(object.Secret)}}
	m.TLS = &envoy.UpstreamTLS{
		ServerName: cmp.Or(settings.ServerName, settings.VerifiedName), OmitSNI: settings.ServerName == "",
		Names: []envoy.SubjectName{{Value: settings.VerifiedName}}, Trust: trust.Name, Certificate: m.Certificate,
	}
	out.Trust, err = trust.Resource()
	return err
}

// secretFootprint estimates the memory of the TLS context that a route's Secret gives a cluster.
func (t *Clusters) secretFootprint(c *incremental.Node, k key.Service) int64 {
	s, _ := t.readSecret(c, k) // the port is valid
	size := footprint.TLS + footprint.CABundle(len(s.caCerts))
	if s.certificate != nil {
		size += footprint.Chain(len(s.certificate.Payload))
	}
	return size
}
