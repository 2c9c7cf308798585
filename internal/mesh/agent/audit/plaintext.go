package audit

import (
	"net/netip"
	"time"

	"golang.org/x/time/rate"

	"aether.io/aether/internal/mesh/agent/watch"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/mesh/podtap"
	"aether.io/aether/internal/process/logkey"
)

// In each logPeriod, a pod logs each pair of caller and port once, and at most maxLogged pairs.
const (
	logPeriod = time.Minute
	maxLogged = 20
)

// maxCallers is the number of a pod's plaintext findings after which further callers share one for each port. The
// clients of a load balancer would otherwise overflow the record.
const maxCallers = maxFindings / 2

func (a *Auditor) inboundConfig(t watch.Target) podtap.Config {
	p := a.pods[t.Sandbox.Pod.UID]
	total := a.metrics.plaintext.WithLabelValues(p.pod.Namespace, p.pod.Name)
	logged, newPeriod, lost := map[observe.Plaintext]bool{}, rate.Sometimes{Interval: logPeriod}, rate.Sometimes{Interval: logPeriod}
	return podtap.Config{
		Inbound: func(source netip.Addr, port uint16) {
			caller := observe.Plaintext{Source: source, Port: port}
			p.mu.Lock()
			refused := p.addPlaintext(caller, 1, time.Now())
			p.mu.Unlock()
			if !refused {
				return
			}
			total.Inc()
			newPeriod.Do(func() { clear(logged) })
			if !logged[caller] && len(logged) < maxLogged {
				logged[caller] = true
				p.log.Warn("audit: enforcing the pod's policies would refuse a plaintext caller; add the caller to the mesh", "client_address", source.String(), "destination_port", port)
			}
		},
		Lost: func(err error) {
			p.addGap("plaintext callers may be missing: "+err.Error(), time.Now())
			lost.Do(func() { p.log.Warn("audit: cannot report all plaintext callers of the pod", logkey.Error, err) })
		},
	}
}

// addPlaintext is like addConnection, and reports whether enforcement would refuse the caller.
func (p *auditedPod) addPlaintext(caller observe.Plaintext, count uint64, now time.Time) bool {
	calls := observe.Finding{Subject: observe.Subject{Plaintext: caller}, Count: count}
	if calls.Check(*p.target.Policies).Effect == "" {
		return false
	}
	if p.findings[calls.Subject] == nil && p.entries[plaintext] >= maxCallers {
		calls.Plaintext.Source = netip.Addr{}
	}
	f := p.add(calls, now)
	if count == 0 {
		f.openUntil = now
	}
	return true
}
