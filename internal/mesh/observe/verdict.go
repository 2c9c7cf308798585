package observe

import (
	"cmp"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"aether.io/aether/internal/model/mesh"
)

// Effect is the result of enforcing the audited policies for some calls. It is empty if nothing changes.
type Effect string

// Values of Effect.
const (
	EffectWarning    Effect = "Warning" // the calls work, but are delayed or would fail after a change of address
	EffectUnknown    Effect = "Unknown"
	EffectRedirected Effect = "Redirected" // the calls may reach another server than the dialed one
	EffectDenied     Effect = "Denied"
)

// Compare orders effects from harmless to severe.
func (e Effect) Compare(o Effect) int {
	order := []Effect{EffectWarning, EffectUnknown, EffectRedirected, EffectDenied}
	return cmp.Compare(slices.Index(order, e), slices.Index(order, o))
}

// Verdict is an Effect with its cause.
type Verdict struct {
	Effect Effect
	Reason string // includes the fix, unless NeedsRule is set
	// NeedsRule means that a further rule is the fix.
	NeedsRule bool
}

// Check returns the most severe effect of enforcing a pod's audited policies on the calls.
func (f Finding) Check(p mesh.Policies) Verdict {
	verdicts := []Verdict{{}}
	switch {
	case len(f.Endpoints) > 0 && !p.EgressAudit.ExcludesService(f.Endpoints):
	case f.Dial.Port != 0:
		for _, c := range f.Connections() {
			verdicts = append(verdicts, f.checkConnection(p.EgressAudit, c))
		}
	case p.Audit == nil:
	case f.Plaintext.Port == 0:
		for _, c := range f.calls() {
			verdicts = append(verdicts, f.checkCall(p.Audit, c))
		}
	case !p.PlaintextAudit.Allows(f.Plaintext.Source, f.Plaintext.Port):
		return Verdict{EffectDenied, "the caller has no identity, and no entry of plaintextPorts admits it", true}
	}
	worst := slices.MaxFunc(verdicts, func(a, b Verdict) int { return a.Effect.Compare(b.Effect) })
	if f.Old && !f.Open && worst.Effect != EffectDenied { // its successor is checked in full
		return Verdict{}
	}
	return worst
}

// calls returns calls that the rules allow only if they allow all of the finding's.
func (f Finding) calls() (calls []mesh.Call) {
	const unnamedMethod, unclearPath, anyPath = "?", "/..", "/{id}//{id}"
	c := mesh.Call{Identity: f.Flow.Identity, Port: f.Flow.Port, Method: cmp.Or(f.Flow.Method, unnamedMethod)}
	switch f.Flow.Kind {
	case TCP:
		c.Method = ""
	case Tunnel:
		c.Method = http.MethodConnect
	case Unclear:
		c.Path = unclearPath
	default: // no literal segment of a rule matches the text {id}
		c.Path = strings.Replace(string(f.Path), "/*", anyPath, 1)
	}
	if f.More || len(f.Paths) == 0 {
		calls = append(calls, c)
	}
	for _, path := range f.Paths {
		c.Path = path
		calls = append(calls, c)
	}
	return calls
}

// checkCall relies on Envoy where the result depends on headers or tokens, which the agent does not store.
func (f Finding) checkCall(rules *mesh.Rules, c mesh.Call) Verdict {
	worst := &mesh.Rules{Grants: rules.Grants, Allow: assume(rules.Allow, false), Deny: assume(rules.Deny, true)}
	certainly, denying := worst.Decide(c)
	if certainly {
		return Verdict{}
	}
	best := &mesh.Rules{Grants: rules.Grants, Allow: assume(rules.Allow, true), Deny: assume(rules.Deny, false)}
	possibly, rule := best.Decide(c)
	conditions := "the conditions of " + cmp.Or(f.Rule, rule, denying) + " on headers, tokens or authorization"
	switch {
	case !possibly && rule != "":
		return Verdict{EffectDenied, "the Deny rule " + rule + " matches; narrow that rule to allow the call", false}
	case !possibly:
		return Verdict{EffectDenied, "no rule allows the call", true}
	case f.Confirmed:
		return Verdict{EffectDenied, conditions + " deny the request; check the caller, that rule, and the agent's log for an issuer or a service that fails", false}
	case f.Old:
		return Verdict{EffectUnknown, "the stream is older than " + conditions + "; restart the caller, so that it opens a new one", false}
	}
	return Verdict{EffectUnknown, "earlier rules denied the request, and it cannot be checked against " + conditions + "; repeat the call, and use --since", false}
}

