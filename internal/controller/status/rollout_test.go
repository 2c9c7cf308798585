package status_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
)

var layerName = resource.Name{TypeURL: "x.Runtime", Name: "aether"}

// fakeFleet extends fakeEnv with the proxies and pods of one scope.
type fakeFleet struct {
	fakeEnv
	mu       sync.Mutex
	position uint64
	members  map[string]fleet.Member // queries cap Reached, and clear Lag for proxies that are up to date
	names    []string                // keys of members, sorted
	pods     []fleet.Pod
	unlisted bool // the pod list is not available
	engine   *status.Engine
}

func (c *fakeFleet) Position(scope.Scope) uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.position
}

func (c *fakeFleet) Members(_ scope.Scope, _ []resource.Name, position uint64) []fleet.Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	out := make([]fleet.Member, 0, len(c.names))
	for _, name := range c.names {
		m := c.members[name]
		if m.Reached >= position && m.Lag != fleet.LagRejected && m.Lag != fleet.LagPending {
			m.Lag, m.Since = "", time.Time{}
		}
		m.Reached = min(m.Reached, position)
		out = append(out, m)
	}
	return out
}

func (c *fakeFleet) Running(scope.Scope) ([]fleet.Pod, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.pods), !c.unlisted
}

// see adds or updates proxies and notifies the engine.
func (c *fakeFleet) see(list ...fleet.Member) {
	c.mu.Lock()
	for _, m := range list {
		if i, there := slices.BinarySearch(c.names, m.Name); !there {
			c.names = slices.Insert(c.names, i, m.Name)
		}
		c.members[m.Name] = m
	}
	c.mu.Unlock()
	c.engine.ProxiesChanged()
}

// edit publishes a generation.
func (c *fakeFleet) edit(generation int64) {
	c.mu.Lock()
	c.position++
	c.mu.Unlock()
	c.engine.Update([]routing.Status{mesh(generation, int(generation))})
}

func mesh(generation int64, rate int) routing.Status {
	return routing.Status{
		Key: meshKey, UID: "u", Generation: generation,
		Value: &configv1.MeshConfigStatus{ObservedGeneration: generation, Effective: &configv1.MeshConfigEffective{
			Proxy: configv1.MeshConfigEffectiveProxy{AccessLogSuccessSampleRate: configv1.EffectiveUint32{Value: uint32(rate), From: "default"}},
		}},
		Requirements: []routing.Requirement{{Scope: scope.SharedPool(), Resources: []resource.Name{layerName}}},
	}
}

// at returns a connected proxy that has acknowledged a position.
func at(name string, reached uint64) fleet.Member {
	return fleet.Member{Name: name, UID: name, Connected: true, Reached: reached, Lag: fleet.LagNoAck, Since: time.Now()}
}

func runWithFleet(t *testing.T, onCluster bool, script func(t *testing.T, c *fakeFleet)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &fakeFleet{members: map[string]fleet.Member{}}
		config := status.Config{Observer: c, Sink: c, ReleaseNamespace: "zoo"}
		if onCluster {
			config.Pods = c
		}
		var err error
		if c.engine, err = status.New(config); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- c.engine.Run(ctx) }()
		c.engine.Update(nil) // the initial, empty list of objects
		script(t, c)
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("Run: %v", err)
		}
	})
}

// lastStatus formats the last written status as one line.
func (c *fakeFleet) lastStatus(t *testing.T) string {
	t.Helper()
	s := c.last(t).Status.(*configv1.MeshConfigStatus)
	var b strings.Builder
	for _, k := range s.Conditions {
		if k.Type == status.MeshApplied {
			fmt.Fprintf(&b, "%s/%s g%d", k.Status, k.Reason, k.ObservedGeneration)
		}
	}
	fmt.Fprintf(&b, " %d/%d", s.Proxies.Applied, s.Proxies.Total)
	for _, l := range s.Proxies.Laggards {
		fmt.Fprintf(&b, " %s:%d:%s", l.Name, l.Generation, l.Reason)
	}
	return b.String()
}

func (c *fakeFleet) want(t *testing.T, when, want string) {
	t.Helper()
	if got := c.lastStatus(t); got != want {
		t.Errorf("%s: %q, want %q", when, got, want)
	}
}

// setPods replaces the pod list and notifies the engine.
func (c *fakeFleet) setPods(pods ...fleet.Pod) {
	c.mu.Lock()
	c.pods = pods
	c.mu.Unlock()
	c.engine.ProxiesChanged()
}

