package election

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection/resourcelock"

	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// callTimeout bounds one Lease request, so that two attempts fit in the renew deadline.
const callTimeout = 4 * time.Second

// Lease returns a lock backed by a Lease, which is created on first use. The client needs get and
// update on that Lease, and create on Leases in the namespace. identity must be unique across replicas
// and restarts.
func Lease(client *rest.Config, namespace, name, identity string) (resourcelock.Interface, error) {
	if client == nil || namespace == "" || name == "" || identity == "" {
		return nil, errors.New("a lease needs a client configuration, a namespace, a name and an identity")
	}
	own := rest.CopyConfig(client) // a separate rate limiter keeps other requests from delaying renewals
	own.Timeout, own.RateLimiter = callTimeout, nil
	leases, err := coordinationclient.NewForConfig(own)
	if err != nil {
		return nil, fmt.Errorf("create Lease client: %w", err)
	}
	return &resourcelock.LeaseLock{
		LeaseMeta:  metav1.ObjectMeta{Namespace: namespace, Name: name},
		Client:     leases,
		LockConfig: resourcelock.ResourceLockConfig{Identity: identity},
	}, nil
}

// lock wraps a resource lock and reports each error once instead of on every attempt.
type lock struct {
	resourcelock.Interface
	log        *slog.Logger
	onAccess   func(error) // optional
	maxSeconds int         // the longest lease duration that is honored

	mu      sync.Mutex // guards lastErr
	lastErr run.LastError
}

// Get implements resourcelock.Interface. It corrects the values with which another writer's Lease would
// never be taken over: a duration of years, and a transition count that overflows on the next takeover.
func (l *lock) Get(ctx context.Context) (*resourcelock.LeaderElectionRecord, []byte, error) {
	record, raw, err := l.Interface.Get(ctx)
	if !apierrors.IsNotFound(err) {
		l.report(err)
	}
	if err == nil {
		record.LeaseDurationSeconds = min(record.LeaseDurationSeconds, l.maxSeconds)
		record.LeaderTransitions %= math.MaxInt32
	}
	return record, raw, err
}

// Create implements resourcelock.Interface.
func (l *lock) Create(ctx context.Context, r resourcelock.LeaderElectionRecord) error {
	err := l.Interface.Create(ctx, r)
	l.report(err)
	return err
}

// Update implements resourcelock.Interface.
func (l *lock) Update(ctx context.Context, r resourcelock.LeaderElectionRecord) error {
	err := l.Interface.Update(ctx, r)
	l.report(err)
	return err
}

func (l *lock) report(err error) {
	if apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) || errors.Is(err, context.Canceled) { // expected when losing a race or shutting down
		return
	}
	l.mu.Lock()
	changed := l.lastErr.Changed(err)
	l.mu.Unlock()
	if !changed {
		return
	}
	if l.onAccess != nil {
		l.onAccess(err)
	}
	if err != nil {
		l.log.Warn("cannot access the leader Lease; will retry", logkey.Error, err)
	} else {
		l.log.Info("the leader Lease is accessible again")
	}
}
