package istio

import (
	"cmp"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

// protect adds the AuthPolicy of a Gateway. If the checks depend on the request, that policy denies, and the policies
// of the routes replace it. A route that lacks its policy is then closed.
func (c *converter) protect(g *gateway) {
	if g.assumed && slices.ContainsFunc([]object.Kind{"AuthorizationPolicy", "RequestAuthentication", "EnvoyFilter", "WasmPlugin"}, func(kind object.Kind) bool { return len(c.Subjects(kind)) > 0 }) {
		g.subject.Unsupported("spec.selector", "the gateway's policies and identity are unknown, so it denies all requests; add its workload to the input")
		p := &policy{Subject: g.subject}
		p.denyAll()
		g.policies = append(g.policies, p)
	}
	if slices.ContainsFunc(verifiersOf(g.policies), func(v verifier) bool { return !v.hasUniformHeaders() }) {
		for _, p := range slice.Where(g.policies, func(p *policy) bool { return p.tokens != nil }) {
			p.Close("spec.jwtRules", mixedHeaders)
		}
	}
	pieces := (&splitter{converter: c, gateway: g}).split(region{Match: anyRequest()})
	d := pieces[0].decision
	g.perRule = len(pieces) > 1 || len(d.doubts) > 0
	specs := g.authSpecs(d)
	if g.perRule {
		specs = g.authSpecs(decision{checks: checks{denied: true}})
	}
	for _, p := range g.policies {
		switch {
		case g.perRule && g.native != nil:
			p.Unsupported("", "the checks of Gateway %s depend on the request, so it denies all requests until each HTTPRoute has an AuthPolicy", nameOf(g))
		case g.perRule:
			p.Differs("", "the checks are on the rules of the converted routes, and Gateway %s answers 403 for a rule without an AuthPolicy", nameOf(g))
		case d.isOpen():
			p.Share(g.Gateway)
		default:
			p.Differs("", "a request without a route gets 404, and one without a required token 401")
		}
	}
	for _, spec := range slice.Where(specs, func(spec configv1.AuthPolicySpec) bool { return !spec.Public }) {
		spec.Binding = !g.perRule
		spec.TargetRefs = []policyTarget{target(object.Gateway, g.Name, "")}
		o := addAuthPolicy(g.subject, nameOf(g), spec)
		for _, p := range g.policies {
			p.Share(o)
		}
	}
}

// authSpecs returns the policies for a decision, without targets. Istio asks the authorization service before it
// verifies the token, which the service may add. A binding policy keeps that order.
func (g *gateway) authSpecs(d decision) []configv1.AuthPolicySpec {
	if d.denied {
		d.clientIP.Deny = migrate.AllAddresses()
	}
	spec := configv1.AuthPolicySpec{Public: d.isOpen()}
	if len(d.clientIP.Allow)+len(d.clientIP.Deny) > 0 {
		spec.ClientIP = &d.clientIP
	}
	if d.token.with != nil {
		spec.JWT = d.token.forGateways(d.token.with)
	}
	if slices.ContainsFunc(keyServers(spec.JWT), func(ref gatewayv1.BackendObjectReference) bool { return ref.Name == "" }) {
		g.backends().AllowExternalNames = new(true)
	}
	switch {
	case d.external == nil:
	case spec.JWT == nil:
		spec.External = gatewayExternal(d.external)
	default:
		return []configv1.AuthPolicySpec{{Binding: true, External: gatewayExternal(d.external)}, spec}
	}
	return []configv1.AuthPolicySpec{spec}
}

// keyServers returns the Services from which a check fetches keys, and a zero value for each other host.
func keyServers(jwt *configv1.JWTAuth) (refs []gatewayv1.BackendObjectReference) {
	for _, p := range cmp.Or(jwt, &configv1.JWTAuth{}).Providers {
		if p.Keys.Remote != nil {
			refs = append(refs, p.Keys.Remote.BackendRef)
		} else if p.Keys.Inline == "" {
			refs = append(refs, p.BackendRef)
		}
	}
	return refs
}

func addAuthPolicy(s *migrate.Subject, name key.Name, spec configv1.AuthPolicySpec) *configv1.AuthPolicy {
	refs := keyServers(spec.JWT)
	if spec.External != nil {
		refs = append(refs, spec.External.BackendRef)
	}
	for _, ref := range refs {
		grant(s, object.AuthPolicy, name.Namespace, ref)
	}
	o := &configv1.AuthPolicy{Spec: spec}
	s.Add(object.AuthPolicy, name, o)
	return o
}

func grant(s *migrate.Subject, kind object.Kind, namespace string, ref gatewayv1.BackendObjectReference) {
	s.Grant(kind, namespace, key.Resolve(namespace, ref.Namespace, ref.Name).Object(object.Service))
}

// identityHeaders returns the request headers that the checks set.
func (d checks) identityHeaders() (names []string) {
	for _, h := range d.token.claimHeaders() {
		names = append(names, string(h.Header))
	}
	for _, name := range cmp.Or(d.external, &configv1.AccessExternalAuth{}).IdentityHeaders {
		names = append(names, strings.ToLower(string(name)))
	}
	return names
}

func (g *gateway) claimHeaders() (names []string) {
	for _, v := range verifiersOf(g.policies) {
		names = distinct(names, checks{token: tokenTest{verifier: v}}.identityHeaders())
	}
	return names
}

func (g *gateway) identityHeaders() []string {
	names := g.claimHeaders()
	for _, p := range g.policies {
		names = append(names, checks{external: p.external}.identityHeaders()...)
	}
	return names
}

// guard returns the entries that apply the gateway's policies to the requests of one entry.
func (c *converter) guard(g *gateway, l *listener, host string, e entry) (list []entry) {
	s := &splitter{converter: c, gateway: g, port: g.targetPort(l.Port), host: host}
	for _, p := range s.split(region{Match: e.match}) {
		p.report()
		own := e
		own.match = p.Match
		own.auth = g.authSpecs(p.decision)
		// Istio removes the claim headers from requests without a token too.
		own.removeHeaders(slice.Where(g.claimHeaders(), func(name string) bool { return !slices.Contains(p.identityHeaders(), name) }))
		if p.denied {
			own.action = action{name: "denied", traffic: respond(statusForbidden)}
		}
		list = append(list, own)
	}
	return list
}
