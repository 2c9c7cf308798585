package status_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
)

// api is a Sink that behaves like an API server: it can be slow, fail, and have other writers. It
// fails the test on concurrent calls for one object and on calls from a non-leader.
type api struct {
	t *testing.T

	mu      sync.Mutex
	engine  *status.Engine
	slow    func() time.Duration // latency of a call; nil means none
	hang    map[object.Key]chan struct{}
	fail    func() error // nil means that calls succeed
	shown   map[object.Key]status.Document
	writes  map[object.Key]int
	removed map[object.Key]types.UID
	calling map[object.Key]bool
	most    int // peak number of concurrent calls
	lead    bool
}

func newAPI(t *testing.T) *api {
	return &api{
		t: t, hang: map[object.Key]chan struct{}{}, shown: map[object.Key]status.Document{}, writes: map[object.Key]int{},
		removed: map[object.Key]types.UID{}, calling: map[object.Key]bool{}, lead: true,
	}
}

func (a *api) Verdict(scope.Scope, []resource.Name, uint32) fleet.Verdict { return live }

func (a *api) Position(scope.Scope) uint64 { return 0 }

func (a *api) Members(scope.Scope, []resource.Name, uint64) []fleet.Member { return nil }

// begin records a call, simulates its latency and returns its error.
func (a *api) begin(ctx context.Context, k object.Key) error {
	a.mu.Lock()
	if a.calling[k] {
		a.t.Errorf("concurrent calls for %s", k)
	}
	if !a.lead {
		a.t.Errorf("call for %s from a non-leader", k)
	}
	a.calling[k] = true
	a.most = max(a.most, len(a.calling))
	wait, hang := time.Duration(0), a.hang[k]
	if a.slow != nil {
		wait = a.slow()
	}
	a.mu.Unlock()
	if hang != nil {
		select {
		case <-hang:
		case <-ctx.Done():
		}
	}
	time.Sleep(wait)
	a.mu.Lock()
	delete(a.calling, k)
	if a.fail != nil {
		if err := a.fail(); err != nil {
			a.mu.Unlock()
			return err
		}
	}
	return nil // with mu held
}

func (a *api) Write(ctx context.Context, d status.Document) (bool, error) {
	if err := a.begin(ctx, d.Key); err != nil {
		return false, err
	}
	now, there := a.shown[d.Key]
	a.shown[d.Key] = d
	wrote := !there || !equal(now, d)
	if wrote {
		a.writes[d.Key]++
	}
	a.mu.Unlock()
	if wrote {
		a.event(d.Key)
	}
	return wrote, nil
}

func (a *api) Remove(ctx context.Context, k object.Key, uid types.UID) error {
	if err := a.begin(ctx, k); err != nil {
		return err
	}
	delete(a.shown, k)
	a.removed[k] = uid
	a.mu.Unlock()
	return nil
}

// event sends the engine a watch event with the stored status.
func (a *api) event(k object.Key) {
	a.mu.Lock()
	now, there := a.shown[k]
	a.mu.Unlock()
	a.engine.ObserveStored(k, uidOf(k), there, func(d status.Document) bool { return there && equal(now, d) })
}

// removeExternally deletes the stored status, as another controller might.
func (a *api) removeExternally(k object.Key) {
	a.mu.Lock()
	delete(a.shown, k)
	a.mu.Unlock()
	a.event(k)
}

func (a *api) count(k object.Key) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.writes[k]
}

func (a *api) set(change func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change()
}

func uidOf(k object.Key) types.UID { return types.UID("uid of " + k.String()) }

func accepted(d status.Document) string {
	return d.Status.(*gatewayv1.RouteStatus).Parents[0].Conditions[0].Message
}

func equal(a, b status.Document) bool {
	return a.Generation == b.Generation && accepted(a) == accepted(b)
}

func routeNamed(i int) object.Key {
	return object.Key{Kind: object.HTTPRoute, Namespace: "default", Name: fmt.Sprintf("r%d", i)}
}

func routeWithMessage(k object.Key, generation int64, message string) routing.Status {
	return routing.Status{
		Key: k, Generation: generation, UID: uidOf(k),
		Value: &gatewayv1.RouteStatus{Parents: []gatewayv1.RouteParentStatus{{
			Conditions: []metav1.Condition{{Type: "Accepted", Status: metav1.ConditionTrue, Reason: "Accepted", Message: message}},
		}}},
	}
}

