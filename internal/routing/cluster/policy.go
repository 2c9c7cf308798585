package cluster

import (
	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backendtls"
	"aether.io/aether/internal/routing/certs"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// computePolicy also claims the policy's targets, whether it can be followed or not: a
// younger one, or plaintext, must not take the place of one that is broken.
func (t *Clusters) computePolicy(c *incremental.Cell, n key.Name) backendtls.Policy {
	o, e, there := store.See[*gatewayv1.BackendTLSPolicy](t.entries, c, n.Object(object.BackendTLSPolicy))
	if !there {
		return backendtls.Policy{}
	}
	p := backendtls.Read(o, t.trustFile, func(kind object.Kind, from key.Name) certs.Bundle {
		return t.credentials.Bundle(c, from.Object(kind))
	})
	if e.Held {
		p = p.Withhold()
	}
	for _, k := range p.Targets {
		t.policies.Put(c, k, n, p.Created)
	}
	return p
}

// computeSecured: of several policies of one target the oldest has it, then the first by
// namespace and name.
func (t *Clusters) computeSecured(c *incremental.Cell, k backendtls.Target) key.Name {
	return key.Oldest(t.policies.All(c, k))
}

// policyOf is the policy of a Service's port: one that names it, or one of all ports.
func (t *Clusters) policyOf(c *incremental.Cell, service key.Name, port string) key.Name {
	if port != "" {
		if n := t.secured.Get(c, backendtls.Target{Service: service, Port: port}); n != (key.Name{}) {
			return n
		}
	}
	return t.secured.Get(c, backendtls.Target{Service: service})
}

func (t *Clusters) computeTarget(c *incremental.Cell, k backendtls.Target) backendtls.Attachment {
	o, _ := store.Get[*corev1.Service](t.entries, c, k.Service.Object(object.Service))
	return k.Attach(o)
}
