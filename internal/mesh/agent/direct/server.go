package direct

import (
	"context"
	"fmt"
	"net/netip"

	"golang.org/x/time/rate"

	"aether.io/aether/internal/model/mesh"
)

// Limits of the lookups for connections that Envoy may send to another server.
const checksPerSecond, checkBurst = 0.2, 10

// claimed takes a connection that has named its server to Envoy.
func (t *Tracker) claimed(c mesh.Connection) {
	if !t.reachesOtherServer(c) {
		return
	}
	select {
	case t.suspects <- c:
	default: // a later connection is checked
	}
}

func (t *Tracker) reachesOtherServer(c mesh.Connection) bool {
	c.Resolved = t.connection(netip.AddrPortFrom(c.Address, uint16(c.Port))).Resolved
	return t.spec.Load().Enforced.Decide(c).OtherServer
}

// checkServers warns about connections whose address does not belong to their name, until ctx is done.
func (t *Tracker) checkServers(ctx context.Context) {
	limit := rate.NewLimiter(checksPerSecond, checkBurst)
	for {
		if err := limit.Wait(ctx); err != nil {
			return
		}
		select {
		case <-ctx.Done():
			return
		case c := <-t.suspects:
			t.lookUp(ctx, c.Claimed) // the pod's answer may be older than the history
			if ctx.Err() == nil && t.reachesOtherServer(c) {
				t.c.Warn(mesh.ReasonEgressRedirected, fmt.Sprintf("the pod dialed port %d of %s for %s, but the cluster's DNS does not return that address, "+
					"so its EgressPolicy sends the call to the address in DNS; list the dialed address in cidrs to reach it, or set match: Address to deny the call", c.Port, c.Address, c.Claimed))
			}
		}
	}
}
