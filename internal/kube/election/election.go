// Package election elects one leader among controller replicas, using a Lease. Leader-only work runs
// on the holder, and on no replica while the holder is unknown. Losing the Lease stops only that work;
// the replica immediately becomes a candidate again.
package election

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"k8s.io/klog/v2"

	"aether.io/aether/internal/process/logkey"
)

// Defaults for Config. A leader that cannot renew steps down after Renew, and another replica takes
// over after Lease. The difference gives the old leader's work time to stop.
const (
	DefaultLease = 15 * time.Second
	DefaultRenew = 10 * time.Second
	DefaultRetry = 2 * time.Second
)

// releaseTimeout bounds releasing the Lease at shutdown.
const releaseTimeout = 3 * time.Second

// Config configures an Election. Lock and Lead are required.
type Config struct {
	Lock resourcelock.Interface // usually from the Lease function
	// Lead runs the leader-only work until ctx is done, then returns nil or ctx.Err(). It is called
	// once per term. If it returns earlier, Run fails.
	Lead     func(ctx context.Context) error
	OnChange func(leading bool) // called when a term starts or ends; must not block
	// OnLeaseAccess is called with each new error in reading or writing the Lease, and with nil on recovery.
	// It must not block. Optional.
	OnLeaseAccess func(err error)
	// The lease duration, renew deadline and retry period, as in client-go. The defaults apply if all
	// three are zero.
	Lease, Renew, Retry time.Duration
	Log                 *slog.Logger
	Registerer          prometheus.Registerer // optional
}

// Election runs leader election for one replica.
type Election struct {
	c       Config
	lock    *lock
	leading atomic.Bool
}

// New validates c and returns an Election. The replica becomes a candidate when Run is called.
func New(c Config) (*Election, error) {
	if c.Lock == nil || c.Lead == nil {
		return nil, errors.New("election: Lock and Lead are required")
	}
	if c.Lease == 0 && c.Renew == 0 && c.Retry == 0 {
		c.Lease, c.Renew, c.Retry = DefaultLease, DefaultRenew, DefaultRetry
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	e := &Election{c: c, lock: &lock{Interface: c.Lock, log: c.Log, onAccess: c.OnLeaseAccess, maxSeconds: int(math.Ceil(c.Lease.Seconds()))}}
	if _, err := e.elector(func(context.Context) {}); err != nil { // validates the durations
		return nil, fmt.Errorf("election: %w", err)
	}
	if c.Registerer != nil {
		err := c.Registerer.Register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "aether_leader", Help: "1 if this replica is the leader, otherwise 0.",
		}, func() float64 {
			if e.leading.Load() {
				return 1
			}
			return 0
		}))
		if err != nil {
			return nil, err
		}
	}
	return e, nil
}

// Run takes part in the election until ctx is done. Once Config.Lead has returned, it releases the
// Lease, so that another replica need not wait for it to expire.
func (e *Election) Run(ctx context.Context) error {
	for {
		if err := e.term(ctx); err != nil {
			return err
		}
		if ctx.Err() != nil {
			e.release(ctx)
			return ctx.Err()
		}
	}
}

// term waits to be elected, then leads until ctx is done or the Lease is lost. It returns an error if
// Config.Lead fails or returns early.
func (e *Election) term(ctx context.Context) error {
	// Keep renewing the Lease until Lead has returned, even after ctx is done.
	holding, stopRenewing := context.WithCancel(klog.NewContext(context.WithoutCancel(ctx), logr.Discard()))
	defer stopRenewing()
	left := make(chan error, 1)
	var decided atomic.Bool // set by whichever comes first: winning the election or cancellation
	elector, err := e.elector(func(elected context.Context) {
		if !decided.CompareAndSwap(false, true) {
			return
		}
		led, stop := context.WithCancel(elected) // canceled when the Lease is lost
		defer stop()
		defer context.AfterFunc(ctx, stop)()
		left <- e.lead(led)
	})
	if err != nil {
		return fmt.Errorf("election: %w", err)
	}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		elector.Run(holding)
	}()
	defer func() {
		stopRenewing()
		<-ended
	}()
	// If a term has started, wait for it to end even when ctx is done.
	select {
	case <-ctx.Done():
		if decided.CompareAndSwap(false, true) {
			return nil
		}
		return <-left
	case err := <-left:
		return err
	}
}

func (e *Election) lead(ctx context.Context) error {
	e.setLeading(true)
	defer e.setLeading(false)
	err := e.c.Lead(ctx)
	switch {
	case ctx.Err() != nil && (err == nil || errors.Is(err, context.Canceled)):
		return nil
	case err == nil:
		return errors.New("leader-only work stopped unexpectedly")
	}
	return err
}

func (e *Election) setLeading(leading bool) {
	e.leading.Store(leading)
	if leading {
		e.c.Log.Info("this replica is now the leader", logkey.Identity, e.c.Lock.Identity())
	} else {
		e.c.Log.Info("this replica is no longer the leader", logkey.Identity, e.c.Lock.Identity())
	}
	if e.c.OnChange != nil {
		e.c.OnChange(leading)
	}
}

// elector returns a client-go elector without ReleaseOnCancel, which would release the Lease before
// Lead has returned.
func (e *Election) elector(started func(context.Context)) (*leaderelection.LeaderElector, error) {
	return leaderelection.NewLeaderElector(leaderelection.LeaderElectionConfig{
		Lock: e.lock, LeaseDuration: e.c.Lease, RenewDeadline: e.c.Renew, RetryPeriod: e.c.Retry, Name: "aether",
		Callbacks: leaderelection.LeaderCallbacks{OnStartedLeading: started, OnStoppedLeading: func() {}},
	})
}

// release gives up the Lease if this replica holds it.
func (e *Election) release(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer cancel()
	record, _, err := e.c.Lock.Get(ctx)
	if err != nil || record.HolderIdentity != e.c.Lock.Identity() {
		return // the Lease will expire, or another replica holds it
	}
	now := metav1.Now()
	err = e.c.Lock.Update(ctx, resourcelock.LeaderElectionRecord{
		LeaderTransitions: record.LeaderTransitions, LeaseDurationSeconds: 1, RenewTime: now, AcquireTime: now,
	})
	if err != nil {
		e.c.Log.Warn("cannot release the leader Lease; other replicas must wait for it to expire", logkey.Error, err)
	}
}
