package direct

import (
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/mesh/agent/dnshistory"
	"aether.io/aether/internal/mesh/agent/egresslog"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/model/mesh"
)

// MaxCounts limits the destinations that are counted for a pod. Each expires 10 minutes after its last connection.
const MaxCounts = 200

// Destination is the name or else the address of an outside server, and its port.
type Destination struct {
	Host string
	Port uint16
}

// Count holds the connections to a Destination that have skipped Envoy.
type Count struct {
	Destination
	Connected, Refused uint64 // connections that the server has accepted or reset
	Open               uint64
	Sent, Received     uint64 // see [Tracker.Bytes]

	used time.Time
}

// traffic is safe for concurrent use.
type traffic struct {
	mu     sync.Mutex
	counts map[Destination]Count
}

func destinationOf(c mesh.Connection, d mesh.EgressDecision) Destination {
	to := Destination{Host: c.Address.String(), Port: uint16(c.Port)}
	if i := slices.IndexFunc(c.Resolved, func(name string) bool { return !d.By.IsName() || hasName(d.By, name) }); i >= 0 {
		to.Host = c.Resolved[i]
	}
	return to
}

// answered counts and logs a direct connection, and renews its address.
func (t *Tracker) answered(client, server netip.AddrPort, refused bool) {
	c := t.connection(server)
	n := Count{Destination: destinationOf(c, t.spec.Load().Enforced.Decide(c))}
	if refused {
		n.Refused = 1
	} else {
		n.Connected = 1
		t.Meter(sockdiag.Connection{Local: client, Remote: server}, n.Host)
	}
	t.traffic.add(n, time.Now())
	t.renew(c)
	t.access.Allowed(t.spec.Load().Log, egresslog.Entry{Client: client.Addr(), Server: server, Host: n.Host, Protocol: "tcp", Refused: refused})
}

// Counts returns the pod's direct connections, without Open. It does not wait for I/O.
func (t *Tracker) Counts() []Count { return t.traffic.list() }

// Traffic is like Counts, but also reads the open connections if this agent owns the node.
func (t *Tracker) Traffic() []Count {
	counts := t.Counts()
	term, leave := t.c.Enter()
	leave()
	if len(counts) == 0 || term == 0 {
		return counts
	}
	all, err := t.openFlows()
	t.warn(err)
	open := t.countOpen(all)
	for i := range counts {
		counts[i].Open = open[counts[i].Destination]
	}
	return counts
}

func (t *Tracker) countOpen(open flows) map[Destination]uint64 {
	policy, counts := t.spec.Load().Enforced, map[Destination]uint64{}
	for to, list := range open {
		c := t.connection(to)
		if d := policy.Decide(c); policy != nil && d.Direct {
			counts[destinationOf(c, d)] += uint64(len(list))
		}
	}
	return counts
}

func (t *traffic) list() []Count {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Collect(maps.Values(t.counts))
}

func (t *traffic) add(n Count, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.counts == nil {
		t.counts = map[Destination]Count{}
	}
	old, known := t.counts[n.Destination]
	if !known && len(t.counts) == MaxCounts {
		return
	}
	n.Connected += old.Connected
	n.Refused += old.Refused
	n.Sent += old.Sent
	n.Received += old.Received
	n.used = now
	t.counts[n.Destination] = n
}

func (t *traffic) expire(open map[Destination]uint64, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.counts, func(to Destination, n Count) bool { return open[to] == 0 && now.Sub(n.used) > dnshistory.Retention })
}
