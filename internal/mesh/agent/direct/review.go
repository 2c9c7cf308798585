package direct

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/mesh/agent/dnshistory"
	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/mesh/podtap"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/model/mesh"
)

const (
	// interval is the time between renewals of the addresses of open connections.
	interval = 30 * time.Second
	// settleTime precedes the second review of a policy, which finds the connections that were starting during the first.
	settleTime    = 2 * time.Second
	lookupTimeout = 3 * time.Second
)

// reviewer is the state of the loop of [Tracker.Run].
type reviewer struct {
	*Tracker
	reviews int // how often the applied policy has been reviewed
}

func (r *reviewer) step(ctx context.Context) (again time.Time) {
	err := r.maintain(ctx)
	r.warn(err)
	if !errors.Is(err, errNotOwner) && (err != nil || r.reviews == 1) {
		return time.Now().Add(settleTime)
	}
	return time.Now().Add(interval)
}

func (r *reviewer) maintain(ctx context.Context) error {
	var policy *mesh.Egress
	err := r.write(func() error {
		policy = r.active
		return nil
	})
	if err != nil {
		return err
	}
	open, err := r.openFlows()
	if err != nil {
		return err
	}
	if policy != r.applied.Load() {
		r.reviews = 0
	}
	if policy != nil && r.reviews < 2 {
		if err := r.review(ctx, policy, open); err != nil {
			return err
		}
		r.reviews++
	}
	r.renewOpen(open)
	expired := false
	if policy != nil { // otherwise the use of an address is not reported
		expired = r.history.Expire(time.Now())
	}
	if err := r.write(r.sync); err != nil {
		return err
	}
	previous := r.applied.Swap(policy)
	if expired || previous != policy {
		r.c.Wake()
	}
	return nil
}

// flows holds the application's outbound connections by their destination.
type flows map[netip.AddrPort][]capture.Flow

func (t *Tracker) openFlows() (flows, error) {
	connections, err := sockdiag.Application(t.c.Pod)
	open := flows{}
	for _, c := range connections {
		if !c.Inbound {
			open[c.Remote] = append(open[c.Remote], capture.Flow{To: c.Remote, SourcePort: c.Local.Port()})
		}
	}
	return open, err
}

func (t *Tracker) renewOpen(open flows) {
	var addresses []netip.Addr
	for to := range open {
		t.renew(t.connection(to))
		addresses = append(addresses, to.Addr())
	}
	t.history.SetOpen(addresses, time.Now())
	t.traffic.expire(t.countOpen(open), time.Now())
}

// renew also adds the names that only the agent has resolved, so that an address in use outlasts them.
func (t *Tracker) renew(c mesh.Connection) {
	t.history.Add(c.Resolved, c.Address, time.Now())
	t.history.Trim(t.spec.Load().Listed)
}

// review ends the open connections that a policy denies.
func (t *Tracker) review(ctx context.Context, policy *mesh.Egress, open flows) error {
	inside := sync.OnceValue(func() func(netip.AddrPort) bool { return t.c.Inside(policy) })
	var doubtful []netip.AddrPort
	for to := range open {
		c := t.connection(to)
		switch d := policy.Decide(c); {
		case inside()(to):
		case d.Direct:
			t.traffic.add(Count{Destination: destinationOf(c, d)}, time.Now())
		case !d.Allowed:
			doubtful = append(doubtful, to)
		}
	}
	t.lookUpAll(ctx, policy, doubtful)
	if ctx.Err() != nil { // the lookups are incomplete
		return errNotOwner
	}
	var denied []capture.Flow
	for _, to := range doubtful {
		if !policy.Decide(t.connection(to)).Allowed {
			denied = append(denied, open[to]...)
		}
	}
	return t.write(func() error {
		if t.spec.Load().Enforced != policy { // another review follows
			return nil
		}
		return t.table.End(denied)
	})
}

// lookUpAll resolves the hostnames that could allow connections whose DNS answers are older than the Tracker.
func (t *Tracker) lookUpAll(ctx context.Context, policy *mesh.Egress, destinations []netip.AddrPort) {
	names := map[string]bool{}
	for _, d := range policy.Allow {
		if d.IsExactName() && slices.ContainsFunc(destinations, func(to netip.AddrPort) bool { return d.Matches(d.Host, uint32(to.Port())) }) {
			names[d.Host] = true
		}
	}
	var lookups sync.WaitGroup
	for name := range names {
		lookups.Go(func() { t.lookUp(ctx, name) })
	}
	lookups.Wait()
}

// lookUp adds the current addresses of a name to the history. They do not replace the pod's own answer.
func (t *Tracker) lookUp(ctx context.Context, name string) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	found, _ := t.c.Lookup(ctx, "ip", name+".") // a failure allows nothing; the final dot disables search domains
	a := podtap.Answer{Names: []string{name}}
	for _, ip := range found[:min(len(found), dnshistory.MaxPerName)] {
		ip = ip.Unmap().WithZone("")
		t.history.Add(a.Names, ip, time.Now())
		a.Addresses = append(a.Addresses, ip)
	}
	t.allow(a)
}
