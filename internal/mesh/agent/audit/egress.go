package audit

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/time/rate"
	"k8s.io/utils/lru"

	"aether.io/aether/internal/mesh/agent/watch"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/mesh/podtap"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/logkey"
)

// The bounds of an egress.
const (
	maxQueued, maxOpen = 8192, 2048 // connections
	maxResolved        = 1024       // addresses
	maxNames           = 8          // names per address
)

// egress is the state of the audit of a pod's EgressPolicies.
type egress struct {
	queue    []dial                       // oldest first
	open     map[sockdiag.Connection]dial // the outside connections that may be open
	resolved *lru.Cache                   // the pod's DNS answers: from netip.Addr to []string, newest last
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
	return &egress{open: map[sockdiag.Connection]dial{}, resolved: lru.New(maxResolved), signals: egressSignals{all: counter{}, denied: counter{}}}
}

// answers returns a read-only list.
func (e *egress) answers(ip netip.Addr) []string {
	cached, _ := e.resolved.Get(ip)
	list, _ := cached.([]string)
	return list
}

func (e *egress) resolve(name string, ip netip.Addr) {
	list := append(slices.DeleteFunc(slices.Clone(e.answers(ip)), func(n string) bool { return n == name }), name)
	e.resolved.Add(ip, list[max(0, len(list)-maxNames):])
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
		Resolved: func(name string, ip netip.Addr) {
			p.withEgress(func(e *egress) { e.resolve(name, ip) })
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
		e.queue = append(e.queue, dial{Dial: d, names: e.answers(d.Remote.Addr()), at: time.Now()})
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