func (c *fakeFleet) message(t *testing.T) string {
	t.Helper()
	for _, k := range c.last(t).Status.(*configv1.MeshConfigStatus).Conditions {
		if k.Type == status.MeshApplied {
			return k.Message
		}
	}
	return ""
}

func TestMeshConfigIsAppliedWhenAllProxiesAcknowledge(t *testing.T) {
	runWithFleet(t, false, func(t *testing.T, c *fakeFleet) {
		c.see(at("a", 0), at("b", 0))
		c.edit(1)
		advance(status.DefaultRolloutWait + status.DefaultBatchDelay)
		c.want(t, "no proxy has acknowledged", "False/Progressing g1 0/2 a:0:NotAcknowledged b:0:NotAcknowledged")
		c.see(at("a", 1))
		advance(time.Minute)
		c.want(t, "one proxy has acknowledged", "False/Progressing g1 1/2 b:0:NotAcknowledged")
		if got, want := c.message(t), "applied on 1 of 2 proxies; lagging: b (NotAcknowledged)"; got != want {
			t.Errorf("message %q, want %q", got, want)
		}
		c.see(at("b", 1))
		nextBatch()
		c.want(t, "all proxies have acknowledged", "True/Applied g1 2/2")

		// Proxy b does not acknowledge the next edit, while other proxies join and leave.
		c.edit(2)
		c.see(at("a", 2))
		advance(time.Minute)
		c.want(t, "b has not acknowledged the second generation", "False/Progressing g2 1/2 b:1:NotAcknowledged")
		c.see(at("c", 2))
		advance(time.Minute)
		c.want(t, "a third proxy has joined", "False/Progressing g2 2/3 b:1:NotAcknowledged")
		gone := at("a", 2)
		gone.Connected = false
		c.see(gone)
		advance(time.Minute)
		c.want(t, "a has disconnected and has no pod", "False/Progressing g2 1/2 b:1:NotAcknowledged")
		pending := at("b", 2)
		pending.Lag = fleet.LagPending
		c.see(pending)
		advance(time.Minute)
		c.want(t, "b warms up", "False/Progressing g2 1/2 b:1:Pending")
		refuses := at("b", 2)
		refuses.Lag, refuses.Detail = fleet.LagRejected, "no"
		c.see(refuses)
		nextBatch()
		c.want(t, "b refuses", "False/Rejected g2 1/2 b:1:Rejected")
		if got, want := c.message(t), "b rejected the configuration: no"; got != want {
			t.Errorf("message %q, want %q", got, want)
		}
	})
}

// Inherited values can change without a new generation, and need a rollout too.
func TestInheritedChangeStartsRollout(t *testing.T) {
	runWithFleet(t, false, func(t *testing.T, c *fakeFleet) {
		c.see(at("a", 1))
		c.edit(1)
		nextBatch()
		c.want(t, "at first", "True/Applied g1 1/1")
		c.mu.Lock()
		c.position++
		c.mu.Unlock()
		c.engine.Update([]routing.Status{mesh(1, 50)})
		advance(time.Minute)
		c.want(t, "the inherited change is pending", "False/Progressing g1 0/1 a:1:NotAcknowledged")
		c.see(at("a", 2))
		nextBatch()
		c.want(t, "the inherited change is applied", "True/Applied g1 1/1")
		written := c.writes()
		c.mu.Lock()
		c.position++
		c.mu.Unlock()
		c.engine.Update([]routing.Status{mesh(1, 50)}) // an unrelated change, such as a new Gateway
		advance(time.Minute)
		if c.writes() != written {
			t.Errorf("an unrelated change caused a write: %s", c.lastStatus(t))
		}
	})
}