// runWithAPI runs an engine that writes to an api, in a synctest bubble.
func runWithAPI(t *testing.T, script func(t *testing.T, a *api, en *status.Engine)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		a := newAPI(t)
		en, err := status.New(status.Config{Observer: a, Sink: a})
		if err != nil {
			t.Fatal(err)
		}
		a.engine = en
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- en.Run(ctx) }()
		script(t, a, en)
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("Run: %v", err)
		}
	})
}

func TestHangingWriteDoesNotBlockOthers(t *testing.T) {
	runWithAPI(t, func(t *testing.T, a *api, en *status.Engine) {
		hung := make(chan struct{})
		a.hang[routeNamed(0)] = hung
		a.slow = func() time.Duration { return 10 * time.Millisecond }
		var all []routing.Status
		for i := range 500 {
			all = append(all, routeWithMessage(routeNamed(i), 1, "first"))
		}
		en.Update(all)
		advance(2 * time.Second)
		for i := 1; i < 500; i++ {
			if a.count(routeNamed(i)) != 1 {
				t.Fatalf("%s was written %d times", routeNamed(i), a.count(routeNamed(i)))
			}
		}
		if a.most > status.DefaultInFlight || a.most < status.DefaultInFlight/2 {
			t.Errorf("%d concurrent writes, want up to %d", a.most, status.DefaultInFlight)
		}
		if en.Settled() {
			t.Error("settled while a write hangs")
		}
		// When the write returns, only the latest of the intervening updates is written.
		for i := range 10 {
			en.Update([]routing.Status{routeWithMessage(routeNamed(0), int64(2+i), fmt.Sprint(i))})
			advance(100 * time.Millisecond)
		}
		a.set(func() { delete(a.hang, routeNamed(0)) })
		close(hung)
		advance(time.Second)
		synctest.Wait()
		if got := a.shown[routeNamed(0)]; a.count(routeNamed(0)) != 2 || accepted(got) != "9" || !en.Settled() {
			t.Errorf("written %d times, shows %q, settled %t", a.count(routeNamed(0)), accepted(got), en.Settled())
		}
	})
}

// Creating a thousand routes changes a Gateway's attachedRoutes a thousand times. That must not cause
// a thousand writes.
func TestWritesAreRateLimitedPerObject(t *testing.T) {
	runWithAPI(t, func(t *testing.T, a *api, en *status.Engine) {
		k := routeNamed(0)
		const changes, every = 1000, 5 * time.Millisecond
		for i := range changes {
			en.Update([]routing.Status{routeWithMessage(k, 1, fmt.Sprint(i))})
			advance(every)
		}
		advance(1100 * time.Millisecond)
		synctest.Wait()
		if got, most := a.count(k), 4+int(changes*every/time.Second)+1; got > most || got < 5 {
			t.Errorf("%d writes, want at most %d", got, most)
		}
		if got := accepted(a.shown[k]); got != fmt.Sprint(changes-1) || !en.Settled() {
			t.Errorf("shows %s in the end, settled %t", got, en.Settled())
		}
		// After a quiet period, an edit is written immediately again.
		advance(time.Minute)
		en.Update([]routing.Status{routeWithMessage(k, 1, "edit")})
		nextBatch()
		if got := accepted(a.shown[k]); got != "edit" {
			t.Errorf("shows %s", got)
		}
	})
}

func TestFailedWritesCountTowardRateLimit(t *testing.T) {
	runWithAPI(t, func(t *testing.T, a *api, en *status.Engine) {
		calls := 0
		a.fail = func() error { calls++; return errors.New("database is full") }
		k := routeNamed(0)
		for i := range 3000 { // half a minute
			en.Update([]routing.Status{routeWithMessage(k, int64(i), fmt.Sprint(i))})
			advance(10 * time.Millisecond)
		}
		if calls > 4+30+1 || calls < 10 {
			t.Errorf("%d calls in half a minute", calls)
		}
		a.set(func() { a.fail = nil })
		advance(10 * time.Second)
		if got := accepted(a.shown[k]); got != "2999" {
			t.Errorf("shows %q in the end", got)
		}
	})
}

