// Package cache is the controller's snapshot cache. It stores the current immutable resources of each
// scope and computes the delta for each subscribed proxy. It also tracks ACKs and NACKs, so that
// status can report which proxies run a resource.
//
// A single writer adds resources with Publish. Each stream reads snapshots from a Subscription and
// passes the proxy's responses back to it. Translation, transport and authorization happen in other
// packages.
//
// Controller replicas exchange the state of their clients with Reports and Merge. Queries then cover the
// clients of all replicas, and list each pod once.
//
// Each scope orders its resources by last change, so the cost of publishing and of computing a delta
// depends on the number of changes and not on the size of the scope.
package cache

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"aether.io/aether/internal/discovery/cache/history"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/run"
)

// Config configures a [Cache]. Zero fields take their defaults.
type Config struct {
	Replica         string           // name of this controller replica; empty in standalone mode
	AckDeadline     time.Duration    // time a proxy has to ACK or NACK before it counts as lagging; default 30s
	Retention       time.Duration    // how long a disconnected proxy stays listed; default 10m
	MaxDisconnected int              // disconnected proxies listed per scope, oldest dropped first; default 1000
	Tombstones      int              // tombstones per scope in addition to one per live resource; default 1000
	Versions        int              // sent versions per scope that a proxy can resume from; default 1000
	Rate            int              // sustained snapshots per second across all scopes; default DefaultRate
	Burst           int              // snapshots allowed before Rate applies; default 2*Rate
	MaxDelay        time.Duration    // maximum throttling delay, which takes precedence over Rate; default DefaultMaxDelay
	Now             func() time.Time // default time.Now
	Log             *slog.Logger     // optional
}

// Throttling defaults. Sending a snapshot and processing its ACK takes about 100 µs of controller CPU
// time.
const (
	DefaultRate     = 1000
	DefaultMaxDelay = 200 * time.Millisecond
)

// Cache holds the resources and subscribed proxies of every scope. It is safe for concurrent use, but
// only one goroutine may publish at a time.
type Cache struct {
	cfg Config

	// rearm wakes Run when a deadline is added that precedes its current timer. Sends never block.
	rearm run.Signal

	mu        sync.Mutex // guards the fields below and all scopes, proxies and subscriptions
	synced    bool
	seq       uint64 // incremented by each Publish call
	mark      resource.Watermark
	initial   resource.Watermark // mark when the source synced
	advanced  run.Broadcast      // sent when mark or synced changes
	scopes    map[scope.Scope]*scopeState
	shared    *resource.Resource // included in every scope; may be nil
	observers map[run.Signal]struct{}
	feeds     map[*feed]struct{}
	deleted   map[string]time.Time // UIDs passed to Forget, with the time of the call
	throttle  throttle
	bindings  uint64    // incremented whenever a proxy reports different bound ports
	armed     time.Time // when Run wakes next; zero if no deadline is pending
}

// New returns an empty cache. It starts no goroutines.
func New(cfg Config) *Cache {
	if cfg.AckDeadline == 0 {
		cfg.AckDeadline = 30 * time.Second
	}
	if cfg.Retention == 0 {
		cfg.Retention = 10 * time.Minute
	}
	if cfg.MaxDisconnected == 0 {
		cfg.MaxDisconnected = 1000
	}
	if cfg.Tombstones == 0 {
		cfg.Tombstones = 1000
	}
	if cfg.Versions == 0 {
		cfg.Versions = 1000
	}
	if cfg.Rate == 0 {
		cfg.Rate = DefaultRate
	}
	if cfg.Burst == 0 {
		cfg.Burst = 2 * cfg.Rate
	}
	if cfg.MaxDelay == 0 {
		cfg.MaxDelay = DefaultMaxDelay
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	return &Cache{
		cfg:       cfg,
		rearm:     run.NewSignal(),
		scopes:    make(map[scope.Scope]*scopeState),
		observers: make(map[run.Signal]struct{}),
		feeds:     make(map[*feed]struct{}),
		deleted:   make(map[string]time.Time),
		throttle:  newThrottle(cfg.Rate, cfg.Burst, cfg.MaxDelay),
	}
}

// Publish applies per-scope deltas and records the source watermark that they reflect. Calls must not
// overlap. Unchanged resources have no effect. A scope is created when it first appears in deltas,
// even with an empty delta. The zero scope is ignored.
//
// Subscribers are notified immediately, or within MaxDelay if earlier changes exceeded Rate.
func (c *Cache) Publish(deltas map[scope.Scope]resource.Delta, mark resource.Watermark) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.seq++
	c.mark = mark.Clone()
	for s, d := range deltas {
		if s.IsZero() {
			continue
		}
		a := c.ensureScope(s)
		if c.apply(a, d) {
			c.release(a)
		}
		c.pruneNode(a)
	}
	c.advanced.Send()
}

// SetSynced records that the source's initial state has been fully published. It also creates the
// shared pool's scope, which may be empty.
func (c *Cache) SetSynced() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.synced {
		c.synced, c.initial = true, c.mark
		c.seq++ // remote ACKs are resolved again
		c.ensureScope(scope.SharedPool())
		c.advanced.Send()
	}
}

