package podpolicy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
)

func (p *Policy) addAccess(spec configv1.AccessPolicySpec, trustDomain string) {
	for i, r := range spec.Allow {
		rule := configv1.AccessPolicyRule{From: r.From, Ports: r.Ports}
		p.Allow = append(p.Allow, ruleOf(fmt.Sprintf("%s/allow[%d]", p.Name, i), rule, trustDomain))
	}
	for i, r := range spec.Rules {
		if rule := ruleOf(fmt.Sprintf("%s/rules[%d]", p.Name, i), r, trustDomain); r.Action == configv1.AccessAllow {
			p.Allow = append(p.Allow, rule)
		} else {
			p.Deny = append(p.Deny, rule)
		}
	}
	p.Isolates = len(p.Allow) > 0 || len(p.Deny) == 0
}

func anyCaller(trustDomain string) string { return "spiffe://" + trustDomain + "/" }

func ruleOf(name string, r configv1.AccessPolicyRule, trustDomain string) mesh.Rule {
	rule, deny := mesh.Rule{Name: name}, r.Action == configv1.AccessDeny || r.Action == configv1.AccessExternal
	rule.Principals = principalsOf(r.From, trustDomain)
	rule.NotPrincipals = principalsOf(r.NotFrom, trustDomain)
	if deny && len(r.From) == 0 {
		rule.Principals = []string{anyCaller(trustDomain)}
	}
	for _, port := range r.Ports {
		rule.Ports = append(rule.Ports, uint32(port))
	}
	for _, h := range r.HTTP {
		rule.Requests = append(rule.Requests, mesh.RequestMatch{
			Methods: h.Methods, NotMethods: h.NotMethods, Headers: headersOf(h.Headers),
			Paths: mesh.Strings[mesh.PathPattern](h.Paths), NotPaths: mesh.Strings[mesh.PathPattern](h.NotPaths),
		})
	}
	for _, g := range r.GRPC {
		rule.Requests = append(rule.Requests, grpcMatch(g, deny))
	}
	return withCheck(rule, r)
}

func principalsOf(sources []configv1.AccessSource, trustDomain string) (principals []string) {
	for _, from := range sources {
		principal := anyCaller(trustDomain)
		if from.Namespace != configv1.AnyNamespace {
			principal += "ns/" + from.Namespace + "/sa/"
		}
		if from.ServiceAccount != nil {
			principal += *from.ServiceAccount
		}
		principals = append(principals, principal)
	}
	return principals
}

func headersOf(conditions []configv1.HeaderAccess) (matches []mesh.HeaderMatch) {
	for _, h := range conditions {
		matches = append(matches, mesh.HeaderMatch{
			Name: strings.ToLower(h.Name), Whole: h.WholeValue,
			Values: mesh.Strings[mesh.HeaderPattern](h.Values), NotValues: mesh.Strings[mesh.HeaderPattern](h.NotValues),
		})
	}
	return matches
}

// grpcMatch ignores the content type, and for a Deny rule also the HTTP method, because many servers offer the
// same paths over gRPC-Web and Connect.
func grpcMatch(g configv1.GRPCAccess, deny bool) mesh.RequestMatch {
	m, methods := mesh.RequestMatch{Methods: []string{"POST"}, Headers: headersOf(g.Headers)}, []string{"{method}"}
	if deny {
		m.Methods, methods = nil, []string{"*"}
	}
	if len(g.Methods) > 0 {
		methods = g.Methods
	}
	for _, method := range methods {
		m.Paths = append(m.Paths, mesh.PathPattern("/"+g.Service+"/"+method))
	}
	return m
}

// Access is the sum of the AccessPolicies that select a pod.
type Access struct {
	Rules, Audit *mesh.Rules // as in [mesh.Policies]
	// ByDefault is the namespace's default if it applies, because no policy isolates the pod. Otherwise it is empty.
	ByDefault mesh.DefaultAccess
	// TooManyGrants and TooManyRules mean that the policies exceed mesh.MaxGrants or mesh.MaxRuleSize. The sum
	// then allows less, starting with the last policy.
	TooManyGrants, TooManyRules bool

	Plaintext, PlaintextAudit mesh.Plaintext // as in [mesh.Policies]
	// Enforced and Audited are the policies behind Rules and Audit, after [ResolvePlaintext]. A default has no name.
	Enforced, Audited []Policy
}

// SumAccess combines the policies of a pod, which must be sorted by name. An empty default allows.
func SumAccess(policies []Policy, byDefault mesh.DefaultAccess, trustDomain string) (a Access) {
	if !slices.ContainsFunc(policies, isolates) {
		if a.ByDefault = cmp.Or(byDefault, mesh.DefaultAllow); a.ByDefault != mesh.DefaultAllow {
			policies = append(slices.Clip(policies), Policy{Isolates: true, Audit: a.ByDefault == mesh.DefaultAudit})
		}
	}
	enforced, _ := byMode(policies)
	a.Enforced, a.Audited = ResolvePlaintext(enforced), ResolvePlaintext(UnderAudit(policies))
	a.Plaintext, a.PlaintextAudit = sumPlaintext(a.Enforced), sumPlaintext(a.Audited)
	a.Rules, a.Audit = a.sum(a.Enforced, trustDomain), a.sum(a.Audited, trustDomain)
	return a
}

// UnderAudit returns the AccessPolicies of a pod as audit mode checks them, or nil if none is in that mode. Audited
// Allow rules replace the enforced ones. Otherwise a narrower successor of a policy could not be tried.
func UnderAudit(policies []Policy) []Policy {
	_, all := byMode(policies)
	if slices.ContainsFunc(all, func(p Policy) bool { return p.Audit && p.Isolates }) {
		for i := range all {
			if !all[i].Audit && all[i].Isolates {
				all[i].Plaintext = nil
				all[i].Allow, all[i].Isolates = nil, false
			}
		}
	}
	return all
}

func isolates(p Policy) bool { return p.Isolates }

func (a *Access) sum(policies []Policy, trustDomain string) *mesh.Rules {
	if len(policies) == 0 {
		return nil
	}
	rules, grants := &mesh.Rules{}, newBounded[mesh.Grant](mesh.MaxGrants)
	for _, p := range policies {
		rules.Deny = append(rules.Deny, p.Deny...)
	}
	size := rules.Size()
	if size > mesh.MaxRuleSize { // omitting a Deny rule would allow more
		a.TooManyRules = true
		return &mesh.Rules{}
	}
	if !slices.ContainsFunc(policies, isolates) {
		grants.add(mesh.Grant{Principal: anyCaller(trustDomain)})
	}
	for _, p := range policies {
		for _, rule := range p.Allow {
			if rule.IsGrants() {
				grants.add(rule.Grants()...)
			} else if size += rule.Size(); size <= mesh.MaxRuleSize {
				rules.Allow = append(rules.Allow, rule)
			}
		}
	}
	rules.Grants = grants.sorted(mesh.Grant.Compare)
	a.TooManyGrants, a.TooManyRules = a.TooManyGrants || grants.exceeded, a.TooManyRules || size > mesh.MaxRuleSize
	if rules.Size() > mesh.MaxRuleSize { // excluded callers need too many filter chains
		a.TooManyRules = true
		return rules.Basic()
	}
	return rules
}
