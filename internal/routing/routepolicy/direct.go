package routepolicy

import (
	"fmt"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
	"aether.io/aether/internal/routing/store"
)

// ReasonNeedsHTTP marks the warning about settings for requests on a port that the mesh carries as TCP.
const ReasonNeedsHTTP = "NeedsHTTP"

// Direct is the policy of a layer 4 route or a Service port. Those targets inherit nothing from a Gateway.
type Direct struct {
	Policy object.Key // zero if no policy applies
	Denies bool       // the policy is unusable and fails closed
}

// Direct returns the policy of a layer 4 route on a Gateway, or of a Service port with the zero Gateway.
func (p *Policies) Direct(c *incremental.Node, t policy.Target, gw key.Name) Direct {
	if !p.targetRoute(c, t.Object) {
		return Direct{}
	}
	for _, kind := range p.config.Kinds {
		if kind.DirectSettings[t.Object.Kind] == nil {
			continue
		}
		whole := policy.Target{Object: t.Object}
		for _, name := range slices.Concat(p.attached.Get(c, kindTarget{kind.Kind, t}), p.attached.Get(c, kindTarget{kind.Kind, whole})) {
			k := name.Object(kind.Kind)
			if of := p.compileDirect(c, usage{k, gw}, t); of.usable() || of.FailClosed {
				return Direct{Policy: k, Denies: !of.usable()}
			}
		}
	}
	return Direct{}
}

// PortPolicy returns the record for a policy that [Policies.Direct] has returned for a Service port.
func (p *Policies) PortPolicy(c *incremental.Node, k object.Key) *meshv1.PortPolicy {
	o, _, _ := store.Lookup[object.Object](p.config.Entries, c, k)
	return p.config.Kinds.Find(k.Kind).PortPolicy(o)
}

// compileDirect compiles a policy that exists, unless the target does not support all its settings.
func (p *Policies) compileDirect(c *incremental.Node, at usage, t policy.Target) (out compiled) {
	kind, schema := p.config.Kinds.Find(at.Policy.Kind), p.schemas[at.Policy.Kind]
	o, _, _ := store.Lookup[object.Object](p.config.Entries, c, at.Policy)
	out.declaration = schema.read(o)
	unsupported := slices.DeleteFunc(schema.names(out.Fields), func(name string) bool { return slices.Contains(kind.DirectSettings[t.Object.Kind], name) })
	if t.Object.Kind == object.Service {
		out.FailClosed = false
	} else {
		unsupported = append(unsupported, kind.NeedsHTTP(o)...)
	}
	if len(unsupported) == 0 {
		return p.compiled.Get(c, at)
	}
	out.Invalid = condition.Problemf(gatewayv1.PolicyReasonInvalid, "%s does not support %s, so it needs a policy without that", t, strings.Join(unsupported, ", "))
	out.Invalid.Field = "spec." + unsupported[0]
	return out
}

// unsupported returns the problem of a usable policy with settings that a layer 4 route does not support.
func (p *Policies) unsupported(c *incremental.Node, at usage, t policy.Target) condition.Problem {
	if p.config.Kinds.Find(at.Policy.Kind).DirectSettings[t.Object.Kind] == nil || !p.compiled.Get(c, at).usable() {
		return condition.Problem{}
	}
	return directProblem(p.compileDirect(c, at, t))
}

// directProblem returns the problem of a policy on one target, and its consequence.
func directProblem(of compiled) condition.Problem {
	problem := of.Invalid
	switch {
	case problem.IsZero():
	case of.FailClosed:
		problem.Message += "; connections to this target are closed"
	default:
		problem.Message += "; the policy is ignored for this target"
	}
	return problem
}

// unparsed describes the settings of a policy that have no effect on the TCP ports of a Service.
func unparsed(t policy.Target, fields, ports []string) condition.Problem {
	return condition.Problem{Reason: ReasonNeedsHTTP, Field: "spec." + fields[0], Message: fmt.Sprintf(
		"the mesh carries port %s of %s as TCP, and does not apply %s there; set the port's appProtocol to http and use the HTTP mode declared, or select another port with sectionName",
		abridge.Names(ports, maxListeners), policy.Target{Object: t.Object}, strings.Join(fields, ", "))}
}

// ReadsUntrustedHeaders reports whether the Gateway reads PROXY headers from peers that it does not trust.
func (e Env) ReadsUntrustedHeaders() bool {
	p := e.config.ProxyProtocol(e.node, e.at.Gateway)
	return p.Mode == envoy.ProxyAccept && len(p.Trusted) > 0
}
