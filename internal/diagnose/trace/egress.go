package trace

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/internal/routing/report"
)

// outsideCall is a connection to a hostname or an IP address outside the cluster.
type outsideCall struct {
	host    string // the name that the client sends, or else the host that it dials
	address string // the IP address that it dials, if known
	port    uint32
	named   bool // the connection carries the hostname, in TLS or HTTP
}

// allowedBy omits the hostnames for a connection that they cannot match.
func (c outsideCall) allowedBy(e *mesh.Egress) bool {
	if e != nil && !c.named {
		e = &mesh.Egress{Allow: slices.DeleteFunc(slices.Clone(e.Allow), func(d mesh.Outside) bool {
			_, isRange := d.Range()
			return strings.HasPrefix(d.Host, "*") || !isRange && slices.Contains(mesh.WebPorts(), uint16(c.port))
		})}
	}
	return e.Allows(c.host, c.port) || c.address != "" && e.Allows(c.address, c.port)
}

// traceEgress follows a call to an outside host. doubt says why the host may be inside the cluster.
func (a *attempt) traceEgress(host string, callers []pod, doubt string) {
	call := outsideCall{host: host, port: a.request.port, named: a.request.protocol != gatewayv1.TCPProtocolType}
	if net.ParseIP(host) != nil {
		call.address = host
	}
	if sent := cmp.Or(a.Request.Host, a.Request.ServerName); sent != "" && sent != host && net.ParseIP(sent) == nil {
		call.host = sent
		a.note("the client sends the name %s, so hostnames of EgressPolicies are compared with that name", sent)
	}
	backend := net.JoinHostPort(host, fmt.Sprint(call.port))
	a.Outcomes = []Outcome{{Percent: 100, Backend: backend, Message: "outside the cluster"}}
	for _, p := range callers {
		d, s := Decision{Backend: backend, Egress: true, Port: call.port}, a.policiesOf(object.EgressPolicy, p)
		if why := a.exclusion(p); why != "" {
			d.Ruling = outsideMesh("caller", why, s)
		} else {
			sum := podpolicy.SumEgress(s.list)
			if d.Ruling = a.egressRuling(s.enforced(), sum.Rules, call); sum.Audit != nil {
				d.withAudit(a.egressRuling(s, sum.Audit, call))
			}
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
		switch isAddress, onPort := net.ParseIP(call.host) != nil, len(ports) == 0 || slices.Contains(ports, call.port); {
		case r.compile().Allows(call.host, call.port):
			field, message = fieldProtocol, "a wildcard, and any hostname at port 80 or 443, matches only TLS and HTTP; use a tls, https or http URL if the client speaks one of them"
		case anyPort.compile().Allows(call.host, call.port):
			field, message = fieldPort, "it allows only port "+listPorts(ports)
		case onPort && isAddress && len(hostnames) > 0 && a.Request.Method == "":
			field = fieldAddress
			a.note("the trace does not use DNS: %s is allowed if it is an address of an allowed hostname; trace that hostname to check", call.host)
		case onPort && call.address == "" && len(cidrs) > 0:
			a.note("the trace does not use DNS: %s is allowed if its address is in an allowed CIDR; trace that address to check", call.host)
		case isAddress:
			field = fieldAddress
		}
		list = append(list, a.ruleCandidate(r.policy, r.path, NoMatch, field, message))
	}
	return list
}