// assume returns the rules as if all their conditions on headers and tokens held, or none.
func assume(rules []mesh.Rule, hold bool) (out []mesh.Rule) {
	for _, r := range rules {
		plain := r
		plain.Requests, plain.Check = nil, nil
		for _, m := range r.Requests {
			if hold || len(m.Headers) == 0 && !r.Check.IsCondition() {
				m.Headers = nil
				plain.Requests = append(plain.Requests, m)
			}
		}
		if plain.ReadsRequests() == r.ReadsRequests() {
			out = append(out, plain)
		}
	}
	return out
}

// Connection returns the input of [mesh.Egress.Decide] for a connection that began this way.
func (o Opening) Connection(to netip.AddrPort, resolved []string) mesh.Connection {
	c := mesh.Connection{Address: to.Addr(), Port: uint32(to.Port()), Resolved: resolved, Sent: o.Sent}
	switch o.Sent {
	case SentUnreadable:
		c.Sent = SentUnknown
	case SentProxy: // the name is not the server's
	default:
		c.Claimed = o.Name
	}
	return c
}

// Connections returns connections that a policy allows only if it allows all of the finding's Dial.
func (f Finding) Connections() (list []mesh.Connection) {
	addresses := f.Addresses
	if f.More {
		addresses = append(slices.Clip(addresses), netip.Addr{})
	}
	for _, ip := range addresses {
		list = append(list, f.Dial.Connection(netip.AddrPortFrom(ip, f.Dial.Port), f.Names))
	}
	return list
}

func (f Finding) checkConnection(e *mesh.Egress, c mesh.Connection) Verdict {
	const reconnect = "; restart the pod, so that it connects again"
	d := e.Decide(c)
	mayMatchName := !d.Direct && slices.ContainsFunc(e.Allow, func(o mesh.Outside) bool { return o.IsName() && (o.Port == 0 || o.Port == c.Port) })
	pinned := isPinned(e, c, d)
	switch {
	case len(f.Endpoints) > 0 && !d.Allowed:
		return Verdict{EffectDenied, "the Service has an endpoint outside the cluster that no CIDR allows", true}
	case f.Old && mayMatchName:
		return Verdict{EffectUnknown, "the connection is older than the audit, so its hostname was not seen" + reconnect, false}
	case f.Dial.Sent == SentUnreadable && mayMatchName:
		return Verdict{EffectUnknown, "the client's first data shows no complete SNI or Host", true}
	case !d.Allowed:
		return Verdict{EffectDenied, "no rule allows the connection", true}
	case d.OtherServer:
		return Verdict{EffectRedirected, "the cluster's DNS has not given this address for " + c.Claimed + ", and enforcement uses that DNS; check the pod's hostAliases and dnsConfig", true}
	case d.Polled && f.Unpolled:
		return Verdict{EffectDenied, "the addresses of the hostname change faster than the agent resolves it", true}
	case d.Delayed:
		return Verdict{EffectWarning, "each connection would wait 500 ms, because the server speaks first", true}
	case d.Polled:
		return Verdict{EffectWarning, "a new address of the hostname would be denied for some seconds", true}
	case pinned && len(c.Resolved) > 0:
		return Verdict{EffectWarning, "only the current address of the hostname is allowed, so a failover would be denied", true}
	case pinned && f.Old:
		return Verdict{EffectWarning, "only this address is allowed, and the connection is older than the audit, so it may have a hostname that can fail over" + reconnect, false}
	}
	return Verdict{}
}

// isPinned reports whether only a CIDR of one address allows a connection.
func isPinned(e *mesh.Egress, c mesh.Connection, d mesh.EgressDecision) bool {
	cidr, _ := d.By.Range()
	if !cidr.IsSingleIP() || c.Address.IsLinkLocalUnicast() {
		return false
	}
	others := mesh.Egress{Allow: slices.DeleteFunc(slices.Clone(e.Allow), func(o mesh.Outside) bool { return o == d.By })}
	return !others.Decide(c).Allowed
}