func TestRemovedStatusIsRestoredWithBackoff(t *testing.T) {
	runWithAPI(t, func(t *testing.T, a *api, en *status.Engine) {
		k := routeNamed(0)
		en.Update([]routing.Status{routeWithMessage(k, 1, "ours")})
		nextBatch()
		a.removeExternally(k)
		nextBatch()
		if _, there := a.shown[k]; !there || a.count(k) != 2 {
			t.Fatalf("the status was not restored immediately: %d writes", a.count(k))
		}
		// For an hour, another controller removes the status as soon as it is restored.
		before := a.count(k)
		for range 36000 {
			advance(100 * time.Millisecond)
			synctest.Wait()
			a.mu.Lock()
			_, there := a.shown[k]
			a.mu.Unlock()
			if there {
				a.removeExternally(k)
			}
		}
		if n := a.count(k) - before; n > 25 || n < 12 {
			t.Errorf("the status was restored %d times in an hour, want 12 to 25", n)
		}
		// The backoff does not delay a changed status.
		en.Update([]routing.Status{routeWithMessage(k, 2, "news")})
		advance(time.Second)
		synctest.Wait()
		if got, there := a.shown[k]; !there || accepted(got) != "news" {
			t.Errorf("the restore backoff delayed a changed status")
		}
		// The backoff resets after a quiet period.
		advance(time.Hour)
		a.removeExternally(k)
		advance(time.Second)
		synctest.Wait()
		if _, there := a.shown[k]; !there {
			t.Error("the status was not restored after a quiet hour")
		}
	})
}

// An object that is deleted and recreated between two updates differs only in its UID, but has an
// empty status.
func TestRecreatedObjectGetsNewStatus(t *testing.T) {
	runWithAPI(t, func(t *testing.T, a *api, en *status.Engine) {
		k := routeNamed(0)
		en.Update([]routing.Status{routeWithMessage(k, 1, "the same")})
		nextBatch()
		first := a.shown[k].Status.(*gatewayv1.RouteStatus).Parents[0].Conditions[0].LastTransitionTime
		advance(time.Minute)
		a.set(func() { delete(a.shown, k) })
		next := routeWithMessage(k, 1, "the same")
		next.UID = "another"
		en.Update([]routing.Status{next})
		nextBatch()
		got, there := a.shown[k]
		if !there || got.UID != "another" || a.count(k) != 2 {
			t.Fatalf("stored status is %+v after %d writes", got, a.count(k))
		}
		if at := got.Status.(*gatewayv1.RouteStatus).Parents[0].Conditions[0].LastTransitionTime; !at.After(first.Time) {
			t.Errorf("transition time %s predates the object", at)
		}
	})
}

func TestOrphanedStatusIsRemovedAfterFirstUpdate(t *testing.T) {
	runWithAPI(t, func(t *testing.T, a *api, en *status.Engine) {
		for _, k := range []object.Key{routeNamed(0), routeNamed(1)} {
			en.ObserveStored(k, uidOf(k), true, func(status.Document) bool { return false })
		}
		en.ObserveStored(routeNamed(2), "another's", false, func(status.Document) bool { return false })
		advance(time.Minute)
		synctest.Wait()
		if len(a.removed) > 0 {
			t.Fatalf("removed %v before the first Update", a.removed)
		}
		en.Update([]routing.Status{routeWithMessage(routeNamed(1), 1, "ours")})
		nextBatch()
		if len(a.removed) != 1 || a.removed[routeNamed(0)] != uidOf(routeNamed(0)) || a.count(routeNamed(1)) != 1 {
			t.Errorf("removed %v, written %v", a.removed, a.writes)
		}
	})
}

