// Package hostnames keeps the recent addresses of the hostnames in EgressPolicies. Envoy and the kernel need them
// for the connections that carry no name, such as those to a database.
package hostnames

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	interval = 5 * time.Second
	timeout  = 3 * time.Second
	// retention is how long an address stays after its last answer. Servers rotate their answers, and clients cache them.
	retention    = 10 * time.Minute
	maxAddresses = 64 // per name
)

// Config configures a Resolver. All fields are required.
type Config struct {
	Lookup func(ctx context.Context, network, host string) ([]netip.Addr, error) // see [net.Resolver.LookupNetIP]
	Wake   func()                                                                // called when a result has changed; must not block
	Log    *slog.Logger
}

// Resolver resolves each wanted name on a goroutine of its own. It is safe for concurrent use.
type Resolver struct {
	c     Config
	tasks sync.WaitGroup

	mu    sync.Mutex // guards names, and the results in it
	names map[string]*entry
}

type entry struct {
	stop      context.CancelFunc
	addresses []netip.Addr // sorted; replaced, never changed
	ready     bool
}

// New returns a Resolver without names.
func New(c Config) *Resolver { return &Resolver{c: c, names: map[string]*entry{}} }

// Want replaces the names to resolve until ctx is done. A new name starts with the given addresses, which an earlier
// process has found.
func (r *Resolver) Want(ctx context.Context, names map[string][]netip.Addr) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for name, e := range r.names {
		if _, wanted := names[name]; !wanted {
			e.stop()
			delete(r.names, name)
		}
	}
	for name, known := range names {
		if r.names[name] == nil {
			ctx, stop := context.WithCancel(ctx)
			e := &entry{stop: stop, addresses: known, ready: len(known) > 0}
			r.names[name] = e
			r.tasks.Go(func() { r.watch(ctx, name, e, known) })
		}
	}
}

// Addresses returns the recent addresses of a wanted name, sorted and read-only. ready is false until the first
// lookup has ended.
func (r *Resolver) Addresses(name string) (addresses []netip.Addr, ready bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e := cmp.Or(r.names[name], &entry{})
	return e.addresses, e.ready
}

// Wait returns once the goroutines have ended with the contexts of Want.
func (r *Resolver) Wait() { r.tasks.Wait() }

func (r *Resolver) watch(ctx context.Context, name string, e *entry, known []netip.Addr) {
	seen, failing := history{}, false
	seen.add(known, time.Now())
	_ = run.Loop(ctx, nil, func(ctx context.Context) time.Time { // fails only when ctx is done
		limited, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		found, err := r.c.Lookup(limited, "ip", name+".") // the final dot disables search domains
		if ctx.Err() != nil {
			return time.Time{}
		}
		dnsErr, _ := errors.AsType[*net.DNSError](err)
		if err == nil || dnsErr != nil && dnsErr.IsNotFound { // no address expires while DNS is down
			seen.add(found, time.Now())
		}
		if err != nil && !failing {
			r.c.Log.Warn("cannot resolve a hostname of an EgressPolicy; retrying", logkey.Domain, name, logkey.Error, err)
		}
		failing = err != nil
		r.publish(e, slices.SortedFunc(maps.Keys(seen), netip.Addr.Compare))
		return time.Now().Add(backoff.Jitter(interval, 0.1))
	})
}

func (r *Resolver) publish(e *entry, addresses []netip.Addr) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !e.ready || !slices.Equal(e.addresses, addresses) {
		e.addresses, e.ready = addresses, true
		r.c.Wake()
	}
}

// history holds when each address was last in an answer.
type history map[netip.Addr]time.Time

// add records an answer, and forgets the oldest addresses.
func (h history) add(answer []netip.Addr, now time.Time) {
	for _, ip := range answer {
		h[ip.Unmap().WithZone("")] = now
	}
	newest := slices.SortedFunc(maps.Keys(h), func(a, b netip.Addr) int { return cmp.Or(h[b].Compare(h[a]), a.Compare(b)) })
	for i, ip := range newest {
		if i >= maxAddresses || now.Sub(h[ip]) > retention {
			delete(h, ip)
		}
	}
}
