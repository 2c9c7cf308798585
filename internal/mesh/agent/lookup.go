package agent

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"aether.io/aether/internal/mesh/observe"
)

const lookupTimeout = 2 * time.Second

// lookUp serves [observe.LookupPath]. The machine that runs aetherctl often cannot resolve the cluster's private zones.
func lookUp(ctx context.Context, names []string) (observe.Lookups, error) {
	if len(names) > observe.MaxLookups {
		return observe.Lookups{}, fmt.Errorf("parameter %s: %d values exceed the limit of %d", observe.NameParameter, len(names), observe.MaxLookups)
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	answers := make([][]netip.Addr, len(names))
	var lookups sync.WaitGroup
	for i, name := range names {
		lookups.Go(func() {
			answers[i], _ = net.DefaultResolver.LookupNetIP(ctx, "ip", name+".") // the names are guesses, so many fail
		})
	}
	lookups.Wait()
	found := observe.Lookups{Addresses: map[string][]netip.Addr{}}
	for i, name := range names {
		for _, ip := range answers[i] {
			found.Addresses[name] = append(found.Addresses[name], ip.Unmap())
		}
	}
	return found, nil
}
