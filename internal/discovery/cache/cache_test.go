package cache_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/discovery/cache"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var (
	pool = scope.SharedPool()
	t0   = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
)

func res(t testing.TB, name, content string) *resource.Resource {
	t.Helper()
	r, err := resource.New(name, wrapperspb.String(content))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func change(rs ...*resource.Resource) map[scope.Scope]resource.Delta {
	return map[scope.Scope]resource.Delta{pool: {Changed: rs}}
}

func remove(rs ...*resource.Resource) map[scope.Scope]resource.Delta {
	var d resource.Delta
	for _, r := range rs {
		d.Removed = append(d.Removed, r.Name)
	}
	return map[scope.Scope]resource.Delta{pool: d}
}

func synced(cfg cache.Config, deltas map[scope.Scope]resource.Delta) *cache.Cache {
	w := cache.New(cfg)
	w.Publish(deltas, resource.Watermark{})
	w.SetSynced()
	return w
}

func subscribe(t testing.TB, w *cache.Cache, id string, have snapshot.ClientState) *cache.Subscription {
	t.Helper()
	s, err := w.Subscribe(t.Context(), pool, fleet.Peer{ID: id}, have, nil)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// next returns the next snapshot and fails the test if there is none.
func next(t testing.TB, s *cache.Subscription) snapshot.Snapshot {
	t.Helper()
	snap, wait, err := s.Next()
	if err != nil || wait != nil {
		t.Fatalf("Next: wait %v, error %v; want a snapshot", wait != nil, err)
	}
	return snap
}

// idle fails the test if a snapshot is available.
func idle(t testing.TB, s *cache.Subscription) <-chan struct{} {
	t.Helper()
	snap, wait, err := s.Next()
	if err != nil || wait == nil {
		t.Fatalf("Next: %+v, error %v; want to wait", snap, err)
	}
	return wait
}

func ack(t testing.TB, s *cache.Subscription, snap snapshot.Snapshot, o resource.Outcome) {
	t.Helper()
	if err := s.Answer(snapshot.Response{Nonce: snap.Nonce, Version: snap.Version, Outcome: o}); err != nil {
		t.Fatal(err)
	}
}

func refused(r *resource.Resource) resource.Outcome {
	return resource.Outcome{Refused: []resource.Rejection{{Name: r.Name, Detail: "no"}}}
}

func names(rs ...*resource.Resource) []resource.Name {
	var out []resource.Name
	for _, r := range rs {
		out = append(out, r.Name)
	}
	return out
}

func TestSnapshotsContainCoalescedDeltas(t *testing.T) {
	a, b, b2, c := res(t, "a", "1"), res(t, "b", "1"), res(t, "b", "2"), res(t, "c", "1")
	w := synced(cache.Config{}, change(a, b))
	s := subscribe(t, w, "p", snapshot.ClientState{})
	defer s.Close()

	first := next(t, s)
	if !first.Full || !cmp.Equal(first.Changed, []*resource.Resource{a, b}) || first.Version != w.Version(pool) {
		t.Errorf("first snapshot %+v, want a full snapshot", first)
	}
	wait := idle(t, s)
	w.Publish(change(b2), resource.Watermark{})
	w.Publish(change(c), resource.Watermark{Epoch: 1})
	w.Publish(remove(a), resource.Watermark{Epoch: 2})
	<-wait
	idle(t, s) // the first snapshot is still in flight
	ack(t, s, first, resource.Outcome{})
	second := next(t, s)
	want := resource.Update{Version: w.Version(pool), Changed: []*resource.Resource{b2, c}, Removed: names(a), Mark: resource.Watermark{Epoch: 2}}
	if diff := cmp.Diff(want, second.Update); diff != "" {
		t.Errorf("coalesced changes (-want +got):\n%s", diff)
	}
	ack(t, s, second, resource.Outcome{})
	idle(t, s)

	w.Publish(change(a), resource.Watermark{})
	w.Publish(remove(a), resource.Watermark{})
	if snap, wait, err := s.Next(); wait == nil {
		t.Errorf("after a reverted change: got %+v, %v; want no snapshot", snap, err)
	}
	w.Publish(change(b), resource.Watermark{})
	w.Publish(change(b2), resource.Watermark{})
	idle(t, s)
	if v := w.Verdict(pool, names(b2), 0); !v.IsLive() {
		t.Errorf("reverted resource: %+v, want it live", v)
	}
}

func TestResume(t *testing.T) {
	a, a2, b := res(t, "a", "1"), res(t, "a", "2"), res(t, "b", "1")
	w := synced(cache.Config{}, change(a, b))
	s := subscribe(t, w, "p", snapshot.ClientState{})
	v1 := next(t, s)
	ack(t, s, v1, resource.Outcome{})
	s.Close()

	t.Run("the current version gets an empty snapshot", func(t *testing.T) {
		s := subscribe(t, w, "p", snapshot.ClientState{Version: v1.Version})
		defer s.Close()
		if got := next(t, s); got.Full || len(got.Changed)+len(got.Removed) != 0 || got.Version != v1.Version {
			t.Errorf("got %+v", got)
		}
	})
	w.Publish(change(a2), resource.Watermark{})
	t.Run("a previously sent version gets a delta", func(t *testing.T) {
		s := subscribe(t, w, "p", snapshot.ClientState{Version: v1.Version})
		defer s.Close()
		if got := next(t, s); got.Full || !cmp.Equal(got.Changed, []*resource.Resource{a2}) {
			t.Errorf("got %+v", got)
		}
	})
	t.Run("an unknown version gets a delta from the inventory", func(t *testing.T) {
		s := subscribe(t, w, "p", snapshot.ClientState{Version: "unknown version"})
		defer s.Close()
		if err := s.Inventory(nil); !errors.Is(err, snapshot.ErrUnexpectedResponse) {
			t.Errorf("unsolicited inventory: %v, want ErrAnswer", err)
		}
		if _, _, err := s.Next(); !errors.Is(err, snapshot.ErrUnknownVersion) {
			t.Fatalf("Next: %v, want ErrUnknownVersion", err)
		}
		wait := idle(t, s)
		gone := res(t, "gone", "1")
		refs := []snapshot.Ref{{Name: a.Name, Hash: a.Hash}, {Name: b.Name, Hash: b.Hash}, {Name: gone.Name, Hash: gone.Hash}}
		if err := s.Inventory(refs); err != nil {
			t.Fatal(err)
		}
		<-wait
		got := next(t, s)
		want := resource.Update{Version: w.Version(pool), Changed: []*resource.Resource{a2}, Removed: names(gone)}
		if diff := cmp.Diff(want, got.Update); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
		if err := s.Inventory(nil); !errors.Is(err, snapshot.ErrUnexpectedResponse) {
			t.Errorf("a second inventory: %v", err)
		}
	})
}

func TestSubscribePreconditions(t *testing.T) {
	gw, err := scope.Gateway("ns", "gw")
	if err != nil {
		t.Fatal(err)
	}
	mark := func(n uint64) resource.Watermark {
		return resource.Watermark{Positions: map[string]uint64{"routes": n}}
	}
	tests := map[string]struct {
		prepare func(*cache.Cache)
		scope   scope.Scope
		want    error
	}{
		"no scope":                             {func(w *cache.Cache) { w.SetSynced() }, scope.Scope{}, scope.ErrInvalid},
		"source not synced":                    {func(w *cache.Cache) { w.Publish(change(), mark(9)) }, pool, snapshot.ErrNotSynced},
		"a source behind the subscriber":       {func(w *cache.Cache) { w.Publish(change(), mark(4)); w.SetSynced() }, pool, snapshot.ErrBehind},
		"unknown Gateway":                      {func(w *cache.Cache) { w.Publish(change(), mark(9)); w.SetSynced() }, gw, snapshot.ErrNotSynced},
		"empty shared pool":                    {func(w *cache.Cache) { w.Publish(nil, mark(9)); w.SetSynced() }, pool, nil},
		"source at the subscriber's watermark": {func(w *cache.Cache) { w.Publish(nil, mark(5)); w.SetSynced() }, pool, nil},
		"Gateway without resources":            {func(w *cache.Cache) { w.Publish(map[scope.Scope]resource.Delta{gw: {}}, mark(5)); w.SetSynced() }, gw, nil},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			w := cache.New(cache.Config{})
			tt.prepare(w)
			ctx, cancel := context.WithCancel(t.Context())
			cancel()
			s, err := w.Subscribe(ctx, tt.scope, fleet.Peer{ID: "p"}, snapshot.ClientState{Mark: mark(5)}, nil)
			if !errors.Is(err, tt.want) {
				t.Fatalf("error %v, want %v", err, tt.want)
			}
			if err == nil {
				s.Close()
			}
		})
	}
	t.Run("waits for the source", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			w := cache.New(cache.Config{})
			done := make(chan error)
			go func() {
				s, err := w.Subscribe(t.Context(), pool, fleet.Peer{ID: "p"}, snapshot.ClientState{Mark: mark(5)}, nil)
				if err == nil {
					s.Close()
				}
				done <- err
			}()
			w.Publish(nil, mark(4))
			w.SetSynced()
			synctest.Wait()
			select {
			case err := <-done:
				t.Fatalf("Subscribe returned while the cache was behind the subscriber: %v", err)
			default:
			}
			w.Publish(nil, mark(5))
			if err := <-done; err != nil {
				t.Error(err)
			}
		})
	})
}

