package status_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
)

// many returns the statuses of n MeshConfigs with the same effective sample rate.
func many(n, rate int) []routing.Status {
	out := make([]routing.Status, n)
	for i := range out {
		out[i] = mesh(1, rate)
		out[i].Key.Namespace = fmt.Sprintf("n%04d", i)
	}
	return out
}

// publish simulates an edit that n MeshConfigs inherit.
func (c *fakeFleet) publish(n, rate int) {
	c.mu.Lock()
	c.position++
	c.mu.Unlock()
	c.engine.Update(many(n, rate))
}

// change publishes a generation of a namespace's MeshConfig.
func (c *fakeFleet) change(namespace string, generation int64, rate int) {
	c.mu.Lock()
	c.position++
	c.mu.Unlock()
	s := mesh(generation, rate)
	s.Key.Namespace = namespace
	c.engine.Update([]routing.Status{s})
}

// since counts the writes from index first on. Minor writes changed only proxy counts.
func (c *fakeFleet) since(first int) (urgent, minor int) {
	c.fakeEnv.mu.Lock()
	defer c.fakeEnv.mu.Unlock()
	last := map[object.Key]*configv1.MeshConfigStatus{}
	for i, d := range c.written {
		s := d.Status.(*configv1.MeshConfigStatus)
		if i >= first {
			if old := last[d.Key]; old != nil && applied(old) == applied(s) && *old.Effective == *s.Effective {
				minor++
			} else {
				urgent++
			}
		}
		last[d.Key] = s
	}
	return urgent, minor
}

func applied(s *configv1.MeshConfigStatus) string {
	for _, k := range s.Conditions {
		if k.Type == status.MeshApplied {
			return fmt.Sprintf("%s/%s g%d", k.Status, k.Reason, k.ObservedGeneration)
		}
	}
	return ""
}

// numbers counts MeshConfigs by their last written Applied condition and proxy counts.
func (c *fakeFleet) numbers() map[string]int {
	c.fakeEnv.mu.Lock()
	defer c.fakeEnv.mu.Unlock()
	last := map[object.Key]string{}
	for _, d := range c.written {
		s := d.Status.(*configv1.MeshConfigStatus)
		last[d.Key] = fmt.Sprintf("%s %d/%d", applied(s), s.Proxies.Applied, s.Proxies.Total)
	}
	out := map[string]int{}
	for _, s := range last {
		out[s]++
	}
	return out
}

// countByStatus counts MeshConfigs by the last written status of a condition.
func (c *fakeFleet) countByStatus(condition string) map[metav1.ConditionStatus]int {
	c.fakeEnv.mu.Lock()
	defer c.fakeEnv.mu.Unlock()
	last := map[object.Key]metav1.ConditionStatus{}
	for _, d := range c.written {
		last[d.Key] = ""
		for _, k := range d.Status.(*configv1.MeshConfigStatus).Conditions {
			if k.Type == condition {
				last[d.Key] = k.Status
			}
		}
	}
	out := map[metav1.ConditionStatus]int{}
	for _, s := range last {
		out[s]++
	}
	return out
}

// after returns the writes from index first on.
func (c *fakeFleet) after(first int) []status.Document {
	c.fakeEnv.mu.Lock()
	defer c.fakeEnv.mu.Unlock()
	return slices.Clone(c.written[first:])
}

// generation returns the generation of an object's last written status.
func (c *fakeFleet) generation(k object.Key) int64 {
	c.fakeEnv.mu.Lock()
	defer c.fakeEnv.mu.Unlock()
	for _, d := range slices.Backward(c.written) {
		if d.Key == k {
			return d.Generation
		}
	}
	return 0
}

func (c *fakeFleet) wantNumbers(t *testing.T, when, want string, objects int) {
	t.Helper()
	if got := c.numbers(); got[want] != objects || len(got) != 1 {
		t.Errorf("%s: %v, want %d of %q", when, got, objects, want)
	}
}

