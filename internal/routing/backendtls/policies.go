package backendtls

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/certs"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/credential"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
	"aether.io/aether/internal/routing/store"
)

// Policies computes all BackendTLSPolicies within the routing graph.
type Policies struct {
	entries     *store.Entries
	credentials *credential.Credentials
	trustFile   string

	compiled *incremental.Collection[key.Name, Policy]
	index    *policy.Index
	target   *incremental.Collection[Target, Attachment]
}

// New adds the policy collections to a graph. trustFile is the path of the system CA bundle on
// each proxy, or empty if there is none.
func New(s *incremental.Graph, entries *store.Entries, credentials *credential.Credentials, trustFile string) *Policies {
	p := &Policies{entries: entries, credentials: credentials, trustFile: trustFile}
	p.compiled = incremental.NewCollection(s, p.compile)
	p.index = policy.NewIndex(s)
	p.target = incremental.NewCollection(s, func(c *incremental.Node, t Target) Attachment {
		service, _ := store.Get[*corev1.Service](entries, c, t.Service.Object(object.Service))
		return t.Attach(service)
	})
	entries.Root(object.BackendTLSPolicy, p.compiled)
	return p
}

// Get returns a compiled policy, or the zero Policy if it does not exist.
func (p *Policies) Get(c *incremental.Node, n key.Name) Policy { return p.compiled.Get(c, n) }

// For returns the name of the policy that applies to a Service port, or the zero name.
func (p *Policies) For(c *incremental.Node, t Target) key.Name {
	return p.index.Effective(c, t.indexKey())
}

func (t Target) indexKey() policy.Target {
	return policy.Target{Object: t.Service.Object(object.Service), Section: t.Port}
}

func (p *Policies) compile(c *incremental.Node, n key.Name) Policy {
	o, entry, exists := store.Lookup[*gatewayv1.BackendTLSPolicy](p.entries, c, n.Object(object.BackendTLSPolicy))
	if !exists {
		return Policy{}
	}
	out := Read(o, p.trustFile, func(kind object.Kind, from key.Name) certs.Bundle {
		return p.credentials.Bundle(c, from.Object(kind))
	})
	if entry.Quarantined {
		out = out.Quarantined()
	}
	for _, t := range out.Targets {
		p.index.Attach(c, t.indexKey(), n, out.Created)
	}
	return out
}

// Evaluate returns the input for a policy's status. gateways returns the Gateways that send
// requests to a target.
func (p *Policies) Evaluate(c *incremental.Node, o object.Object, gateways func(*incremental.Node, Target) []key.Name) policy.Result {
	n := key.Name{Namespace: o.GetNamespace(), Name: o.GetName()}
	compiled := p.Get(c, n)
	out := policy.Result{Generation: o.GetGeneration(), Message: "connections to the target use TLS as specified", Gateways: map[key.Name]policy.Verdict{}}
	verdict := policy.Verdict{Rejected: cmp.Or(compiled.Invalid, compiled.NoValidCA), Refs: compiled.Refs}
	var affected []key.Name
	for _, t := range compiled.Targets {
		found, used := p.target.Get(c, t), t
		if found.Missing { // report the missing port to every Gateway that uses the Service
			used.Port = ""
		}
		affected = append(affected, gateways(c, used)...)
		out.Message += found.Warning
		if len(compiled.Targets) > 1 { // already rejected for having several targets
			continue
		}
		if winner := p.index.Winner(c, t.indexKey()); winner != n {
			verdict.Rejected = condition.Problemf(gatewayv1.PolicyReasonConflicted, "BackendTLSPolicy %s has the same target and takes precedence", winner).At("spec.targetRefs[0]")
		}
		verdict.Rejected = cmp.Or(verdict.Rejected, found.Invalid.At("spec.targetRefs[0]"))
	}
	for _, gw := range affected {
		out.Gateways[gw] = verdict
	}
	return out
}