func TestAcksAndNacks(t *testing.T) {
	a, b, a2 := res(t, "a", "1"), res(t, "b", "1"), res(t, "a", "2")
	w := synced(cache.Config{}, change(a, b))
	s, other := subscribe(t, w, "p", snapshot.ClientState{}), subscribe(t, w, "q", snapshot.ClientState{})
	defer s.Close()
	defer other.Close()
	live := func(want int, rs ...*resource.Resource) {
		t.Helper()
		if v := w.Verdict(pool, names(rs...), 0); v.Live != want {
			t.Errorf("%v live in %d, want %d: %+v", names(rs...), v.Live, want, v)
		}
	}

	first := next(t, s)
	for name, bad := range map[string]snapshot.Response{
		"no nonce":        {Version: first.Version},
		"unsent nonce":    {Nonce: first.Nonce + 1, Version: first.Version},
		"another version": {Nonce: first.Nonce, Version: "x"},
	} {
		if err := s.Answer(bad); !errors.Is(err, snapshot.ErrUnexpectedResponse) {
			t.Errorf("%s: error %v", name, err)
		}
	}
	live(0, a)
	ack(t, s, first, refused(a))
	ack(t, other, next(t, other), resource.Outcome{Pending: names(b)})
	live(1, a)
	live(1, b)
	live(0, a, b)
	live(0, res(t, "absent", ""))
	live(2)
	if v := w.Verdict(pool, names(a), 0); v.Total != 2 || len(v.Refused) != 1 || v.Refused[0].Proxy != "p" || v.Refused[0].Hash != a.Hash || v.Refused[0].Detail != "no" {
		t.Errorf("got %+v, want a rejection by p", v)
	}
	idle(t, s) // a rejected resource is not resent

	// For the same version, an ACK replaces a NACK and vice versa.
	ack(t, s, first, resource.Outcome{})
	live(2, a)
	ack(t, s, first, refused(a))
	live(1, a)

	// Resource a changes and then reverts to the rejected content, so it is not resent.
	c := res(t, "c", "1")
	w.Publish(change(a2), resource.Watermark{})
	w.Publish(change(a, c), resource.Watermark{})
	second := next(t, s)
	if !cmp.Equal(second.Changed, []*resource.Resource{c}) {
		t.Errorf("sent %+v, want only c", second.Changed)
	}
	ack(t, s, second, refused(a))
	live(1, b) // the other proxy still reports b as warming
	live(0, a)

	// A NACK for content that has since been replaced is ignored.
	w.Publish(change(res(t, "c", "2")), resource.Watermark{})
	ack(t, s, second, refused(c))
	if got := w.Proxies()[0].Refused; len(got) != 0 {
		t.Errorf("rejections %+v, want none", got)
	}
	// A NACK for an older snapshot is ignored.
	third := next(t, s)
	ack(t, s, third, resource.Outcome{})
	ack(t, s, first, refused(b))
	live(1, b)
	if p := w.Proxies()[0]; !p.Current || p.Version != w.Version(pool) {
		t.Errorf("p is %+v, want it current", p)
	}
}

