package trace

import (
	"fmt"
	"net"
	"slices"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/internal/routing/report"
)

// traceEgress follows a call to an outside host. doubt says why the host may be inside the cluster.
func (a *attempt) traceEgress(host string, callers []pod, doubt string) {
	backend := net.JoinHostPort(host, fmt.Sprint(a.request.port))
	a.Outcomes = []Outcome{{Percent: 100, Backend: backend, Message: "outside the cluster"}}
	for _, p := range callers {
		call := a.outsideCall(host, p)
		d, s := Decision{Backend: backend, Egress: true, Port: call.Port}, a.policiesOf(object.EgressPolicy, p)
		if why := a.exclusion(p); why != "" {
			d.Ruling = outsideMesh("caller", why, s)
		} else {
			sum := podpolicy.SumEgress(s.list)
			d.Ruling = a.egressRuling(s.enforced(), sum.Rules, call)
			if sum.Audit != nil {
				d.withAudit(a.egressRuling(s.where(func(p podpolicy.Policy) bool { return p.Audit }), sum.Audit, call))
			}
			if d.Verdict == Audited && d.Audit.Verdict == Unknown {
				d.Verdict = Unknown
			}
			a.noteEgress(call, sum.Rules)
			a.noteEgress(call, sum.Audit)
			d.Candidates = append(a.invalidCandidates(s, d), a.egressCandidates(s, d, call)...)
			d.doubt(s.doubt)
		}
		d.doubt(doubt)
		a.addDecision(d, p)
	}
}

// egressRule is one rule of a valid EgressPolicy.
type egressRule struct {
	policy object.Key
	path   string
	spec   configv1.EgressRule
}

// compile returns the destinations of the rule alone.
func (r egressRule) compile() *mesh.Egress {
	alone := &configv1.EgressPolicy{Spec: configv1.EgressPolicySpec{Allow: []configv1.EgressRule{r.spec}}}
	return &mesh.Egress{Allow: podpolicy.Compile(alone, "", "").Outside}
}

func (t *tracer) egressRules(s podPolicies) (list []egressRule) {
	for _, p := range s.list {
		if o, is := t.in.Objects[s.key(p)].(*configv1.EgressPolicy); is && p.Problem == "" {
			for i, spec := range o.Spec.Allow {
				list = append(list, egressRule{s.key(p), fmt.Sprintf("spec.allow[%d]", i), spec})
			}
		}
	}
	return list
}

// egressRuling explains how sum, the sum of the policies, decides a call.
func (t *tracer) egressRuling(s podPolicies, sum *mesh.Egress, call outsideCall) Ruling {
	if sum == nil {
		return Ruling{Verdict: Allowed, Reason: NoPolicy, Message: "no enforced EgressPolicy selects the caller"}
	}
	for _, r := range t.egressRules(s) {
		if !call.allowedBy(r.compile()) {
			continue
		}
		ruling := t.ruleRuling(Allowed, r.policy, r.path, "allows the call")
		if !call.allowedBy(sum) {
			return overLimit(ruling)
		}
		return ruling
	}
	if why := call.dependsOnDNS(sum); why != "" {
		return Ruling{Verdict: Unknown, Message: why}
	}
	return t.unmatched(s)
}

// egressCandidates explains the rules that do not match a call that is not simply allowed.
func (a *attempt) egressCandidates(s podPolicies, d Decision, call outsideCall) (list []Candidate) {
	for _, r := range a.egressRules(s) {
		if d.Verdict == Allowed || call.allowedBy(r.compile()) {
			continue
		}
		hostnames, cidrs, ports := mesh.Strings[string](r.spec.Hostnames), mesh.Strings[string](r.spec.CIDRs), make([]uint32, len(r.spec.Ports))
		for i, port := range r.spec.Ports {
			ports[i] = uint32(port)
		}
		anyPort := r
		anyPort.spec.Ports = nil
		field, message := fieldHostname, "it allows only "+report.Abbreviate(slices.Concat(hostnames, cidrs))
		switch listed := r.compile().Allows(call.host, call.Port); {
		case listed && call.Claimed != call.host && call.Sent != mesh.SentOther:
			message = "the client sends another name; match: Address would allow the call"
		case listed && mesh.IsAddressPort(call.Port):
			field, message = fieldProtocol, "at this port, a wildcard needs match: Address"
		case listed:
			field, message = fieldProtocol, "without match: Address, a wildcard, and any hostname at port 80 or 443, matches only TLS and HTTP; use a tls, https or http URL if the client speaks one of them"
		case anyPort.compile().Allows(call.host, call.Port):
			field, message = fieldPort, "it allows only port "+listPorts(ports)
		case call.Address.IsValid() && call.Claimed == "":
			field = fieldAddress
		}
		list = append(list, a.ruleCandidate(r.policy, r.path, NoMatch, field, message))
	}
	return list
}
