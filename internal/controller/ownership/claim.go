// Package ownership prevents two Aether releases in one cluster from managing the same
// GatewayClass or namespace. Each release records its claim in an ownership Lease and reads the
// Leases of the others. When claims overlap, one release is active and the other waits (ADR 0030).
//
// The package only decides. Callers use [Claim.While] to run work while the release is active.
package ownership

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/apimachinery/pkg/util/wait"

	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	leaseDuration    = time.Minute      // a Lease expires if it is not renewed for this long
	renewInterval    = 10 * time.Second // also the interval at which other Leases are read
	reconcileTimeout = 15 * time.Second
	// maxSteps limits the lists in one reconciliation. A new release needs three, and conflicts
	// between its replicas add more.
	maxSteps = 5
)

// Reader finds releases and reads their Leases.
type Reader interface {
	// Namespaces returns the namespaces of the installed releases, in any order.
	Namespaces(ctx context.Context) ([]string, error)
	// Get returns a Lease, whether or not it has the label, or a NotFound error.
	Get(ctx context.Context, namespace, name string) (*coordinationv1.Lease, error)
	// List returns a bounded number of a namespace's current ownership Leases.
	List(ctx context.Context, namespace string) ([]coordinationv1.Lease, error)
}

// Store reads and writes Leases.
type Store interface {
	Reader
	Create(ctx context.Context, l *coordinationv1.Lease) error
	// Update and Delete return a conflict error if the Lease changed since it was listed.
	Update(ctx context.Context, l *coordinationv1.Lease) error
	Delete(ctx context.Context, l *coordinationv1.Lease) error
}

// Config configures a Claim. Store, Namespace and Release are required.
type Config struct {
	Store     Store
	Namespace string // the release namespace
	Release   string // the release name
	Watches   Watches
	// HasPermission reports whether the release in a namespace has a permission. Nil trusts every Lease.
	HasPermission func(ctx context.Context, namespace string, right Permission) (bool, error)
	// OnOverlap is optional. It runs when the reason for waiting changes, with nil when the release
	// becomes active. It must not block.
	OnOverlap func(reason error)
	// OnLeaseError is optional. It runs when the error from accessing Leases changes, with nil on recovery.
	OnLeaseError func(err error)
	Log          *slog.Logger
	Registerer   prometheus.Registerer // nil disables metrics
}

// Claim tracks, for one replica, whether its release is active.
type Claim struct {
	c           Config
	permissions *cache.LRUExpireCache // results of Config.HasPermission

	// Only Run's goroutine uses these fields.
	seen      map[leaseID]observation
	acquiring bool // the Lease was seen without a holder, and the replica has not been active since

	mu      sync.Mutex    // guards the fields below
	waiting error         // why the release is not active; nil if it is
	changed run.Broadcast // sent when the release becomes active or inactive
}

// New returns a Claim, which is inactive until Run acquires the Lease.
func New(c Config) (*Claim, error) {
	if c.Store == nil || c.Namespace == "" || c.Release == "" {
		return nil, errors.New("release ownership requires a store, a release namespace and a release name")
	}
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	claim := &Claim{
		c: c, permissions: cache.NewLRUExpireCache(maxCachedPermissions),
		waiting: errors.New("it is not known yet whether this release overlaps another Aether release"),
	}
	if c.Registerer != nil {
		err := c.Registerer.Register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "aether_release_held", Help: "1 while this release owns its GatewayClass and namespaces, 0 while it waits.",
		}, func() float64 {
			if claim.CheckActive() == nil {
				return 1
			}
			return 0
		}))
		if err != nil {
			return nil, err
		}
	}
	return claim, nil
}

// CheckActive returns the reason why the release is waiting, or nil if it is active.
func (c *Claim) CheckActive() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.waiting
}

// Run maintains the Lease until ctx is done. While Leases are inaccessible, an active release stays
// active and a waiting one keeps waiting.
func (c *Claim) Run(ctx context.Context) error {
	var last error
	wait.NonSlidingUntilWithContext(ctx, func(ctx context.Context) {
		err := c.reconcile(ctx)
		if ctx.Err() != nil || text(err) == text(last) {
			return
		}
		if last = err; err != nil {
			c.c.Log.Warn("cannot access ownership Leases; keeping the current state and retrying", logkey.Error, err)
		} else {
			c.c.Log.Info("ownership Leases are accessible again")
		}
		if c.c.OnLeaseError != nil {
			c.c.OnLeaseError(err)
		}
	}, renewInterval)
	return ctx.Err()
}

// While runs f each time the release becomes active, and cancels it when the release has to wait.
// It returns when ctx is done, when f fails, or when f returns without being canceled.
func (c *Claim) While(ctx context.Context, f func(context.Context) error) error {
	for {
		c.mu.Lock()
		active, changed := c.waiting == nil, c.changed.Next()
		c.mu.Unlock()
		if active {
			term, cancel := context.WithCancel(ctx)
			go func() {
				select {
				case <-changed:
					cancel()
				case <-term.Done():
				}
			}()
			err := f(term)
			stillActive := term.Err() == nil
			cancel()
			if ctx.Err() != nil || stillActive || err != nil && !errors.Is(err, context.Canceled) {
				return err
			}
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		}
	}
}

// setWaiting records why the release waits, or with nil that it is active.
func (c *Claim) setWaiting(reason error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if text(reason) == text(c.waiting) {
		return
	}
	if reason == nil || c.waiting == nil {
		c.changed.Send()
	}
	if c.waiting = reason; reason == nil {
		c.c.Log.Info("this release owns its GatewayClass and namespaces")
	} else {
		c.c.Log.Warn("this release overlaps another release; waiting until the overlap ends", logkey.Reason, reason)
	}
	if c.c.OnOverlap != nil {
		c.c.OnOverlap(reason)
	}
}

func text(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
