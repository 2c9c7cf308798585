package cache_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/discovery/cache"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
)

func mark(routes uint64) resource.Watermark {
	return resource.Watermark{Positions: map[string]uint64{"routes": routes}}
}

// replicas are two caches that exchange reports when the test says so.
type replicas struct {
	a, b         *cache.Cache
	fromA, fromB func() fleet.Report
}

// newReplicas returns two caches that have listed the same resources at position 1.
func newReplicas(t *testing.T, initial ...*resource.Resource) replicas {
	t.Helper()
	now := t0
	start := func(name string) (*cache.Cache, func() fleet.Report) {
		c := cache.New(cache.Config{Replica: name, Rate: 1 << 30, Now: func() time.Time { now = now.Add(time.Microsecond); return now }})
		c.Publish(change(initial...), mark(1))
		c.SetSynced()
		next, _, stop := c.Reports()
		t.Cleanup(stop)
		return c, next
	}
	var r replicas
	r.a, r.fromA = start("a")
	r.b, r.fromB = start("b")
	return r
}

func (r replicas) exchange() {
	r.a.Merge("b", r.fromB())
	r.b.Merge("a", r.fromA())
}

// join subscribes a pod whose UID is its name, and acknowledges the first snapshot.
func join(t *testing.T, c *cache.Cache, s scope.Scope, id string) *cache.Subscription {
	t.Helper()
	sub, err := c.Subscribe(t.Context(), s, fleet.Peer{ID: id, PodUID: id, Node: "n"}, snapshot.ClientState{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	ack(t, sub, next(t, sub), resource.Outcome{})
	return sub
}

// listed describes each proxy as name@replica, with a trailing "-" if it is disconnected.
func listed(c *cache.Cache) (out []string) {
	for _, p := range c.Proxies() {
		out = append(out, p.ID+"@"+p.Replica+map[bool]string{false: "-"}[p.Connected])
	}
	return out
}

func TestRemoteProgressIsMappedToLocalPositions(t *testing.T) {
	x1, x2, x3, y1, y2 := res(t, "x", "1"), res(t, "x", "2"), res(t, "x", "3"), res(t, "y", "1"), res(t, "y", "2")
	type batch struct {
		at      uint64
		changed []*resource.Resource
	}
	set := func(at uint64, changed ...*resource.Resource) batch { return batch{at, changed} }
	for name, c := range map[string]struct {
		local, remote []batch
		reached       int // number of local batches that the proxy has applied
	}{
		"same history":                                        {[]batch{set(2, x2)}, []batch{set(2, x2)}, 1},
		"the peer is behind":                                  {[]batch{set(2, x2), set(3, y2)}, []batch{set(2, x2)}, 1},
		"the peer is ahead":                                   {[]batch{set(2, x2)}, []batch{set(2, x2), set(3, y2)}, 1},
		"the peer merged two batches":                         {[]batch{set(2, x2), set(3, y2)}, []batch{set(3, x2, y2)}, 2},
		"the peer has half a batch":                           {[]batch{set(3, x2, y2)}, []batch{set(2, x2)}, 0},
		"no version in common":                                {[]batch{set(2, x2), set(4, y2, x3)}, []batch{set(3, x2, y2)}, 1},
		"a change that the peer lacks has the same watermark": {[]batch{set(2, x2), set(2, x3)}, []batch{set(2, x2)}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReplicas(t, x1, y1)
			sub := join(t, r.b, pool, "p")
			for _, b := range c.remote {
				r.b.Publish(change(b.changed...), mark(b.at))
			}
			ack(t, sub, next(t, sub), resource.Outcome{})
			r.exchange() // before the local changes, so that they must be matched later
			positions := []uint64{r.a.Position(pool)}
			for _, b := range c.local {
				r.a.Publish(change(b.changed...), mark(b.at))
				positions = append(positions, r.a.Position(pool))
			}
			last, done := r.a.Position(pool), c.reached == len(c.local)
			if got := r.a.Members(pool, nil, last); len(got) != 1 || got[0].Reached != positions[c.reached] {
				t.Errorf("members %+v, want one at position %d of %v", got, positions[c.reached], positions)
			}
			if v := r.a.Verdict(pool, names(x1, y1), 0); v.Total != 1 || v.IsLive() != done {
				t.Errorf("verdict %+v, want live: %t", v, done)
			}
			if p := r.a.Progress(pool, last, nil); p.Connected != 1 || (p.Running == 1) != done {
				t.Errorf("progress %+v, want running: %t", p, done)
			}
			if v := r.a.LocalVerdict(pool, nil, 0); v.Total != 0 {
				t.Errorf("the local verdict counts the remote proxy: %+v", v)
			}
		})
	}
}

// The replicas never have the same version. Each report must still advance all proxies, and carry only the
// proxies that changed.
func TestRemoteFleetAdvancesUnderChurn(t *testing.T) {
	const proxies = 2000
	r := newReplicas(t, res(t, "hot", "0"))
	var subs []*cache.Subscription
	for i := range proxies {
		subs = append(subs, join(t, r.b, pool, fmt.Sprint("p", i)))
	}
	r.exchange()
	for at := uint64(2); at < 12; at += 2 {
		route := res(t, fmt.Sprint("route", at), "1")
		r.a.Publish(change(route, res(t, "hot", fmt.Sprint(at))), mark(at))
		if v := r.a.Verdict(pool, names(route), 0); v.Total != proxies || v.Live != 0 {
			t.Fatalf("before the peer has position %d: %d of %d live", at, v.Live, v.Total)
		}
		r.b.Publish(change(route, res(t, "hot", fmt.Sprint(at+1))), mark(at+1))
		for _, sub := range subs {
			ack(t, sub, next(t, sub), resource.Outcome{})
		}
		r.exchange()
		if v := r.a.Verdict(pool, names(route), 0); v.Live != proxies {
			t.Fatalf("at position %d: %d of %d live", at, v.Live, v.Total)
		}
	}
	r.b.Publish(change(res(t, "hot", "last")), mark(20))
	ack(t, subs[7], next(t, subs[7]), resource.Outcome{})
	if got := r.fromB().Clients; len(got) != 1 || got[0].ID != "p7" || got[0].Details != nil {
		t.Errorf("after one ACK the report has %d clients, want p7 without details", len(got))
	}
	if got := r.fromA().Clients; len(got) > 0 {
		t.Errorf("replica a forwards %d clients of replica b", len(got))
	}
}

func TestRemoteStateAppearsInQueries(t *testing.T) {
	x := res(t, "x", "1")
	r := newReplicas(t, x)
	sub := join(t, r.b, pool, "p")
	sub.Report([]uint32{80}, fleet.Status{IssuerKeyID: "ab"})
	join(t, r.b, scope.Trust(), "registrar")
	events, stop := r.a.Observe()
	defer stop()
	<-events
	r.exchange()
	if len(events) == 0 {
		t.Error("observers were not notified")
	}
	if !r.a.Verdict(pool, names(x), 80).IsLive() || len(r.a.Verdict(pool, names(x), 81).Unbound) != 1 || r.a.Reported().Bindings == 0 {
		t.Error("the bound ports of the remote proxy are ignored")
	}
	if got := r.a.Proxies(); len(got) != 1 || !got[0].Current || !got[0].Remote || got[0].Status.IssuerKeyID != "ab" || len(r.a.Clients()) != 2 {
		t.Errorf("proxies %+v, clients %+v", got, r.a.Clients())
	}

	bad := res(t, "x", "2")
	r.b.Publish(change(bad), mark(2))
	ack(t, sub, next(t, sub), refused(bad))
	r.exchange()
	if v := r.a.Verdict(pool, names(x), 0); v.Refusing != 0 || v.Live != 0 {
		t.Errorf("the proxy rejects content that this replica lacks: %+v", v)
	}
	r.a.Publish(change(bad), mark(2))
	if diff := cmp.Diff(r.b.Reported().Refused, r.a.Reported().Refused, cmp.AllowUnexported(scope.Scope{})); diff != "" || r.a.Verdict(pool, names(x), 0).Refusing != 1 {
		t.Errorf("rejections (-own replica +other):\n%s", diff)
	}

	r.a.Merge("b", fleet.Report{Full: true})
	if diff := cmp.Diff([]string{"p@b-"}, listed(r.a)); diff != "" {
		t.Errorf("after replica b is gone (-want +got):\n%s", diff)
	}
}

func TestAgentWithStreamsToTwoReplicas(t *testing.T) {
	r, pod := newReplicas(t), res(t, "pod", "1")
	n, _ := scope.Node("n")
	for _, c := range []*cache.Cache{r.a, r.b} {
		c.Publish(map[scope.Scope]resource.Delta{scope.Mesh(): {}}, mark(1))
	}
	join(t, r.a, scope.Mesh(), "agent")
	sub := join(t, r.b, n, "agent")
	for _, c := range []*cache.Cache{r.a, r.b} {
		c.Publish(map[scope.Scope]resource.Delta{n: {Changed: []*resource.Resource{pod}}}, mark(2))
	}
	ack(t, sub, next(t, sub), refused(pod))
	r.exchange()
	for _, c := range []*cache.Cache{r.a, r.b} {
		if got := c.Proxies(); len(got) != 1 || got[0].Replica != "a" || len(got[0].Refused) != 1 {
			t.Errorf("want the agent once, with the rejection of its Node stream: %+v", got)
		}
	}
}

// The Applied condition of an AccessPolicy depends on this, whichever replica is the leader.
func TestEveryReplicaSeesTheProgressOfANode(t *testing.T) {
	r, pod := newReplicas(t), res(t, "pod", "1")
	sub := join(t, r.b, node, "agent")
	r.exchange()
	observers := map[*cache.Cache]<-chan struct{}{}
	for _, c := range []*cache.Cache{r.a, r.b} {
		c.Publish(map[scope.Scope]resource.Delta{node: {Changed: []*resource.Resource{pod}}}, mark(2))
		events, stop := c.Observe()
		t.Cleanup(stop)
		<-events
		observers[c] = events
	}
	snap := next(t, sub)
	for _, pending := range [][]resource.Name{names(pod), nil} {
		ack(t, sub, snap, resource.Outcome{Pending: pending})
		r.a.Merge("b", r.fromB())
		for c, events := range observers {
			if v := c.Verdict(node, names(pod), 0); v.IsLive() != (pending == nil) {
				t.Errorf("pending %v, own stream %t: got the verdict %+v", pending, c == r.b, v)
			}
			select {
			case <-events:
			default:
				t.Errorf("pending %v, own stream %t: the ACK did not notify the observer", pending, c == r.b)
			}
		}
	}
}

func TestScopeKnownOnlyFromAPeerIsNotServed(t *testing.T) {
	r := newReplicas(t)
	gateway, _ := scope.Gateway("shop", "web")
	r.b.Publish(map[scope.Scope]resource.Delta{gateway: {Changed: []*resource.Resource{res(t, "x", "1")}}}, mark(2))
	join(t, r.b, gateway, "p")
	r.exchange()
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := r.a.Subscribe(ctx, gateway, fleet.Peer{ID: "q"}, snapshot.ClientState{}, nil); !errors.Is(err, snapshot.ErrNotSynced) {
		t.Errorf("got %v, want %v", err, snapshot.ErrNotSynced)
	}
}

func TestMovingProxyGetsOnlyNewerDifferences(t *testing.T) {
	same, x1, x2, x3 := res(t, "same", "1"), res(t, "x", "1"), res(t, "x", "2"), res(t, "x", "3")
	r := newReplicas(t, same, x1)
	old := join(t, r.b, pool, "p")
	old.Report([]uint32{80}, fleet.Status{})
	r.b.Publish(change(x2), mark(2))
	last := next(t, old)
	ack(t, old, last, resource.Outcome{})
	r.exchange()
	bindings := r.a.Reported().Bindings

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	move := func() (*cache.Subscription, error) {
		return r.a.Subscribe(ctx, pool, fleet.Peer{ID: "p", PodUID: "p"}, snapshot.ClientState{Version: last.Version, Mark: last.Mark}, nil)
	}
	if _, err := move(); !errors.Is(err, snapshot.ErrBehind) {
		t.Fatalf("a replica with older configuration answered %v", err)
	}
	r.a.Publish(change(x3), mark(3)) // this replica never has the proxy's version
	sub, err := move()
	if err != nil {
		t.Fatal(err)
	}
	want := func(when, where string) {
		t.Helper()
		r.exchange()
		for _, c := range []*cache.Cache{r.a, r.b} {
			if v := c.Verdict(pool, names(same), 80); !cmp.Equal(listed(c), []string{where}) || !v.IsLive() {
				t.Errorf("%s: listed as %v, want %s; verdict %+v", when, listed(c), where, v)
			}
		}
	}
	want("before the first ACK", "p@b")
	if _, _, err := sub.Next(); !errors.Is(err, snapshot.ErrUnknownVersion) {
		t.Fatalf("got %v, want a request for the inventory", err)
	}
	if err := sub.Inventory([]snapshot.Ref{{Name: same.Name, Hash: same.Hash}, {Name: x2.Name, Hash: x2.Hash}}); err != nil {
		t.Fatal(err)
	}
	first := next(t, sub)
	if first.Full || !cmp.Equal(first.Changed, []*resource.Resource{x3}) || len(first.Removed) > 0 {
		t.Errorf("first snapshot %+v, want only the changed resource", first)
	}
	ack(t, sub, first, resource.Outcome{})
	want("with both streams open", "p@a")
	old.Close()
	want("after the old stream has ended", "p@a")
	if got := r.a.Reported().Bindings; got != bindings {
		t.Error("the move counts as a change of bound ports")
	}
}

func TestBookmarksCountOnlyForTheReplica(t *testing.T) {
	own := mark(5)
	own.Bookmarks = map[string]uint64{"routes": 9}
	if own.Behind(mark(9)) || !own.Behind(mark(10)) || mark(5).Behind(own) {
		t.Error("a bookmark must advance the replica's position, and not the position that it requires of others")
	}
}

func TestDeletedPodsAreForgotten(t *testing.T) {
	r := newReplicas(t)
	gone, draining := join(t, r.b, pool, "gone"), join(t, r.b, pool, "draining")
	join(t, r.b, pool, "running").Close()
	gone.Close()
	r.exchange()
	r.a.Forget("gone")
	r.a.Forget("draining")
	if diff := cmp.Diff([]string{"draining@b", "running@b-"}, listed(r.a)); diff != "" {
		t.Errorf("while a deleted pod is connected (-want +got):\n%s", diff)
	}
	draining.Close()
	r.exchange()
	if diff := cmp.Diff([]string{"running@b-"}, listed(r.a)); diff != "" {
		t.Errorf("after it has disconnected (-want +got):\n%s", diff)
	}
}
