package mesh

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spiffe/go-spiffe/v2/spiffeid"

	meshv1 "aether.io/aether/api/mesh/v1"
)

// Policies holds the parts of a Workload record that come from the pod's policies.
type Policies struct {
	Rules, Audit        *Rules  // the enforced AccessPolicies, and what audit mode checks
	Egress, EgressAudit *Egress // the enforced EgressPolicies, and those in audit mode

	Plaintext, PlaintextAudit Plaintext // what the enforced AccessPolicies open, and what audit mode checks
}

// Encode sets the fields of a record. An agent of 0.2.0 reads only the field access, which allows no more than Rules.
func (p Policies) Encode(w *meshv1.Workload) {
	if r := p.Rules.Basic(); r != nil {
		w.Strict, w.Access = true, &meshv1.Access{Grants: encodeGrants(r.Unconditional())}
		if len(r.Allow)+len(r.Deny) > 0 {
			w.Rules = r.encode()
		}
	}
	w.Audit, w.Egress, w.EgressAudit, w.KnowsRules = p.Audit.Basic().encode(), p.Egress.encode(), p.EgressAudit.encode(), true
	w.KnowsExtensions = true
	if p.Rules.isExtended() {
		w.ExtendedRules = p.Rules.encode()
	}
	if p.Audit.isExtended() {
		w.ExtendedAudit = p.Audit.encode()
	}
	w.Plaintext = p.Plaintext.encode()
	w.PlaintextAudit = p.PlaintextAudit.encode()
}

func encodeGrants(grants []Grant) (out []*meshv1.Grant) {
	for _, g := range grants {
		out = append(out, &meshv1.Grant{Principal: g.Principal, Port: g.Port})
	}
	return out
}

func (r *Rules) encode() *meshv1.Rules {
	if r == nil {
		return nil
	}
	return &meshv1.Rules{Grants: encodeGrants(r.Grants), Allow: encodeRules(r.Allow), Deny: encodeRules(r.Deny)}
}

func encodeRules(rules []Rule) (out []*meshv1.Rule) {
	for _, rule := range rules {
		m := &meshv1.Rule{Name: rule.Name, Principals: rule.Principals, NotPrincipals: rule.NotPrincipals, Ports: rule.Ports, Check: rule.Check.encode()}
		for _, r := range rule.Requests {
			m.Requests = append(m.Requests, r.encode())
		}
		out = append(out, m)
	}
	return out
}

func (m RequestMatch) encode() *meshv1.RequestMatch {
	out := &meshv1.RequestMatch{Methods: m.Methods, NotMethods: m.NotMethods, Paths: Strings[string](m.Paths), NotPaths: Strings[string](m.NotPaths)}
	for _, h := range m.Headers {
		out.Headers = append(out.Headers, &meshv1.HeaderMatch{Name: h.Name, Values: Strings[string](h.Values), NotValues: Strings[string](h.NotValues), Whole: h.Whole})
	}
	return out
}

// Strings converts a list to another string type.
func Strings[To, From ~string](list []From) (out []To) {
	for _, s := range list {
		out = append(out, To(s))
	}
	return out
}

// DecodePolicies reads and checks the policies of a record. The error names the first invalid field.
func DecodePolicies(w *meshv1.Workload) (Policies, error) {
	var d decoder
	p := Policies{
		Rules: d.rules("rules", w.GetRules()), Audit: d.rules("audit", w.GetAudit()),
		Egress: d.egress("egress", w.GetEgress()), EgressAudit: d.egress("egress_audit", w.GetEgressAudit()),
		Plaintext: d.plaintext("plaintext", w.GetPlaintext()), PlaintextAudit: d.plaintext("plaintext_audit", w.GetPlaintextAudit()),
	}
	p.Rules = cmp.Or(d.rules("extended_rules", w.GetExtendedRules()), p.Rules)
	p.Audit = cmp.Or(d.rules("extended_audit", w.GetExtendedAudit()), p.Audit)
	if p.Rules == nil && w.GetAccess() != nil {
		p.Rules = d.rules("access", &meshv1.Rules{Grants: w.GetAccess().GetGrants()})
	}
	return p, d.err
}

// decoder keeps the first error. Names and principals become part of Envoy's expressions, so it checks their syntax.
type decoder struct{ err error }

var ruleName = regexp.MustCompile(`^[-a-z0-9./\[\]]+$`)