func TestPorts(t *testing.T) {
	a := res(t, "a", "1")
	w := synced(cache.Config{}, change(a))
	s := subscribe(t, w, "p", snapshot.ClientState{})
	defer s.Close()
	ack(t, s, next(t, s), resource.Outcome{})
	if v := w.Verdict(pool, names(a), 443); v.IsLive() || len(v.Unbound) != 1 {
		t.Errorf("verdict %+v, want the port missing", v)
	}
	events, stop := w.Observe()
	defer stop()
	s.Report([]uint32{80, 443}, fleet.Status{SVIDSerial: "1"})
	<-events
	if v := w.Verdict(pool, names(a), 443); !v.IsLive() {
		t.Errorf("verdict %+v, want it live", v)
	}
	s.Report([]uint32{80, 443}, fleet.Status{SVIDSerial: "1"})
	select {
	case <-events:
		t.Error("an unchanged status report notified observers")
	default:
	}
}

func TestNewStreamSupersedesOldStream(t *testing.T) {
	a, b := res(t, "a", "1"), res(t, "b", "1")
	w := synced(cache.Config{}, change(a))
	old := subscribe(t, w, "p", snapshot.ClientState{})
	first := next(t, old)
	ack(t, old, first, resource.Outcome{})
	wait := idle(t, old)

	young := subscribe(t, w, "p", snapshot.ClientState{Version: first.Version})
	defer young.Close()
	<-wait
	if _, _, err := old.Next(); !errors.Is(err, snapshot.ErrSuperseded) {
		t.Errorf("the old stream's Next: %v", err)
	}
	if err := old.Answer(snapshot.Response{Nonce: 1, Version: first.Version}); !errors.Is(err, snapshot.ErrSuperseded) {
		t.Errorf("the old stream's Answer: %v", err)
	}
	old.Report([]uint32{1}, fleet.Status{})
	old.Close()
	if v := w.Verdict(pool, names(a), 0); !v.IsLive() {
		t.Errorf("during take-over %+v, want it live throughout", v)
	}
	w.Publish(change(b), resource.Watermark{})
	if got := next(t, young); !cmp.Equal(got.Changed, []*resource.Resource{b}) {
		t.Errorf("the new stream got %+v, want the difference", got)
	}
	oldest := subscribe(t, w, "p", snapshot.ClientState{Version: first.Version})
	defer oldest.Close()
	ack(t, oldest, next(t, oldest), resource.Outcome{})
	if v := w.Verdict(pool, names(b), 0); !v.IsLive() {
		t.Errorf("answered: %+v, want it live", v)
	}
	back := subscribe(t, w, "p", snapshot.ClientState{Version: first.Version})
	defer back.Close()
	if v := w.Verdict(pool, names(b), 0); v.Total != 1 || v.Live != 0 {
		t.Errorf("after takeover by a stream with an older version: %+v", v)
	}
	ps := w.Proxies()
	if len(ps) != 1 || !ps[0].Connected || len(ps[0].BoundPorts) != 0 {
		t.Errorf("proxies %+v, want one, connected", ps)
	}
}

