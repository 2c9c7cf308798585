package cache_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/discovery/cache"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/snapshot"
)

func TestReportedTracksRejectionsAndPortChanges(t *testing.T) {
	a, a2, b := res(t, "a", "1"), res(t, "a", "2"), res(t, "b", "1")
	w := synced(cache.Config{}, change(a, b))
	s, u := subscribe(t, w, "p", snapshot.ClientState{}), subscribe(t, w, "q", snapshot.ClientState{})
	defer s.Close()
	defer u.Close()
	want := func(when string, bindings uint64, of ...*resource.Resource) {
		t.Helper()
		expected := fleet.Reported{Bindings: bindings}
		for _, r := range of {
			expected.Refused = append(expected.Refused, fleet.ScopeRejection{Scope: pool, Rejection: resource.Rejection{Name: r.Name, Hash: r.Hash, Detail: "no"}})
		}
		if diff := cmp.Diff(expected, w.Reported(), cmp.Comparer(func(x, y fleet.ScopeRejection) bool { return x.Scope == y.Scope && x.Rejection == y.Rejection })); diff != "" {
			t.Errorf("%s (-want +got):\n%s", when, diff)
		}
	}
	want("before any response", 0)
	both := resource.Outcome{Refused: append(refused(b).Refused, refused(a).Refused...)}
	ack(t, s, next(t, s), refused(b))
	want("first proxy rejects b", 0, b)
	ack(t, u, next(t, u), both)
	want("second proxy rejects a and b", 0, a, b)

	s.Report([]uint32{80}, fleet.Status{})
	want("ports were bound", 1, a, b)
	s.Report([]uint32{80}, fleet.Status{EnvoyVersion: "1", SVIDSerial: "2"})
	want("status changed but ports did not", 1, a, b)
	u.Report([]uint32{80, 81}, fleet.Status{})
	want("second proxy bound ports", 2, a, b)

	w.Publish(change(a2), resource.Watermark{})
	want("rejected resource a was replaced", 2, b)
	ack(t, s, next(t, s), resource.Outcome{})
	want("first proxy accepts everything", 2, b)
	ack(t, u, next(t, u), resource.Outcome{})
	want("both proxies accept everything", 2)

	// A third proxy lists a rejection in Subscribe and then disconnects.
	v := subscribe(t, w, "r", snapshot.ClientState{Version: w.Version(pool), Refused: []resource.Rejection{{Name: b.Name, Hash: b.Hash, Detail: "no"}}})
	want("new proxy subscribed with a rejection", 2, b)
	v.Close()
	want("rejecting proxy disconnected", 2, b)
	w.Publish(remove(b), resource.Watermark{})
	want("rejected resource b was removed", 2)
}