func (d *decoder) require(ok bool, path, problem string) {
	if !ok && d.err == nil {
		d.err = fmt.Errorf("%s: %s", path, problem)
	}
}

func (d *decoder) grant(path string, g Grant) {
	_, err := spiffeid.FromString(strings.TrimSuffix(g.Principal, "/"))
	d.require(err == nil, path+".principal", fmt.Sprint(err))
	d.require(g.Port <= 65535, path+".port", fmt.Sprintf("%d is above 65535", g.Port))
}

func (d *decoder) rules(path string, m *meshv1.Rules) *Rules {
	if m == nil {
		return nil
	}
	r := &Rules{Allow: d.ruleList(path+".allow", m.GetAllow()), Deny: d.ruleList(path+".deny", m.GetDeny())}
	for i, g := range m.GetGrants() {
		r.Grants = append(r.Grants, Grant{Principal: g.GetPrincipal(), Port: g.GetPort()})
		d.grant(fmt.Sprintf("%s.grants[%d]", path, i), r.Grants[i])
	}
	d.require(len(r.Grants) <= MaxGrants, path, fmt.Sprintf("%d grants exceed the limit of %d", len(r.Grants), MaxGrants))
	d.require(r.Size() <= MaxRuleSize, path, fmt.Sprintf("rules of size %d exceed the limit of %d", r.Size(), MaxRuleSize))
	slices.SortFunc(r.Grants, Grant.Compare)
	r.Grants = slices.Compact(r.Grants)
	return r
}

func (d *decoder) ruleList(list string, rules []*meshv1.Rule) (out []Rule) {
	for i, m := range rules {
		path, rule := fmt.Sprintf("%s[%d]", list, i), Rule{Name: m.GetName(), Principals: m.GetPrincipals(), NotPrincipals: m.GetNotPrincipals(), Ports: m.GetPorts()}
		rule.Check = d.check(path, m)
		d.require(ruleName.MatchString(rule.Name), path+".name", fmt.Sprintf("%q is not the name of a rule", rule.Name))
		d.require(len(rule.Principals) > 0, path+".principals", "must not be empty")
		for _, g := range slices.Concat(rule.Grants(), Rule{Principals: rule.NotPrincipals}.Grants()) {
			d.grant(path, g)
		}
		for _, r := range m.GetRequests() {
			d.require(len(rule.Ports) > 0, path+".ports", "must not be empty in a rule with requests")
			rule.Requests = append(rule.Requests, d.request(path+".requests", r))
		}
		out = append(out, rule)
	}
	return out
}

func (d *decoder) request(path string, m *meshv1.RequestMatch) RequestMatch {
	match := RequestMatch{Methods: m.GetMethods(), NotMethods: m.GetNotMethods(), Paths: Strings[PathPattern](m.GetPaths()), NotPaths: Strings[PathPattern](m.GetNotPaths())}
	for _, p := range slices.Concat(match.Paths, match.NotPaths) {
		d.require(p.IsValid(), path, fmt.Sprintf("%q is not a path pattern", p))
	}
	for _, h := range m.GetHeaders() {
		patterns := slices.Concat(h.GetValues(), h.GetNotValues())
		d.require(headerName.MatchString(h.GetName()), path, fmt.Sprintf("%q is not a header name in lower case", h.GetName()))
		d.require(len(patterns) > 0, path, fmt.Sprintf("header %q has no values", h.GetName()))
		for _, p := range patterns {
			d.require(headerPattern.MatchString(p), path, fmt.Sprintf("header %q has an invalid value", h.GetName()))
		}
		match.Headers = append(match.Headers, HeaderMatch{
			Name: h.GetName(), Values: Strings[HeaderPattern](h.GetValues()), NotValues: Strings[HeaderPattern](h.GetNotValues()), Whole: h.GetWhole(),
		})
	}
	return match
}

// IsChanging reports whether a running pod has yet to join or leave the mesh. A pod whose condition shows a
// failure or a missing agent is not expected to do so soon.
func IsChanging(w *meshv1.Workload) bool {
	e := w.GetEnrollment()
	switch {
	case len(w.GetIps()) == 0 || w.GetTerminating():
		return false
	case w.GetExclusion() == "":
		return e == nil
	}
	return e.GetMeshed() && e.GetReason() != ReasonUnconfirmed
}