// New pods cause about one rate-limited write per MeshConfig, and Applied does not flap.
func TestScaleUpWritesEachMeshConfigOnce(t *testing.T) {
	const configs, proxies, joining = 2000, 20, 5
	runWithFleet(t, true, func(t *testing.T, c *fakeFleet) {
		pod := func(i int) fleet.Pod {
			return fleet.Pod{Name: fmt.Sprintf("p%02d", i), UID: fmt.Sprintf("p%02d", i), Since: time.Now()}
		}
		var pods []fleet.Pod
		for i := range proxies {
			pods = append(pods, pod(i))
			c.see(at(pod(i).Name, 1))
		}
		c.setPods(pods...)
		c.publish(configs, 1)
		advance(time.Minute)
		c.wantNumbers(t, "at first", "True/Applied g1 20/20", configs)
		if n := c.writes(); n != configs {
			t.Errorf("%d writes at first, want %d", n, configs)
		}
		before := c.writes()
		for i := proxies; i < proxies+joining; i++ { // each pod starts, connects and acknowledges
			pods = append(pods, pod(i))
			c.setPods(slices.Clone(pods)...)
			advance(2 * time.Second)
			c.see(at(pod(i).Name, 0))
			advance(time.Second)
			c.see(at(pod(i).Name, 1))
		}
		c.see(at(pod(proxies+joining-1).Name, 1))
		advance(10 * time.Second)
		if urgent, minor := c.since(before); urgent != 0 || minor > 10*30+60 {
			t.Errorf("%d urgent writes and %d others in ten seconds", urgent, minor)
		}
		advance(10 * time.Minute)
		c.wantNumbers(t, "they have joined", "True/Applied g1 25/25", configs)
		if urgent, minor := c.since(before); urgent != 0 || minor > configs+400 {
			t.Errorf("%d urgent writes and %d others because %d pods joined", urgent, minor, joining)
		}
		if !c.engine.Settled() {
			t.Error("not settled")
		}
		before = c.writes()
		advance(time.Hour)
		if n := c.writes() - before; n != 0 {
			t.Errorf("%d writes while nothing changed", n)
		}
	})
}

func TestNewProxyLagsAfterGracePeriod(t *testing.T) {
	runWithFleet(t, true, func(t *testing.T, c *fakeFleet) {
		c.setPods(fleet.Pod{Name: "a", UID: "a"})
		c.see(at("a", 1))
		c.edit(1)
		advance(time.Minute)
		c.want(t, "at first", "True/Applied g1 1/1")
		c.setPods(fleet.Pod{Name: "a", UID: "a"}, fleet.Pod{Name: "b", UID: "b", Since: time.Now()})
		advance(status.DefaultGrace - time.Second)
		c.want(t, "b has started", "True/Applied g1 1/1")
		if c.engine.Settled() {
			t.Error("settled, though there is a proxy to be counted")
		}
		advance(2 * time.Second)
		c.want(t, "b's grace period is over", "False/Progressing g1 1/2 b:0:Disconnected")
		c.see(at("b", 1))
		nextBatch()
		c.want(t, "b has connected", "True/Applied g1 2/2")
	})
}

// Counts are still written when some proxy is always within its grace period.
func TestCountsAreWrittenDuringContinuousScaleUp(t *testing.T) {
	runWithFleet(t, false, func(t *testing.T, c *fakeFleet) {
		c.see(at("a", 1))
		c.edit(1)
		advance(time.Minute)
		before := c.writes()
		for i := range 60 { // ten minutes
			c.see(at(fmt.Sprintf("p%02d", i), 0))
			advance(5 * time.Second)
			c.see(at(fmt.Sprintf("p%02d", i), 1), at(fmt.Sprintf("p%02d", i+1), 0))
			advance(5 * time.Second)
		}
		if s := c.last(t).Status.(*configv1.MeshConfigStatus); s.Proxies.Total < 50 || s.Proxies.Applied < 50 {
			t.Errorf("%d of %d proxies applied, want nearly all of 61", s.Proxies.Applied, s.Proxies.Total)
		}
		if urgent, minor := c.since(before); urgent != 0 || minor > 25 {
			t.Errorf("%d urgent writes and %d others in ten minutes", urgent, minor)
		}
	})
}