func TestRunningPodCountsEvenIfDisconnected(t *testing.T) {
	runWithFleet(t, true, func(t *testing.T, c *fakeFleet) {
		start := time.Now()
		pod := func(name string) fleet.Pod { return fleet.Pod{Name: name, UID: name, Since: time.Now()} }
		c.setPods(pod("a"), pod("b"))
		c.see(at("a", 1))
		c.edit(1)
		advance(time.Minute)
		c.want(t, "b runs and was never seen", "False/Progressing g1 1/2 b:0:Disconnected")
		if since := c.last(t).Status.(*configv1.MeshConfigStatus).Proxies.Laggards[0].Since; !since.Equal(new(metav1.NewTime(start.UTC().Truncate(time.Second)))) {
			t.Errorf("since %v, want the pod's start %v", since, start)
		}
		c.see(at("b", 1))
		nextBatch()
		c.want(t, "b has connected", "True/Applied g1 2/2")

		away := at("b", 1)
		away.Connected, away.Lag = false, fleet.LagNotConnected
		c.see(away)
		advance(time.Minute)
		c.want(t, "b is disconnected but up to date", "True/Applied g1 2/2")
		c.edit(2)
		c.see(at("a", 2))
		advance(time.Minute)
		c.want(t, "b has missed an edit", "False/Progressing g2 1/2 b:1:Disconnected")
		leaving := pod("b")
		leaving.Terminating = true
		c.setPods(pod("a"), leaving)
		nextBatch()
		c.want(t, "b's pod is being deleted", "True/Applied g2 1/1")
		c.setPods(pod("a"))
		advance(time.Minute)
		c.want(t, "b's pod is gone, and b is remembered", "True/Applied g2 1/1")
		another := pod("a")
		another.UID = "another"
		c.setPods(another)
		away = at("a", 2)
		away.Connected, away.Lag = false, fleet.LagNotConnected
		c.see(away)
		advance(time.Minute)
		c.want(t, "a's pod was recreated", "False/Progressing g2 0/1 a:0:Disconnected")
	})
}

func TestMeshConfigWithoutProxies(t *testing.T) {
	runWithFleet(t, true, func(t *testing.T, c *fakeFleet) {
		s := mesh(1, 1)
		s.Requirements = nil
		c.engine.Update([]routing.Status{s})
		nextBatch()
		c.want(t, "no scope", "True/Applied g1 0/0")
		if got := c.message(t); !strings.Contains(got, "no proxies are affected") {
			t.Errorf("message %q", got)
		}
		c.edit(2)
		advance(time.Minute)
		c.want(t, "a scope without proxies", "False/Progressing g2 0/0")
	})
}

func TestAtMostTenLaggardsAreListedOldestFirst(t *testing.T) {
	runWithFleet(t, false, func(t *testing.T, c *fakeFleet) {
		for i := range 14 {
			m := at(fmt.Sprintf("p%02d", 13-i), 0)
			m.Since = time.Now().Add(time.Duration(i) * time.Second)
			c.see(m)
		}
		c.edit(1)
		advance(time.Minute)
		s := c.last(t).Status.(*configv1.MeshConfigStatus)
		if n := len(s.Proxies.Laggards); n != 10 || s.Proxies.Laggards[0].Name != "p13" || s.Proxies.Laggards[9].Name != "p04" {
			t.Errorf("%d laggards: %v", n, s.Proxies.Laggards)
		}
		if got := c.message(t); !strings.HasSuffix(got, "and 4 more") {
			t.Errorf("message %q", got)
		}
	})
}

// A thousand separate acknowledgments cause only a few writes per edit, and none afterward.
func TestThousandProxiesCauseFewWrites(t *testing.T) {
	const proxies = 1000
	runWithFleet(t, false, func(t *testing.T, c *fakeFleet) {
		name := func(i int) string { return fmt.Sprintf("p%04d", i) }
		for i := range proxies {
			c.see(at(name(i), 1))
		}
		c.edit(1)
		nextBatch()
		c.want(t, "at first", "True/Applied g1 1000/1000")
		for generation := int64(2); generation < 4; generation++ {
			before := c.writes()
			c.edit(generation)
			for i := range proxies { // 30 seconds in total
				advance(30 * time.Millisecond)
				c.see(at(name(i), uint64(generation)))
			}
			nextBatch()
			if n := c.writes() - before; n > 8 {
				t.Errorf("generation %d took %d writes", generation, n)
			}
			c.want(t, "after all proxies responded", fmt.Sprintf("True/Applied g%d 1000/1000", generation))
			before = c.writes()
			for i := range 20 { // acknowledgments of unrelated changes
				c.see(at(name(i), uint64(generation)+1))
				advance(time.Second)
			}
			advance(time.Hour)
			if n := c.writes() - before; n > 0 {
				t.Errorf("%d writes while nothing changed", n)
			}
		}
	})
}