func TestReconnectedProxyIsNotCountedUntilItResponds(t *testing.T) {
	a := res(t, "a", "1")
	w := synced(cache.Config{}, change(a))
	s := subscribe(t, w, "p", snapshot.ClientState{})
	first := next(t, s)
	ack(t, s, first, refused(a))
	s.Close()
	if v := w.Verdict(pool, names(a), 0); v.Total != 0 || len(v.Laggards) != 1 || v.Laggards[0].Reason != fleet.LagNotConnected {
		t.Errorf("after disconnecting: %+v", v)
	}
	s = subscribe(t, w, "p", snapshot.ClientState{Version: first.Version, Refused: []resource.Rejection{{Name: a.Name, Hash: a.Hash}}})
	defer s.Close()
	if v := w.Verdict(pool, names(a), 0); v.Total != 0 || len(v.Laggards) != 1 || v.Laggards[0].Reason != fleet.LagNoAck {
		t.Errorf("after reconnecting: %+v", v)
	}
	if got := w.Proxies()[0].Refused; len(got) != 1 || got[0].Detail != "no" {
		t.Errorf("rejections %+v, want the earlier detail preserved", got)
	}
	ack(t, s, next(t, s), refused(a))
	if v := w.Verdict(pool, names(a), 0); v.Total != 1 || v.Live != 0 || len(v.Refused) != 1 {
		t.Errorf("answered: %+v", v)
	}
}