// Synced reports whether SetSynced was called.
func (c *Cache) Synced() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.synced
}

// scopeState holds the resources and proxies of one scope. It is guarded by the cache's mutex.
type scopeState struct {
	*history.History
	cache     *Cache
	scope     scope.Scope
	subs      map[*Subscription]struct{} // active subscriptions
	records   map[string][]*proxy        // by pod name; one per replica that has served the pod
	proxies   map[string]*proxy          // by pod name; the record that queries see
	ports     map[string][]uint32        // bound ports of each entry in proxies, to detect changes
	ids       []string                   // sorted keys of proxies
	rejecting int                        // number of records with rejections, including outdated ones
	remote    int                        // number of records from other replicas

	checkpoints []checkpoint // recent changes, oldest first
	unpublished bool         // only another replica has mentioned the scope, so its content is unknown

	released  uint64 // highest sequence number released by the throttle
	throttled bool   // a timer is pending to release newer changes
}

// ensureScope returns the scope's state, creating it if necessary. The scope of a deleted Gateway is
// never removed, so that it is served as empty and not treated as unknown.
func (c *Cache) ensureScope(s scope.Scope) *scopeState {
	a := c.scopes[s]
	if a == nil {
		a = &scopeState{
			History: history.New(c.cfg.Tombstones, c.cfg.Versions),
			cache:   c, scope: s, subs: make(map[*Subscription]struct{}),
			records: make(map[string][]*proxy), proxies: make(map[string]*proxy), ports: make(map[string][]uint32),
		}
		c.scopes[s] = a
		c.seed(a)
	}
	a.unpublished = false
	return a
}

// Subscribe subscribes peer p to scope s, superseding any earlier subscription of the same pod to that
// scope. The caller must close the subscription.
//
// Subscribe blocks while the source is not synced, the scope is unknown, or the peer has a newer
// watermark than the cache. If ctx is done first, it returns snapshot.ErrNotSynced or
// snapshot.ErrBehind. It returns scope.ErrInvalid for the zero scope. Node scopes and the Trust scope are
// never unknown.
//
// The optional superseded callback runs once if a newer stream takes over. It lets the caller stop a
// stream that is blocked in a send and so cannot see ErrSuperseded. It must not block or call the
// cache.
func (c *Cache) Subscribe(ctx context.Context, s scope.Scope, p fleet.Peer, have snapshot.ClientState, superseded func()) (*Subscription, error) {
	if s.IsZero() {
		return nil, fmt.Errorf("subscribe: %w", scope.ErrInvalid)
	}
	for {
		sub, advanced, err := c.trySubscribe(s, p, have, superseded)
		if err == nil {
			return sub, nil
		}
		select {
		case <-advanced:
		case <-ctx.Done():
			return nil, fmt.Errorf("subscribe to %s: %w", s, err)
		}
	}
}

func (c *Cache) trySubscribe(s scope.Scope, p fleet.Peer, have snapshot.ClientState, superseded func()) (*Subscription, <-chan struct{}, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, node := s.NodeName()
	switch a := c.scopes[s]; {
	case !c.synced, (a == nil || a.unpublished) && !node && s != scope.Trust():
		return nil, c.advanced.Next(), snapshot.ErrNotSynced
	case c.mark.Behind(have.Mark):
		return nil, c.advanced.Next(), snapshot.ErrBehind
	}
	sub := c.connect(c.ensureScope(s), p, have)
	sub.onSuperseded = superseded
	return sub, nil, nil
}

// Observe returns a channel that is signaled when the state of any proxy changes, and a function that
// stops the notifications. Signals are coalesced. The channel starts out signaled, so that the
// receiver also sees the initial state. Publish signals only for scopes that have remote proxies.
func (c *Cache) Observe() (events <-chan struct{}, stop func()) {
	ch := run.NewSignal()
	ch <- struct{}{}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.observers[ch] = struct{}{}
	return ch, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.observers, ch)
	}
}

func (c *Cache) notifyObservers() {
	for ch := range c.observers {
		ch.Send()
	}
}

// Scopes lists all scopes, sorted by their string form.
func (c *Cache) Scopes() []scope.Scope {
	c.mu.Lock()
	defer c.mu.Unlock()
	out := make([]scope.Scope, 0, len(c.scopes))
	for s := range c.scopes {
		out = append(out, s)
	}
	slices.SortFunc(out, func(a, b scope.Scope) int { return strings.Compare(a.String(), b.String()) })
	return out
}

// Resources lists the scope's resources, sorted by name.
func (c *Cache) Resources(s scope.Scope) []*resource.Resource {
	c.mu.Lock()
	defer c.mu.Unlock()
	a := c.scopes[s]
	if a == nil {
		return nil
	}
	return a.All()
}

// Holds reports whether the scope has a resource.
func (c *Cache) Holds(s scope.Scope, name resource.Name) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	a := c.scopes[s]
	if a == nil {
		return false
	}
	r, _ := a.Current(name)
	return r != nil
}

// Version returns the scope's current version, or "" if the scope does not exist.
func (c *Cache) Version(s scope.Scope) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if a := c.scopes[s]; a != nil {
		return a.Version()
	}
	return ""
}