// An inherited edit reaches every status at a limited rate. A direct edit overtakes the backlog.
func TestInheritedEditsAreRateLimited(t *testing.T) {
	const configs, edited = 2000, "n1999"
	runWithFleet(t, false, func(t *testing.T, c *fakeFleet) {
		c.see(at("a", 1))
		c.publish(configs, 1)
		advance(time.Minute)
		before := c.writes()
		c.publish(configs, 2)
		c.see(at("a", 2))
		advance(time.Second)
		if n := c.writes() - before; n < 200 || n > 310 {
			t.Errorf("%d writes in a second", n)
		}
		c.change(edited, 2, 7)
		c.see(at("a", 3))
		nextBatch()
		if got := c.numbers()["True/Applied g2 1/1"]; got != 1 {
			t.Errorf("the direct edit was delayed: %v", c.numbers())
		}
		advance(20 * time.Second)
		urgent, minor := c.since(before)
		if urgent != configs || minor != 0 || !c.engine.Settled() {
			t.Errorf("%d urgent writes and %d others, settled %t", urgent, minor, c.engine.Settled())
		}
	})
}

// Under continuous edits of the root MeshConfig, its own status stays current and writes of the
// inheriting MeshConfigs stay within the rate limit.
func TestContinuousInheritedEditsStayWithinRateLimit(t *testing.T) {
	const configs, storm, every = 2000, 6 * time.Second, 200 * time.Millisecond
	runWithFleet(t, false, func(t *testing.T, c *fakeFleet) {
		c.see(at("a", 1))
		c.publish(configs, 1)
		advance(time.Minute)
		before := c.writes()
		root := object.Key{Kind: object.MeshConfig, Namespace: "aether", Name: "default"}
		edits := map[int64]time.Time{}
		for i := range int64(storm / every) {
			edits[i] = time.Now()
			c.change(root.Namespace, i, int(i))
			c.publish(configs, int(i))
			advance(every / 2)
			c.see(at("a", uint64(2*i+3)))
			advance(every / 2)
			written := c.generation(root)
			if since, unwritten := edits[written+1]; unwritten && time.Since(since) > 2*time.Second {
				t.Fatalf("edit %d from %s ago is not written; the status is at %d", written+1, time.Since(since), written)
			}
		}
		if n, most := c.writes()-before, 200+int(storm/(10*time.Millisecond))+4+int(storm/time.Second)+1; n > most {
			t.Errorf("%d writes in %s, want at most %d", n, storm, most)
		}
		advance(21 * time.Second)
		if !c.engine.Settled() {
			t.Error("not settled")
		}
	})
}

