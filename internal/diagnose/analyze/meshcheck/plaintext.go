package meshcheck

import (
	"fmt"
	"slices"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/internal/routing/report"
)

// lintDenyOnly reports a policy that makes permissive pods strict, although it only denies some calls.
func (x *checker) lintDenyOnly(n *meshNamespace, p podpolicy.Policy) {
	intended := slices.ContainsFunc(n.policies, func(o podpolicy.Policy) bool {
		return (o.Isolates || len(o.Plaintext) > 0) && (p.Audit || !o.Audit) && mayOverlap(o.Selector, p.Selector)
	})
	if len(p.Deny) > 0 && !intended && !n.strict && n.byDefault != mesh.DefaultDeny {
		x.report(n.policyKey(p), code.DenyRefusesPlaintext, "spec.rules",
			"the policy has only Deny rules, but enforcing it also refuses callers outside the mesh on all ports of its pods; list the ports that they need in plaintextPorts")
	}
}

// lintPlaintextPorts reports the entries of a policy that open nothing, or that bypass a Deny rule.
func (x *checker) lintPlaintextPorts(n *meshNamespace, p podpolicy.Policy) {
	k := n.policyKey(p)
	if p.PlaintextForbidden {
		x.report(k, code.PlaintextClosed, "spec.plaintextPorts", "%s", report.PlaintextForbidden)
	}
	if len(p.Plaintext) == 0 {
		return
	}
	check := func(sum podpolicy.Access, severity code.Severity, pods string) {
		for _, e := range sum.PlaintextOf(p.Name) {
			if e.Closed != "" {
				x.reportAs(k, code.PlaintextClosed, severity, RulePath(e.Rule), "does not open port %d%s: %s", e.Port(), pods, e.Closed)
			} else if e.Bypassed != "" {
				x.report(k, code.PlaintextBypass, RulePath(e.Rule),
					"a caller that AccessPolicy %s denies can reach port %d%s in plaintext from these CIDRs; make sure that they exclude its addresses", e.Bypassed, e.Port(), pods)
			}
		}
	}
	selected := slices.DeleteFunc(slices.Clone(n.pods), func(w Workload) bool { return !p.Selects(w.Pod.Labels) })
	for _, w := range selected {
		check(n.access(w.Pod.Labels), code.Error, "")
	}
	if len(selected) == 0 {
		others := slices.DeleteFunc(slices.Clone(n.policies), func(o podpolicy.Policy) bool { return !mayOverlap(o.Selector, p.Selector) })
		check(podpolicy.SumAccess(others, n.byDefault, TrustDomain), code.Warning, " of the pods that both apply to")
	}
}

// obstacle is the reason why a call fails, or why that is unknown. The zero value is none.
type obstacle struct {
	certain bool
	fix     string
}

// lintOutsideCall reports a call that fails now, or once the policies in audit mode are enforced.
func (x *checker) lintOutsideCall(n *meshNamespace, c outsideCall, scrapers []string) {
	if !x.JoinsMesh(c.pod) {
		return
	}
	check := func(policies []podpolicy.Policy, _ *mesh.Rules) obstacle { return x.plaintextObstacle(c, policies) }
	if c.code == code.CutsOffScraper && len(scrapers) > 0 {
		c.client = "the Prometheus in the mesh"
		check = func(_ []podpolicy.Policy, rules *mesh.Rules) obstacle { return scraperObstacle(c, rules, scrapers) }
	}
	sum := n.access(c.pod.Labels)
	var now, later obstacle
	if n.strict || sum.Rules != nil {
		now = check(sum.Enforced, sum.Rules)
	}
	if sum.Audit != nil {
		later = check(sum.Audited, sum.Audit)
	}
	switch {
	case now.certain, now.fix != "" && !later.certain:
		x.reportObstacle(n, c, now, sum.Enforced)
	case later.fix != "":
		x.reportObstacle(n, c, later, slices.DeleteFunc(sum.Audited, func(p podpolicy.Policy) bool { return !p.Audit }))
	}
}

const unknownPort = "the input has no pod that gives the number of that port"

// plaintextObstacle checks a call to a strict pod with resolved policies.
func (x *checker) plaintextObstacle(c outsideCall, policies []podpolicy.Policy) obstacle {
	o := obstacle{certain: true, fix: "list the port in the plaintextPorts of an AccessPolicy"}
	if x.NoPlaintextPorts {
		o.fix = "the Helm value mesh.allowPlaintextPorts is false, so the caller must join the mesh, or the pods must leave it"
	}
	for _, p := range policies {
		for _, e := range p.Plaintext {
			switch {
			case c.port.IntVal == 0:
				return obstacle{fix: unknownPort}
			case c.port.IntVal != int32(e.Port()):
			case e.Closed == "" && !e.HasCIDRs():
				return obstacle{}
			case e.Closed == "":
				o = obstacle{fix: "check that the cidrs of AccessPolicy " + e.Rule.Name + " include the caller's addresses"}
			case o.certain:
				o.fix = e.Closed
			}
		}
	}
	return o
}

// scraperObstacle checks whether one of the identities may send any request to the port.
func scraperObstacle(c outsideCall, rules *mesh.Rules, identities []string) obstacle {
	for _, identity := range identities {
		call := mesh.Call{Identity: identity, Port: uint32(c.port.IntVal), Method: "GET", Path: "/metrics"}
		if allowed, _ := rules.Decide(call); allowed {
			return obstacle{}
		}
		if slices.ContainsFunc(rules.Allow, func(r mesh.Rule) bool {
			return mesh.Rule{Principals: r.Principals, Ports: r.Ports}.Matches(call, false)
		}) {
			return obstacle{fix: "no rule allows GET /metrics, so check the scraped path"}
		}
	}
	if c.port.IntVal == 0 {
		return obstacle{fix: unknownPort}
	}
	return obstacle{certain: true, fix: "add an Allow rule for its ServiceAccount"}
}

// reportObstacle reports at the first of the responsible policies, or else at the Namespace.
func (x *checker) reportObstacle(n *meshNamespace, c outsideCall, o obstacle, policies []podpolicy.Policy) {
	k, subject := object.Key{Kind: object.Namespace, Name: n.name}, "strict mode"
	if len(policies) > 0 {
		subject = "the default access"
		if policies[0].Name != "" {
			k, subject = n.policyKey(policies[0]), "the policy"
		}
		if policies[0].Audit {
			subject = "once enforced, " + subject
		}
	}
	severity, verb := code.Info, "may refuse"
	if o.certain {
		severity, verb = code.Warning, "refuses"
	}
	message := fmt.Sprintf("%s %s the calls of %s to the pods' port %s, which %s configures; %s", subject, verb, c.client, c.port.String(), c.cause, o.fix)
	x.reportAs(k, c.code, severity, "", "%s", message)
}
