package audit

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"time"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/model/mesh"
)

// envoyTimeout limits the questions to Envoy in a scan.
const envoyTimeout = 4 * time.Second

// scan checks the open connections, which may be older than the policies. The caller holds io.
func (a *Auditor) scan(ctx context.Context, now time.Time) {
	var called []*auditedPod
	for _, p := range a.pods {
		if p.target.Policies.Audit != nil && (p.deleted.IsZero() || p.deleted.After(a.scanned)) {
			called = append(called, p)
		}
	}
	a.scanEnvoy(ctx, called, now)
	a.scanned = now
	for _, p := range a.live() {
		if !a.inbound.IsOpen(p.target) && !a.outbound.IsOpen(p.target) {
			continue
		}
		open, err := sockdiag.Application(p.target.Sandbox.NetNS)
		if err != nil && !errors.Is(err, netns.ErrGone) {
			p.addGap("open connections may be missing: "+err.Error(), now)
			continue
		}
		if p.target.Plaintext {
			a.addOpenPlaintext(p, open, now)
		}
		p.withEgress(func(e *egress) {
			e.expire(open, now)
			p.addOpenDials(e, open, now)
			p.reviewDials(e, &a.cluster)
		})
	}
}

// scanEnvoy adds the inbound TCP connections, and checks for lost calls. A failure leaves no lasting gap, because the
// next scan finds both.
func (a *Auditor) scanEnvoy(ctx context.Context, pods []*auditedPod, now time.Time) {
	const unreadable = "Envoy does not answer, so open connections and lost calls are unknown"
	if len(pods) == 0 {
		a.losses = nil
		return
	}
	ctx, cancel := context.WithTimeout(ctx, envoyTimeout)
	defer cancel()
	open, openErr := a.c.OpenStreams(ctx)
	losses, err := a.c.Losses(ctx)
	lost := err == nil && a.losses != nil && losses != *a.losses
	if err == nil {
		a.losses = &losses
	}
	for _, p := range pods {
		p.mu.Lock()
		delete(p.gaps, unreadable)
		if err != nil || openErr != nil {
			p.gap(unreadable, now)
		}
		if lost {
			p.gap("overflow: Envoy has dropped calls or restarted", now)
		}
		for _, s := range open {
			if s.Namespace == p.pod.Namespace && s.Pod == p.pod.Name && p.deleted.IsZero() {
				p.addConnection(mesh.Call{Identity: s.Caller, Port: s.Port}, 0, now)
			}
		}
		p.streams.expire(now)
		p.mu.Unlock()
	}
}

func (a *Auditor) addOpenPlaintext(p *auditedPod, open []sockdiag.Connection, now time.Time) {
	probes, err := a.c.ProbesOf(p.target)
	if err != nil && !errors.Is(err, netns.ErrGone) {
		p.addGap("open connections may be missing: "+err.Error(), now)
		return
	}
	added := map[observe.Plaintext]bool{}
	for _, c := range open {
		caller := observe.Plaintext{Source: c.Remote.Addr(), Port: c.Local.Port()}
		if !c.Inbound || added[caller] || probes.IsOpen(c) {
			continue
		}
		added[caller] = true
		p.mu.Lock()
		p.addPlaintext(caller, 0, now)
		p.mu.Unlock()
	}
}

func (p *auditedPod) addOpenDials(e *egress, open []sockdiag.Connection, now time.Time) {
	isOpen := map[sockdiag.Connection]bool{}
	for _, c := range open {
		isOpen[c] = true
	}
	maps.DeleteFunc(e.open, func(c sockdiag.Connection, _ dial) bool { return !isOpen[c] })
	for _, d := range e.open {
		if calls := e.findingOf(d); calls.Check(*p.target.Policies).Effect != "" {
			f := p.add(calls, now)
			f.openUntil = now
		}
	}
}

// reviewDials applies later knowledge of the addresses to the findings.
func (p *auditedPod) reviewDials(e *egress, c *cluster) {
	for s, f := range p.findings {
		switch {
		case len(f.Addresses) != 1:
		case c.isInside(p.target.Policies.EgressAudit, netip.AddrPortFrom(f.Addresses[0], s.Dial.Port)):
			p.remove(s)
		default:
			f.Names = e.names(f.Addresses[0], f.Names)
		}
	}
}