// A collector outage changes every exporting MeshConfig. These minor changes are rate limited and
// ordered by affected proxies. A change that reverts while queued is not written.
func TestMinorConditionsAreRateLimitedAndOrdered(t *testing.T) {
	const configs = 1000
	runWithFleet(t, false, func(t *testing.T, c *fakeFleet) {
		c.see(at("a", 1))
		all := many(configs, 1)
		for i := range all {
			if i%2 == 0 {
				all[i].Requirements = nil // affects no proxies
			}
		}
		all[0].Key.Namespace = "zoo" // the release namespace
		addAll := func(s metav1.ConditionStatus) {
			for _, of := range all {
				c.engine.Add(of.Key, status.Addition{UID: of.UID, Generation: 1, Minor: true, Condition: metav1.Condition{Type: "Common", Status: s, Reason: string(s)}})
			}
		}
		c.engine.Update(all)
		addAll(metav1.ConditionTrue)
		advance(10 * time.Minute)
		if got := c.countByStatus("Common"); got[metav1.ConditionTrue] != configs {
			t.Fatalf("at first: %v", got)
		}

		before := c.writes()
		addAll(metav1.ConditionFalse)
		advance(20 * time.Second)
		if n := c.writes() - before; n < 40+19*20 || n > 40+20*20+1 {
			t.Errorf("%d writes in 20 s", n)
		}
		written := c.after(before)
		if !slices.ContainsFunc(written[:40], func(d status.Document) bool { return d.Key == all[0].Key }) {
			t.Errorf("%s was not in the first burst", all[0].Key)
		}
		for _, d := range written {
			if d.Key != all[0].Key && d.Status.(*configv1.MeshConfigStatus).Proxies.Total == 0 {
				t.Errorf("%s was written before MeshConfigs that affect proxies", d.Key)
				break
			}
		}
		edited := c.writes()
		c.change("n0998", 2, 7) // still queued
		c.see(at("a", 2))
		nextBatch()
		if written := c.after(edited); !slices.ContainsFunc(written, func(d status.Document) bool { return d.Key.Namespace == "n0998" && d.Generation == 2 }) {
			t.Errorf("the direct edit was delayed; writes: %v", written)
		}
		advance(2 * time.Minute)
		if got := c.countByStatus("Common"); got[metav1.ConditionFalse] != configs {
			t.Errorf("after a long outage: %v", got)
		}

		before = c.writes()
		addAll(metav1.ConditionTrue)
		advance(time.Second)
		addAll(metav1.ConditionFalse)
		advance(10 * time.Minute)
		if n := c.writes() - before; n > 2*(40+20+1) {
			t.Errorf("a one-second recovery caused %d writes", n)
		}
		if got := c.countByStatus("Common"); got[metav1.ConditionFalse] != configs || !c.engine.Settled() {
			t.Errorf("in the end: %v, settled %t", got, c.engine.Settled())
		}
	})
}

func TestMinorConditionForNewGenerationIsNotDelayed(t *testing.T) {
	runWithFleet(t, false, func(t *testing.T, c *fakeFleet) {
		c.see(at("a", 1))
		for generation := int64(1); generation < 4; generation++ {
			c.edit(generation)
			c.see(at("a", uint64(generation)))
			advance(500 * time.Millisecond)
			before := c.writes()
			c.engine.Add(meshKey, status.Addition{UID: "u", Generation: generation, Minor: true, Condition: metav1.Condition{Type: "Common", Status: "True", Reason: "True"}})
			nextBatch()
			if n := c.writes() - before; generation > 1 && n != 1 {
				t.Errorf("generation %d: %d writes", generation, n)
			}
			advance(time.Minute)
		}
	})
}

func TestEditOvertakesQueuedCountUpdates(t *testing.T) {
	const configs = 2000
	runWithFleet(t, false, func(t *testing.T, c *fakeFleet) {
		c.see(at("a", 1))
		c.publish(configs, 1)
		advance(time.Minute)
		c.see(at("b", 1)) // changes the counts of every MeshConfig
		advance(time.Second)
		c.change("n1999", 2, 7)
		c.see(at("a", 2), at("b", 2))
		nextBatch()
		if got := c.numbers(); got["True/Applied g2 2/2"] != 1 || got["True/Applied g1 1/1"] < configs/2 {
			t.Errorf("%v", got)
		}
	})
}

// With several controller replicas, a disconnected proxy may be connected to another one.
func TestProxiesOnOtherReplicasAreNotLaggards(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &fakeFleet{members: map[string]fleet.Member{}, pods: []fleet.Pod{{Name: "a", UID: "a"}, {Name: "b", UID: "b"}, {Name: "c", UID: "c"}}}
		others := true
		var err error
		c.engine, err = status.New(status.Config{Observer: c, Sink: c, Pods: c, Partial: func() bool { return others }})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- c.engine.Run(ctx) }()
		c.see(at("a", 1))
		c.edit(1)
		advance(time.Minute)
		c.want(t, "b and c are connected to another replica", "Unknown/PartlySeen g1 1/3")
		const elsewhere = "2 proxies are not connected to this controller replica; another replica does not report its connections"
		if got, want := c.message(t), "applied on at least 1 of 3 proxies; "+elsewhere; got != want {
			t.Errorf("message %q, want %q", got, want)
		}
		c.edit(2)
		advance(time.Minute)
		c.want(t, "a does not answer", "False/Progressing g2 0/3 a:1:NotAcknowledged")
		if got, want := c.message(t), "applied on 0 of 3 proxies; lagging: a (NotAcknowledged); "+elsewhere; got != want {
			t.Errorf("message %q, want %q", got, want)
		}
		c.see(at("a", 2), at("b", 2), at("c", 2))
		nextBatch()
		c.want(t, "all are here", "True/Applied g2 3/3")
		away := at("b", 2)
		away.Connected, away.Lag = false, fleet.LagNotConnected
		c.see(away)
		c.edit(3)
		c.see(at("a", 3), at("c", 3))
		advance(time.Minute)
		c.want(t, "b has left, and there was an edit", "Unknown/PartlySeen g3 2/3")
		others = false
		c.engine.ProxiesChanged()
		advance(time.Minute)
		c.want(t, "the other replicas are gone", "False/Progressing g3 2/3 b:2:Disconnected")
		cancel()
		<-done
	})
}

