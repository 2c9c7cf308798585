package trace

import (
	"cmp"
	"fmt"
	"net/netip"

	"aether.io/aether/internal/diagnose/analyze/meshcheck"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/internal/routing/report"
)

// decidePlaintext decides a call that has no identity, for the reason why.
func (a *attempt) decidePlaintext(d *Decision, why string, s podPolicies, sum podpolicy.Access, byDefault namespaceDefault) {
	strict := func(cause string, resolved []podpolicy.Policy) Ruling {
		refusal := Ruling{Verdict: Denied, Reason: Plaintext, Message: fmt.Sprintf("%s, and the destination refuses plaintext because of %s", why, cause)}
		return a.plaintextRuling(podPolicies{kind: s.kind, namespace: s.namespace, list: resolved}, uint16(d.Port), refusal)
	}
	cause := func(s podPolicies) string {
		return cmp.Or(report.Abbreviate(s.names()), "its default ("+byDefault.source+")")
	}
	switch labels, _ := a.namespaceLabels(s.namespace); {
	case mesh.IsStrict(labels):
		d.Ruling = strict(fmt.Sprintf("the label %s of Namespace/%s", mesh.MTLSLabel, s.namespace), sum.Enforced)
	case sum.Rules != nil:
		d.Ruling = strict(cause(s.enforced()), sum.Enforced)
	default:
		d.Ruling = Ruling{Verdict: Allowed, Reason: Plaintext, Message: why + ", and the destination accepts plaintext"}
	}
	if sum.Audit != nil {
		d.withAudit(strict(cause(s), sum.Audited))
	}
}

// plaintextRuling returns the refusal, unless the plaintextPorts of the resolved policies may allow the call.
func (a *attempt) plaintextRuling(s podPolicies, port uint16, refusal Ruling) Ruling {
	var unknown Ruling
	for _, p := range s.list {
		if p.PlaintextForbidden {
			refusal.Message += "; the Helm value mesh.allowPlaintextPorts forbids the plaintextPorts of " + s.key(p).String()
		}
		for _, e := range p.Plaintext {
			ruling := func(v Verdict, message string) Ruling {
				return a.ruleRuling(v, s.key(p), meshcheck.RulePath(e.Rule), message)
			}
			switch verdict := a.addressVerdict(e); {
			case e.Port() != port:
			case e.Closed != "":
				refusal.Message += "; " + ruling(Denied, "opens nothing: "+e.Closed).Message
			case verdict == Allowed:
				return ruling(Allowed, "allows the call without an identity")
			case verdict == Denied:
				refusal.Message += "; " + ruling(Denied, "does not list the caller's address").Message
			default:
				unknown = ruling(Unknown, "allows the call only from its cidrs, and the address that the caller uses is unknown")
			}
		}
	}
	return cmp.Or(unknown, refusal)
}

// addressVerdict compares the addresses of the calling pods with the CIDRs of an entry.
func (a *attempt) addressVerdict(e podpolicy.PlaintextPort) Verdict {
	if !e.HasCIDRs() {
		return Allowed
	}
	var inside, outside bool
	for _, p := range a.callerPods {
		for _, ip := range p.Pod.Status.PodIPs {
			address, _ := netip.ParseAddr(ip.IP) // no CIDR contains an invalid address
			allowed := e.Grants.Allows(address, e.Port())
			inside, outside = inside || allowed, outside || !allowed
		}
	}
	switch {
	case inside == outside:
		return Unknown
	case inside:
		return Allowed
	}
	return Denied
}