func TestNonLeaderComputesButDoesNotWrite(t *testing.T) {
	runWithAPI(t, func(t *testing.T, a *api, en *status.Engine) {
		a.lead = false
		en.SetLeader(false)
		stray := routeNamed(9)
		en.ObserveStored(stray, uidOf(stray), true, func(status.Document) bool { return false })
		en.Update([]routing.Status{routeWithMessage(routeNamed(0), 1, "one"), routeWithMessage(routeNamed(1), 1, "two")})
		en.Update([]routing.Status{{Key: routeNamed(1)}})
		advance(time.Minute)
		synctest.Wait()
		if got := en.Documents(); len(got) != 1 || got[0].Key != routeNamed(0) {
			t.Errorf("Documents = %v", got)
		}
		a.set(func() { a.lead = true })
		en.SetLeader(true)
		nextBatch()
		if a.count(routeNamed(0)) != 1 || len(a.removed) != 1 {
			t.Errorf("written %v, removed %v", a.writes, a.removed)
		}
		// Another leader changes a status. On regaining leadership, the engine checks every object.
		en.SetLeader(false)
		synctest.Wait()
		a.set(func() { a.lead = false; delete(a.shown, routeNamed(0)) })
		advance(time.Minute)
		a.set(func() { a.lead = true })
		en.SetLeader(true)
		nextBatch()
		if _, there := a.shown[routeNamed(0)]; !there {
			t.Error("the status that another leader removed was not restored")
		}
	})
}

// After any sequence of events, the sink holds the latest status. Calls for one object never overlap,
// and the concurrency limit is never exceeded.
func TestRandomEventsConvergeOnLatestStatus(t *testing.T) {
	for seed := range uint64(20) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			runWithAPI(t, func(t *testing.T, a *api, en *status.Engine) {
				random := rand.New(rand.NewPCG(seed, 1))
				own := rand.New(rand.NewPCG(seed, 2))
				failing := true
				a.slow = func() time.Duration { return time.Duration(own.Int64N(int64(300 * time.Millisecond))) }
				a.fail = func() error {
					if failing && own.IntN(4) == 0 {
						return errors.New("the server has asked for fewer requests")
					}
					return nil
				}
				const objects = 40
				want := map[object.Key]string{}
				for step := range 600 {
					k := routeNamed(random.IntN(objects))
					switch random.IntN(8) {
					case 0:
						delete(want, k)
						en.Update([]routing.Status{{Key: k, UID: uidOf(k)}})
					case 1:
						a.removeExternally(k)
					case 2:
						en.ProxiesChanged()
					case 3:
						en.Rewrite()
					case 4:
						a.event(k)
					default:
						want[k] = fmt.Sprint(step)
						en.Update([]routing.Status{routeWithMessage(k, int64(step+1), want[k])})
					}
					advance(time.Duration(random.Int64N(int64(50 * time.Millisecond))))
				}
				a.set(func() { failing = false })
				advance(time.Hour)
				synctest.Wait()
				if !en.Settled() {
					t.Error("not settled after an hour without a change")
				}
				a.mu.Lock()
				defer a.mu.Unlock()
				for i := range objects {
					k := routeNamed(i)
					got, there := a.shown[k]
					if message, wanted := want[k]; there != wanted || there && accepted(got) != message {
						t.Errorf("%s shows %v, want %q", k, got, message)
					}
				}
				if a.most > status.DefaultInFlight {
					t.Errorf("%d calls at a time", a.most)
				}
			})
		})
	}
}

func TestStatusThatReturnsDuringRemovalIsWrittenAgain(t *testing.T) {
	runWithAPI(t, func(t *testing.T, a *api, en *status.Engine) {
		k := routeNamed(0)
		en.Update([]routing.Status{routeWithMessage(k, 1, "same")})
		nextBatch()
		a.set(func() { a.slow = func() time.Duration { return time.Second } })
		en.Update([]routing.Status{{Key: k, UID: uidOf(k)}})
		nextBatch()
		en.Update([]routing.Status{routeWithMessage(k, 1, "same")})
		advance(time.Minute)
		if _, stored := a.shown[k]; !stored || len(a.removed) != 1 {
			t.Errorf("stored = %t after %d removals, want true after 1", stored, len(a.removed))
		}
	})
}

func TestFollowerForgetsOrphanThatLeaderRemoved(t *testing.T) {
	runWithAPI(t, func(t *testing.T, a *api, en *status.Engine) {
		k := routeNamed(0)
		en.SetLeader(false)
		en.Update(nil)
		en.ObserveStored(k, uidOf(k), true, func(status.Document) bool { return false })
		nextBatch()
		a.removeExternally(k)
		en.SetLeader(true)
		advance(time.Minute)
		if len(a.removed) != 0 || !en.Settled() {
			t.Errorf("removed %v, settled %t", a.removed, en.Settled())
		}
	})
}