func TestLaggards(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := res(t, "a", "1"), res(t, "b", "1")
		w := synced(cache.Config{AckDeadline: 30 * time.Second, Retention: time.Minute}, change(a, b))
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- w.Run(ctx) }()
		defer func() { cancel(); <-done }()
		lag := func(id, want string) {
			t.Helper()
			synctest.Wait()
			for _, p := range w.Proxies() {
				if p.ID == id && p.Laggard != want {
					t.Errorf("at %s, %s is laggard %q, want %q", time.Now(), id, p.Laggard, want)
				}
			}
		}
		slow, warm := subscribe(t, w, "slow", snapshot.ClientState{}), subscribe(t, w, "warm", snapshot.ClientState{})
		mute := subscribe(t, w, "mute", snapshot.ClientState{Version: "unknown"})
		s1, s2 := next(t, slow), next(t, warm)
		if _, _, err := mute.Next(); !errors.Is(err, snapshot.ErrUnknownVersion) {
			t.Fatal(err)
		}
		ack(t, warm, s2, resource.Outcome{Pending: names(a)})
		time.Sleep(29 * time.Second)
		lag("slow", "")
		lag("warm", "")
		lag("mute", "")
		ack(t, warm, s2, resource.Outcome{Pending: names(a, b)})
		events, stop := w.Observe()
		defer stop()
		<-events // initial signal
		<-events // the ACK deadline passed
		lag("slow", fleet.LagNoAck)
		lag("warm", fleet.LagPending)
		lag("mute", fleet.LagNoAck)
		if v := w.Verdict(pool, names(a), 0); v.Total != 0 || len(v.Laggards) != 3 {
			t.Errorf("resource warming past the deadline: %+v", v)
		}
		if v := w.Verdict(pool, names(b), 0); v.Total != 1 || v.Live != 0 {
			t.Errorf("resource warming within the deadline: %+v", v)
		}
		ack(t, warm, s2, resource.Outcome{})
		ack(t, slow, s1, resource.Outcome{})
		lag("slow", "")
		lag("warm", "")
		if v := w.Verdict(pool, names(a, b), 0); v.Live != 2 {
			t.Errorf("caught up: %+v", v)
		}
		slow.Close()
		warm.Close()
		mute.Close()
		time.Sleep(59 * time.Second)
		if got := len(w.Proxies()); got != 3 {
			t.Errorf("%d proxies are listed, want 3", got)
		}
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if got := len(w.Proxies()); got != 0 {
			t.Errorf("%d proxies are listed after the retention period, want 0", got)
		}
	})
}

func TestDisconnectedProxiesAndTombstonesAreBounded(t *testing.T) {
	now := t0
	w := synced(cache.Config{MaxDisconnected: 3, Tombstones: 5, Versions: 2, Now: func() time.Time { now = now.Add(1); return now }}, change())
	for i := range 10 {
		subscribe(t, w, fmt.Sprintf("p%d", i), snapshot.ClientState{}).Close()
	}
	var ids []string
	for _, p := range w.Proxies() {
		ids = append(ids, p.ID)
	}
	if want := []string{"p7", "p8", "p9"}; !slices.Equal(ids, want) {
		t.Errorf("remembered %v, want %v", ids, want)
	}
	// A subscriber that needs discarded tombstones is asked for its inventory.
	s := subscribe(t, w, "p", snapshot.ClientState{})
	defer s.Close()
	ack(t, s, next(t, s), resource.Outcome{})
	for i := range 100 {
		r := res(t, fmt.Sprint(i), "")
		w.Publish(change(r), resource.Watermark{})
		w.Publish(remove(r), resource.Watermark{})
	}
	w.Publish(change(res(t, "a", "")), resource.Watermark{})
	if _, _, err := s.Next(); !errors.Is(err, snapshot.ErrUnknownVersion) {
		t.Errorf("Next: %v, want ErrUnknownVersion", err)
	}
}

