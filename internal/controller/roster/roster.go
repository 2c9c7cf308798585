// Package roster lets controller replicas exchange the state of their own clients, their CA certificates
// and their quarantine entries. Each replica calls the Roster RPC of every other one, at its pod address,
// and passes the updates to its snapshot cache and pipeline. Replicas never forward each other's reports.
package roster

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/controller/ha"
	"aether.io/aether/internal/controller/quarantine"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/run"
)

// DefaultInterval is the default for Config.Interval.
const DefaultInterval = 20 * time.Millisecond

// Clients is the snapshot cache.
type Clients interface {
	// Reports subscribes to this replica's own clients. The first report is a full one.
	Reports() (next func() fleet.Report, changed <-chan struct{}, stop func())
	Merge(replica string, r fleet.Report)
}

// Quarantine is the pipeline.
type Quarantine interface {
	// Findings returns this replica's findings, and a channel that is closed when they change.
	Findings() (f quarantine.Findings, changed <-chan struct{})
	// Adopt replaces the findings of another replica.
	Adopt(replica string, f quarantine.Findings)
}

// Authority is the discovery CA.
type Authority interface {
	Roots() svid.Bundle
	Trust() fleet.Trust
	// Changed returns a channel that is closed when Roots or Trust changes.
	Changed() <-chan struct{}
}

// Config configures a Roster. Interval, Log and Registerer are optional.
type Config struct {
	Name string  // pod name of this replica
	ID   svid.ID // SPIFFE ID that all replicas share
	// Certificate returns this replica's current certificate for ID.
	Certificate func() (*tls.Certificate, error)
	CA          Authority
	Clients     Clients
	Quarantine  Quarantine
	OnChange    func()        // called when the result of Replicas has changed; must not block
	Interval    time.Duration // minimum time between two updates to one replica
	Log         *slog.Logger
	Registerer  prometheus.Registerer
}

// Roster tracks the other replicas. It is safe for concurrent use.
type Roster struct {
	c    Config
	wake run.Signal // SetPeers sends, Run receives

	mu    sync.Mutex // guards peers and their fields
	peers map[ha.Endpoint]*peer
}

// peer is the state of another replica.
type peer struct {
	ha.Peer
	connected bool
	trust     fleet.Trust
	err       string // why the last attempt failed
	warned    bool   // the current outage has been logged
}

// New validates c and registers the roster's metric.
func New(c Config) (*Roster, error) {
	if c.Name == "" || c.ID.IsZero() || c.Certificate == nil || c.CA == nil || c.Clients == nil || c.Quarantine == nil || c.OnChange == nil {
		return nil, errors.New("the roster needs a pod name, a SPIFFE ID, a certificate, a CA, a snapshot cache, a pipeline and OnChange")
	}
	c.Interval = cmp.Or(c.Interval, DefaultInterval)
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	r := &Roster{c: c, wake: run.NewSignal()}
	if c.Registerer == nil {
		return r, nil
	}
	for state, connected := range map[string]bool{"connected": true, "unreachable": false} {
		gauge := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "coxswain_discovery_replicas", ConstLabels: prometheus.Labels{"state": state},
			Help: "Controller replicas, including this one, by whether this replica receives their reports.",
		}, func() float64 {
			return float64(len(slices.DeleteFunc(r.Replicas(), func(p fleet.Replica) bool { return p.Connected != connected })))
		})
		if err := c.Registerer.Register(gauge); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// SetPeers replaces the list of other replicas.
func (r *Roster) SetPeers(list []ha.Peer) {
	r.mu.Lock()
	peers := make(map[ha.Endpoint]*peer, len(list))
	for _, p := range list {
		peers[p.Endpoint] = cmp.Or(r.peers[p.Endpoint], &peer{})
		peers[p.Endpoint].Peer = p
	}
	r.peers = peers
	r.mu.Unlock()
	r.wake.Send()
	r.c.OnChange()
}

// Replicas lists the running replicas by name, including this one. It omits a terminating replica that no
// longer reports.
func (r *Roster) Replicas() []fleet.Replica {
	out := []fleet.Replica{{Name: r.c.Name, Self: true, Connected: true, Ready: true, Trust: r.c.CA.Trust()}}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.peers {
		if p.connected || !p.Terminating {
			out = append(out, fleet.Replica{Name: p.Name, Connected: p.connected, Ready: p.Ready, Trust: p.trust, Error: p.err})
		}
	}
	slices.SortFunc(out, func(a, b fleet.Replica) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// Partial reports whether a replica that may have clients does not report them.
func (r *Roster) Partial() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.peers {
		if p.Serving && !p.connected {
			return true
		}
	}
	return false
}

// Run receives the reports of every other replica until ctx is done.
func (r *Roster) Run(ctx context.Context) error {
	running := map[*peer]func(){} // the functions stop a receiver and wait for it
	defer func() {
		for _, stop := range running {
			stop()
		}
	}()
	for {
		wanted := r.endpoints()
		// Stop first: a pod's new address must not be reported while its old one is cleaned up.
		for p, stop := range running {
			if _, ok := wanted[p]; !ok {
				stop()
				delete(running, p)
			}
		}
		for p, at := range wanted {
			if running[p] == nil {
				running[p] = start(ctx, func(ctx context.Context) { r.follow(ctx, p, at) })
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-r.wake:
		}
	}
}

func (r *Roster) endpoints() map[*peer]ha.Endpoint {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := make(map[*peer]ha.Endpoint, len(r.peers))
	for at, p := range r.peers {
		out[p] = at
	}
	return out
}

// start runs f in a goroutine. stop cancels f's context and waits for it to return.
func start(ctx context.Context, f func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var done sync.WaitGroup
	done.Go(func() { f(ctx) })
	return func() {
		cancel()
		done.Wait()
	}
}

// errRootRetired ends a stream, so that its certificates are verified against the remaining roots.
var errRootRetired = errors.New("a root certificate is no longer trusted")

// watchRoots calls cancel when one of the given roots is no longer trusted. It returns then, or when ctx
// is done.
func (r *Roster) watchRoots(ctx context.Context, roots svid.Bundle, cancel context.CancelCauseFunc) {
	for {
		changed := r.c.CA.Changed()
		now := r.c.CA.Roots()
		if !now.With(roots.Certificates()...).Equal(now) {
			cancel(errRootRetired)
			return
		}
		roots = now
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}
