package routepolicy

import (
	"fmt"
	"slices"
	"strings"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// Inline is a policy that a route carries itself, as an Ingress does in its annotations. It takes the place of a
// policy with merge: true that targets the route, and always fails closed. No CRD has validated it.
type Inline struct {
	Key    object.Key // has the policy's kind, and a name that no object can have
	Policy object.Object
	// Lifts holds the JSON names of further settings that the route does not inherit.
	Lifts   []string
	Options Options
}

// Options holds the settings that only inline policies can have.
type Options struct {
	Pages *traffic.WholePages // nil lets error pages replace only the body

	// SecretNamespace replaces the policy's namespace for its Secrets, unless it is empty.
	SecretNamespace string

	DecodedPaths  bool   // see [route.CaptureConfig]
	UserPerEntry  bool   // each entry of the password Secret is a user
	LenientUsers  bool   // the password file may have lines that admit nobody
	StatusOnly    bool   // the client does not get the response of an external check that denies it
	DenialCookies bool   // with StatusOnly, the client still gets the cookies of that response
	NoGRPC        bool   // no backend of the rule speaks HTTP/2
	LimitStatus   uint32 // replaces 429
	MaxBodyBytes  uint64 // replaces maxRequestBodyKiB, if that is set
	// ClearAuthorization removes Authorization if it is an identity header that an external check does not return.
	ClearAuthorization bool
	Edits              *traffic.Edits // nil keeps the redirects and cookies of backends
}

// Unusable is the problem of an inline policy. Its Field is a path within the policy.
type Unusable struct {
	Rule int
	condition.Problem
}

// Call is a Service port that an inline policy of a rule calls.
type Call struct {
	Rule    int
	Service key.Service
}

func (a *application) recordInline(rule int, e effective) {
	if e.Denies {
		a.Unusable = append(a.Unusable, Unusable{rule, e.Invalid.And(e.Refs)})
		return
	}
	for _, s := range e.Backends {
		a.Calls = append(a.Calls, Call{rule, s})
	}
	for _, warning := range e.Warnings {
		warning.Field = ""
		a.Warnings = append(a.Warnings, warning)
	}
}

// compileInline returns the inline policy of the resolver's kind, if there is one.
func (r resolver) compileInline(list []Inline) []effective {
	i := slices.IndexFunc(list, func(in Inline) bool { return in.Key.Kind == r.kind.Kind })
	if i < 0 {
		return nil
	}
	e := effective{
		AppliedPolicy: route.AppliedPolicy{Policy: list[i].Key, Target: r.at.Route, Inline: true},
		compiled:      r.translateInline(list[i], 0), inline: &list[i],
	}
	if r.kind.FailClosed {
		for _, chain := range e.Chains {
			e.Variant += chain.Name
		}
		if e.Inspection.Firewall != nil {
			e.Variant += fmt.Sprint(*e.Inspection.Firewall)
		}
	}
	return []effective{e}
}

// translateInline compiles an inline policy without some of its settings. The rules of a route can have different
// policies under one key, so a chain is named after its content.
func (r resolver) translateInline(in Inline, omitted fieldSet) compiled {
	o := in.Policy
	if omitted != 0 {
		o = r.schema.with(o, omitted, r.kind.New())
	}
	out := r.translate(r.node, usage{Policy: in.Key, Gateway: r.at.Gateway}, o, &in)
	for i := range out.Chains {
		out.Chains[i].Name = out.Chains[i].Digest()
	}
	out.declaration = r.schema.read(in.Policy)
	out.Merge, out.FailClosed = true, true
	for i, f := range r.schema.fields {
		if slices.Contains(in.Lifts, f.name) {
			out.Fields |= 1 << i
		}
	}
	return out
}

// Enforced returns a policy of a site's listener or Gateway that is binding or restricts access, if there is one.
// Traffic that the proxy cannot read would bypass it.
func (p *Policies) Enforced(c *incremental.Node, at Site) (object.Key, bool) {
	for _, kind := range p.config.Kinds {
		r := resolver{Policies: p, node: c, at: at, kind: kind}
		for _, t := range at.Targets("") {
			for _, e := range r.candidates(t) {
				if e.Binding || kind.restricts(e.Effect) {
					return e.Policy, true
				}
			}
		}
	}
	return object.Key{}, false
}

// Setting returns the top-level field of the policy's spec that has the problem, and the message without its path.
func (u Unusable) Setting() (field, message string) {
	field, _, _ = strings.Cut(strings.TrimPrefix(u.Field, "spec."), ".")
	field, _, _ = strings.Cut(field, "[")
	return field, condition.WithoutField(u.Message, u.Field, strings.TrimPrefix(u.Field, "spec."))
}