// The status settles within two seconds, and still knows the generation of a proxy that lags by
// thousands of edits.
func TestStatusSettlesAfterManyEdits(t *testing.T) {
	runWithFleet(t, false, func(t *testing.T, c *fakeFleet) {
		late := at("late", 3)
		c.see(at("a", 1), late)
		for generation := int64(1); generation <= 6000; generation++ { // a minute
			c.edit(generation)
			c.see(at("a", uint64(generation)))
			advance(10 * time.Millisecond)
		}
		writes := c.writes()
		if writes > 65 {
			t.Errorf("%d writes in a minute", writes)
		}
		advance(2 * time.Second)
		c.want(t, "after the storm", "False/Progressing g6000 1/2 late:3:NotAcknowledged")
		c.see(at("late", 6000))
		advance(2 * time.Second)
		c.want(t, "after the last proxy responded", "True/Applied g6000 2/2")
		if !c.engine.Settled() {
			t.Error("not settled")
		}
	})
}

// At any edit rate, the status lags by at most two seconds and is written about once per second.
func TestStatusTracksContinuousEdits(t *testing.T) {
	for name, answers := range map[string]func(c *fakeFleet, generation, of int64){
		"proxies that answer at once": func(c *fakeFleet, g, _ int64) { c.see(at("a", uint64(g))) },
		"proxies that answer late":    func(c *fakeFleet, g, behind int64) { c.see(at("a", uint64(max(1, g-behind)))) },
		"proxies that do not answer":  func(*fakeFleet, int64, int64) {},
	} {
		for _, every := range []time.Duration{10 * time.Millisecond, 100 * time.Millisecond, 300 * time.Millisecond, 490 * time.Millisecond} {
			t.Run(fmt.Sprintf("%s, every %s", name, every), func(t *testing.T) {
				runWithFleet(t, false, func(t *testing.T, c *fakeFleet) {
					const storm = time.Minute
					c.see(at("a", 1))
					edited := map[int64]time.Time{}
					for generation := int64(1); generation <= int64(storm/every); generation++ {
						edited[generation] = time.Now()
						c.edit(generation)
						answers(c, generation, int64(200*time.Millisecond/every)+1)
						advance(every)
						written := c.generation(meshKey)
						if since, unwritten := edited[written+1]; unwritten && time.Since(since) > 2*time.Second {
							t.Fatalf("generation %d from %s ago is not written; the status is at %d", written+1, time.Since(since), written)
						}
					}
					if n := c.writes(); n > 4+int(storm/time.Second)+1 {
						t.Errorf("%d writes in %s", n, storm)
					}
				})
			})
		}
	}
}

func TestProxiesHaveTimeToReconnectAfterStartup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeFleet{members: map[string]fleet.Member{}, pods: []fleet.Pod{{Name: "a", UID: "a"}}}
		var err error
		if c.engine, err = status.New(status.Config{Observer: c, Sink: c, Pods: c}); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- c.engine.Run(ctx) }()
		c.edit(1)
		advance(3 * time.Second)
		if c.writes() != 0 {
			t.Errorf("written before proxies could reconnect: %s", c.lastStatus(t))
		}
		advance(3 * time.Second)
		c.want(t, "the proxy has not reconnected", "False/Progressing g1 0/1 a:0:Disconnected")
		c.see(at("a", 1))
		nextBatch()
		c.want(t, "the proxy has reconnected", "True/Applied g1 1/1")
		cancel()
		<-done
	})
}

// Proxies keep the last valid generation, which the status reports for each of them.
func TestInvalidMeshConfigIsNotApplied(t *testing.T) {
	runWithFleet(t, false, func(t *testing.T, c *fakeFleet) {
		c.see(at("a", 1))
		c.edit(1)
		nextBatch()
		bad := mesh(2, 1)
		bad.Rejection = "it is not valid, and generation 1 stays in effect: spec.x: no"
		c.engine.Update([]routing.Status{bad})
		nextBatch()
		c.want(t, "after an invalid edit", "False/Rejected g2 0/1 a:1:Rejected")
		if got := c.message(t); got != bad.Rejection {
			t.Errorf("message %q", got)
		}
		c.engine.Update([]routing.Status{mesh(3, 1)})
		nextBatch()
		c.want(t, "after reverting the edit", "True/Applied g3 1/1")

		never := bad
		never.UID = "another"
		c.engine.Update([]routing.Status{never})
		advance(time.Minute)
		c.want(t, "an object that was never valid", "False/Rejected g2 0/1 a:0:Rejected")
	})
}
