package audit

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/time/rate"

	"aether.io/aether/internal/mesh/agent/dnshistory"
	"aether.io/aether/internal/mesh/agent/watch"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/mesh/podtap"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/logkey"
)

// The bounds of the connections of an egress.
const maxQueued, maxOpen = 8192, 2048

// egress is the state of the audit of a pod's EgressPolicies.
type egress struct {
	queue    []dial                       // oldest first
	open     map[sockdiag.Connection]dial // the outside connections that may be open
	history  dnshistory.History           // the pod's DNS answers
	policies []*mesh.Egress               // enforced and audited; a full history keeps their hostnames first
	lookups  map[string][]netip.Addr      // the agent's answers for the audited hostnames
	signals  egressSignals
}

type dial struct {
	podtap.Dial
	names     []string // the pod's names for the address at the time
	at        time.Time
	endpoints []netip.AddrPort // see observe.Finding
}

func newEgress() *egress {
	return &egress{open: map[sockdiag.Connection]dial{}, signals: egressSignals{all: counter{}, denied: counter{}}}
}

// answers returns the pod's names for an address, the newest last. Each dial keeps its list, so this applies the
// history's limit without waiting for a trim.
func (e *egress) answers(ip netip.Addr) []string {
	all := e.history.Names(ip)
	if len(all) <= dnshistory.MaxPerAddress {
		return all
	}
	var listed, unlisted []string
	for _, name := range all {
		if dnshistory.IsListed(name, e.policies...) {
			listed = append(listed, name)
		} else {
			unlisted = append(unlisted, name)
		}
	}
	all = slices.Concat(unlisted, listed)
	return slices.Clone(all[len(all)-dnshistory.MaxPerAddress:])
}

func (e *egress) resolve(a podtap.Answer) {
	e.history.Answer(a.Names, a.Addresses, time.Now())
	e.history.Trim(e.policies...)
}

// expire forgets the addresses that enforcement would no longer allow.
func (e *egress) expire(open []sockdiag.Connection, now time.Time) {
	var addresses []netip.Addr
	for _, c := range open {
		if !c.Inbound {
			addresses = append(addresses, c.Remote.Addr())
		}
	}
	e.history.SetOpen(addresses, now)
	e.history.Expire(now)
}

// names puts the agent's names for an address before the pod's own. Without any, it takes the pod's later answers,
// because the pod may have cached the address before the audit.
func (e *egress) names(ip netip.Addr, own []string) (list []string) {
	if len(own) == 0 {
		own = e.answers(ip)
	}
	for name, addresses := range e.lookups {
		if slices.Contains(addresses, ip) && !slices.Contains(own, name) {
			list = append(list, name)
		}
	}
	slices.Sort(list)
	return append(list, own...)
}

// withEgress calls f with mu, unless no EgressPolicy is audited.
func (p *auditedPod) withEgress(f func(*egress)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.egress != nil {
		f(p.egress)
	}
}

func (a *Auditor) outboundConfig(t watch.Target) podtap.Config {
	p, lost := a.pods[t.Sandbox.Pod.UID], rate.Sometimes{Interval: logPeriod}
	return podtap.Config{
		Outbound: p.enqueue,
		Resolved: func(answer podtap.Answer) {
			p.withEgress(func(e *egress) { e.resolve(answer) })
		},
		Lost: func(err error) {
			p.addGap("outside destinations may be missing: "+err.Error(), time.Now())
			lost.Do(func() { p.log.Warn("audit: cannot report all outside destinations of the pod", logkey.Error, err) })
		},
	}
}

func (p *auditedPod) enqueue(d podtap.Dial) {
	p.withEgress(func(e *egress) {
		if len(e.queue) == maxQueued {
			p.gap("overflow: the pod opens connections faster than the agent checks them", time.Now())
			return
		}
		names, now := e.answers(d.Remote.Addr()), time.Now()
		e.history.Add(names, d.Remote.Addr(), now)
		e.queue = append(e.queue, dial{Dial: d, names: names, at: now})
	})
}

// lookUp resolves the audited hostnames, as enforcement will.
func (a *Auditor) lookUp(ctx context.Context, audited []watch.Target) {
	wanted := map[string][]netip.Addr{}
	for _, t := range slice.Filter(audited, a.outbound.IsOpen) {
		found := map[string][]netip.Addr{}
		for _, d := range t.Policies.EgressAudit.Allow {
			if d.IsExactName() {
				wanted[d.Host] = nil
				found[d.Host], _ = a.lookups.Addresses(d.Host)
			}
		}
		a.pods[t.Sandbox.Pod.UID].withEgress(func(e *egress) { e.lookups = found })
	}
	a.lookups.Want(ctx, wanted)
}

// checkDials checks the connections up to a time. The others wait, because a pod can call a new endpoint before the
// agent learns of it.
func (a *Auditor) checkDials(until time.Time) {
	for _, p := range a.pods {
		var due []dial
		p.withEgress(func(e *egress) {
			n, _ := slices.BinarySearchFunc(e.queue, until, func(d dial, t time.Time) int { return d.at.Compare(t) })
			due, e.queue = e.queue[:n], e.queue[n:]
		})
		for _, d := range due {
			a.cluster.refresh(d.Remote, d.at)
			d.endpoints = a.cluster.boundary.Services[d.Remote]
			p.withEgress(func(e *egress) { p.addDial(e, d, &a.cluster) })
		}
	}
}

// addDial ignores a connection that the enforced policies deny. The caller holds mu.
func (p *auditedPod) addDial(e *egress, d dial, c *cluster) {
	if c.isInside(p.target.Policies.EgressAudit, d.Remote) {
		return
	}
	calls, enforced := e.findingOf(d), p.target.Policies.Egress
	decision := enforced.Decide(calls.Connections()[0])
	failed := !decision.Allowed || decision.Unverified && d.Sent == observe.SentUnknown // Envoy may have closed it
	if failed && !d.Old && !c.isInside(enforced, d.Remote) {
		return
	}
	switch {
	case d.Later:
	case len(e.open) < maxOpen:
		e.open[d.Connection] = d
	case d.Old:
		p.gap("overflow: too many outside connections are older than the audit; restart the pod", d.at)
	}
	polled := e.lookups[calls.Dial.Host]
	calls.Unpolled = !d.Old && len(polled) > 0 && !slices.Contains(polled, d.Remote.Addr())
	effect := calls.Check(*p.target.Policies).Effect
	if effect != "" {
		calls.Count = 1
		p.add(calls, d.at)
	}
	p.signal(d, calls.Dial, effect == observe.EffectDenied)
}

func (e *egress) findingOf(d dial) observe.Finding {
	ip := d.Remote.Addr()
	host, names := ip.String(), e.names(ip, d.names)
	switch {
	case slices.Contains(names, d.Name):
		host = d.Name
	case len(names) > 0:
		host = names[len(names)-1]
	}
	opening := d.Opening
	if opening.Sent == observe.SentProxy { // one rule allows all targets
		opening.Name = ""
	}
	return observe.Finding{
		Subject: observe.Subject{Dial: observe.Dial{Host: host, Port: d.Remote.Port(), Opening: opening}, Old: d.Old},
		Open:    true, Addresses: []netip.Addr{ip}, Names: names, Endpoints: d.endpoints,
	}
}