// staticFleet is an Observer with a fixed proxy list and a Sink that accepts every write.
type staticFleet struct {
	members  []fleet.Member
	position uint64
}

func (s *staticFleet) Position(scope.Scope) uint64 { return s.position }

func (s *staticFleet) Verdict(scope.Scope, []resource.Name, uint32) fleet.Verdict {
	return fleet.Verdict{}
}

func (s *staticFleet) Members(_ scope.Scope, _ []resource.Name, position uint64) []fleet.Member {
	out := slices.Clone(s.members)
	for i := range out {
		out[i].Reached = min(out[i].Reached, position)
	}
	return out
}

func (s *staticFleet) Write(context.Context, status.Document) (bool, error) { return true, nil }

func (s *staticFleet) Remove(context.Context, object.Key, types.UID) error { return nil }

// BenchmarkManyMeshConfigs measures an acknowledgment, a new pod, a direct edit and an inherited edit,
// for several numbers of MeshConfigs and proxies.
func BenchmarkManyMeshConfigs(b *testing.B) {
	for _, configs := range []int{10, 100, 2000} {
		for _, proxies := range []int{10, 1000} {
			s := &staticFleet{position: 1}
			for i := range proxies {
				s.members = append(s.members, fleet.Member{Name: fmt.Sprintf("p%04d", i), UID: "u", Connected: true, Reached: 1})
			}
			now := time.Now()
			e, err := status.New(status.Config{Observer: s, Sink: s, Now: func() time.Time { return now }})
			if err != nil {
				b.Fatal(err)
			}
			step := func() {
				now = now.Add(time.Second)
				e.Step(b.Context())
			}
			name := fmt.Sprintf("configs=%d/proxies=%d", configs, proxies)
			e.Update(many(configs, 1))
			step()
			b.Run(name+"/answer", func(b *testing.B) {
				for i := range b.N {
					s.members[proxies/2].Lag = []string{fleet.LagPending, ""}[i%2]
					e.ProxiesChanged()
					step()
				}
			})
			for i := range s.members {
				s.members[i].Lag = ""
			}
			b.Run(name+"/join", func(b *testing.B) {
				for range b.N {
					s.members = append(s.members, fleet.Member{Name: "q", UID: "u", Connected: true})
					e.ProxiesChanged()
					step()
					s.members = s.members[:proxies]
					e.ProxiesChanged()
					step()
				}
			})
			b.Run(name+"/edit-one", func(b *testing.B) {
				for i := range b.N {
					s.position++
					edited := mesh(int64(2+i), i)
					edited.Key.Namespace = "n0007"
					e.Update([]routing.Status{edited})
					for j := range s.members {
						s.members[j].Reached = s.position
					}
					step()
				}
			})
			b.Run(name+"/edit", func(b *testing.B) {
				for i := range b.N {
					s.position++
					e.Update(many(configs, i))
					for j := range s.members {
						s.members[j].Reached = s.position
					}
					for settled := false; !settled; settled = e.Settled() { // each step writes one second's worth of the rate limit
						step()
					}
				}
			})
		}
	}
}