func TestProgressCountsConnectedProxies(t *testing.T) {
	a, b := res(t, "a", "1"), res(t, "b", "1")
	now := t0
	answered := time.Time{} // time of the connected proxy's last response
	w := synced(cache.Config{Now: func() time.Time { return now }}, change(a))
	s := subscribe(t, w, "p", snapshot.ClientState{})
	defer s.Close()
	subscribe(t, w, "gone", snapshot.ClientState{}).Close()
	answer := func(snap snapshot.Snapshot, o resource.Outcome) {
		t.Helper()
		now = now.Add(time.Second)
		answered = now
		ack(t, s, snap, o)
		now = now.Add(time.Second)
	}
	standing := func(position uint64, want fleet.Progress, of ...*resource.Resource) {
		t.Helper()
		want.At = answered
		if diff := cmp.Diff(want, w.Progress(pool, position, names(of...))); diff != "" {
			t.Errorf("progress for %v at position %d (-want +got):\n%s", names(of...), position, diff)
		}
	}
	one := w.Position(pool)
	standing(one, fleet.Progress{Connected: 1}, a)
	first := next(t, s)
	answer(first, resource.Outcome{Pending: names(a)})
	standing(one, fleet.Progress{Connected: 1, Differed: 1}, a)
	answer(first, resource.Outcome{})
	standing(one, fleet.Progress{Connected: 1, Reached: 1, Running: 1, Differed: 1}, a)
	w.Publish(change(a), resource.Watermark{})
	if got := w.Position(pool); got != one {
		t.Errorf("publishing an unchanged resource moved the position from %d to %d", one, got)
	}
	w.Publish(change(b), resource.Watermark{})
	two := w.Position(pool)
	standing(two, fleet.Progress{Connected: 1, Differed: 1}, b)
	standing(one, fleet.Progress{Connected: 1, Reached: 1, Running: 1, Differed: 1}, a)
	standing(one, fleet.Progress{Connected: 1, Reached: 1, Differed: 1}, a, b)
	answer(next(t, s), resource.Outcome{Refused: []resource.Rejection{{Name: b.Name}}})
	standing(two, fleet.Progress{Connected: 1, Reached: 1, Refused: names(b), Differed: 1}, a, b)
	standing(two, fleet.Progress{Connected: 1, Reached: 1, Running: 1, Differed: 1}, a)
	w.Publish(remove(b), resource.Watermark{})
	standing(two, fleet.Progress{Connected: 1, Reached: 1, Running: 1, Differed: 1}, a, b)
	if got := w.Position(scope.Scope{}); got != 0 {
		t.Errorf("position of the zero scope is %d, want 0", got)
	}
	if got := w.Progress(scope.Scope{}, 0, nil); got.Connected != 0 {
		t.Errorf("progress of the zero scope is %+v, want no proxies", got)
	}
}

func TestProgressReportsSizeOfFirstDelta(t *testing.T) {
	a, b := res(t, "a", "1"), res(t, "b", "1")
	w := synced(cache.Config{}, change(a))
	old := subscribe(t, w, "p", snapshot.ClientState{})
	version := next(t, old).Version
	old.Close()
	for want, r := range []*resource.Resource{a, b} {
		w.Publish(change(r), resource.Watermark{})
		s := subscribe(t, w, "p", snapshot.ClientState{Version: version})
		next(t, s)
		if got := w.Progress(pool, 0, nil).Differed; got != want {
			t.Errorf("first snapshot changed %d resources, want %d", got, want)
		}
		s.Close()
	}
}
