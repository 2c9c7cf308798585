package rig

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/discovery/client"
	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

// simulated replaces Envoy in a simulated proxy. It accepts every update.
type simulated struct {
	name, token string                // the pod's name and the path of its token
	address     net.Addr              // source address of its connections
	seen        func(resource.Update) // called with each update

	mu    sync.Mutex // guards what follows
	held  resource.Received
	names map[resource.Name]*resource.Resource
	first time.Time // time of the first update since Fleet.Reset; zero if there was none
}

// Apply implements client.Applier.
func (s *simulated) Apply(_ context.Context, u resource.Update) (resource.Outcome, error) {
	s.mu.Lock()
	if u.Full {
		clear(s.names)
	}
	for _, r := range u.Changed {
		s.names[r.Name] = r
	}
	for _, n := range u.Removed {
		delete(s.names, n)
	}
	s.held = resource.Received{Version: u.Version, Mark: u.Mark}
	if s.first.IsZero() {
		s.first = time.Now()
	}
	s.mu.Unlock()
	s.seen(u)
	return resource.Outcome{}, nil
}

// Held implements client.Applier.
func (s *simulated) Held() resource.Received {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := s.held
	out.Resources = slices.SortedFunc(maps.Values(s.names), func(a, b *resource.Resource) int { return a.Compare(b.Name) })
	return out
}

// Observe implements client.Applier.
func (s *simulated) Observe() <-chan struct{} { return nil }

// Observed implements client.Applier.
func (s *simulated) Observed() resource.Observed {
	s.mu.Lock()
	defer s.mu.Unlock()
	return resource.Observed{Version: s.held.Version, EnvoyConnected: true, EnvoyVersion: "simulated", Configured: s.held.Version != ""}
}

// Fleet is a set of shared proxies without Envoy. Each has its own pod, token, SVID and loopback
// address, and runs the real discovery client.
type Fleet struct {
	r       *Rig
	proxies []*simulated
	stop    func() // stops the running clients
}

// NewFleet creates the pods and tokens of n proxies. Once started, proxy i calls seen from its own
// goroutine for each update.
func (r *Rig) NewFleet(ctx context.Context, n int, seen func(i int, u resource.Update)) (*Fleet, error) {
	if r.server == nil {
		return nil, errors.New("simulated proxies need local processes: omit -cluster")
	}
	dir := filepath.Join(r.c.Dir, "simulated")
	if err := os.Mkdir(dir, 0o700); err != nil {
		return nil, err
	}
	f := &Fleet{r: r, proxies: make([]*simulated, n), stop: func() {}}
	r.stop = append(r.stop, func() { f.stop() })
	return f, Each(ctx, n, func(ctx context.Context, i int) error {
		name := fmt.Sprintf("simulated-%d", i)
		token, err := r.createPod(ctx, name)
		if err != nil {
			return err
		}
		f.proxies[i] = &simulated{
			name: name, token: filepath.Join(dir, name), address: &net.TCPAddr{IP: net.IPv4(127, 1+byte(i>>16), byte(i>>8), byte(i))},
			seen: func(u resource.Update) { seen(i, u) }, names: map[resource.Name]*resource.Resource{},
		}
		return os.WriteFile(f.proxies[i].token, []byte(token), 0o600)
	})
}

// Start replaces all clients with new ones, which keep the received resources but have no SVID. They
// run until the rig is closed.
func (f *Fleet) Start(ctx context.Context) error {
	f.stop()
	var running sync.WaitGroup
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	f.stop = func() { cancel(); running.Wait() }
	for _, p := range f.proxies {
		id, err := f.identity(p, nil)
		if err != nil {
			return err
		}
		stream, err := client.New(client.Config{
			Endpoint: "https://127.0.0.1:" + f.r.stream, LocalAddr: p.address, Identity: id, Applier: p, Scope: scope.SharedPool(), NodeID: p.name,
		})
		if err != nil {
			return err
		}
		running.Go(func() { _ = id.Run(ctx) }) // both retry until ctx is done, and then return nil
		running.Go(func() { _ = stream.Run(ctx) })
	}
	return nil
}

// Reset makes Await ignore the updates received so far.
func (f *Fleet) Reset() {
	for _, p := range f.proxies {
		p.mu.Lock()
		p.first = time.Time{}
		p.mu.Unlock()
	}
}

// Await waits until every proxy has received an update, and returns the sorted times of their first
// ones. The controller starts each stream with an update, even if it is empty.
func (f *Fleet) Await(ctx context.Context) ([]time.Time, error) {
	var times []time.Time
	err := await(ctx, "simulated proxies", func(context.Context) bool {
		for _, p := range f.proxies[len(times):] {
			p.mu.Lock()
			first := p.first
			p.mu.Unlock()
			if first.IsZero() {
				return false
			}
			times = append(times, first)
		}
		return true
	})
	if err != nil {
		return nil, fmt.Errorf("%s has no stream: %w\n%s", f.proxies[len(times)].name, err, f.r.Logs())
	}
	slices.SortFunc(times, time.Time.Compare)
	return times, nil
}

// Bootstrap obtains and discards an SVID for proxy i, with a new key and a new connection.
func (f *Fleet) Bootstrap(ctx context.Context, i int) error {
	ctx, cancel := context.WithTimeout(ctx, waitTimeout)
	defer cancel()
	id, err := f.identity(f.proxies[i], func(*identity.SVID) { cancel() })
	if err != nil {
		return err
	}
	if err := id.Run(ctx); err != nil || id.Current() == nil {
		return fmt.Errorf("bootstrap %s: %w", f.proxies[i].name, errors.Join(err, id.Failure(), ctx.Err()))
	}
	return nil
}

func (f *Fleet) identity(p *simulated, onSVID func(*identity.SVID)) (*identity.Source, error) {
	domain, err := svid.ParseTrustDomain("cluster.local")
	if err != nil {
		return nil, err
	}
	server, err := svid.ControllerID(domain, release)
	if err != nil {
		return nil, err
	}
	return identity.New(identity.Config{
		Endpoint: "https://127.0.0.1:" + f.r.boot, LocalAddr: p.address, TokenPath: p.token, BundlePath: f.r.bundlePath(),
		TrustDomain: domain, ServerID: server, OnSVID: onSVID,
	})
}

// Simulate starts a Fleet of n proxies and waits until all have received an update.
func (r *Rig) Simulate(ctx context.Context, n int, seen func(i int, u resource.Update)) error {
	f, err := r.NewFleet(ctx, n, seen)
	if err != nil {
		return err
	}
	if err := f.Start(ctx); err != nil {
		return err
	}
	_, err = f.Await(ctx)
	return err
}
