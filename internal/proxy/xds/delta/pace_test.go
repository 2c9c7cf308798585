package delta

import (
	"slices"
	"strconv"
	"testing"
	"time"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/resource"
)

func withChains(t *testing.T, name, content string, n int) *resource.Resource {
	var l listenerv3.Listener
	if err := proto.Unmarshal(listenerRes(t, name, content).Payload, &l); err != nil {
		t.Fatal(err)
	}
	for i := range n {
		l.FilterChains = append(l.FilterChains, &listenerv3.FilterChain{Name: "table|host|" + strconv.Itoa(i)})
	}
	l.FilterChainMatcher = &matchv3.Matcher{OnNoMatch: new(wire.Packer).UseChain(strconv.Itoa(n))}
	return mustNew(t, name, &l)
}

func TestNewChainsAreBatchedWithinTheBudget(t *testing.T) {
	const drainTime = 10 * time.Minute
	b, s := newFixture(t, 1), set{}
	b.tracker.CopyBudget = 64 << 20
	b.connect()
	apply := func(list ...*resource.Resource) []string {
		for _, r := range list {
			s.put(r)
		}
		b.sent = nil
		b.tracker.Update(b.diff(s, false))
		b.settle()
		return b.sent
	}
	scope := scopeRes(t, "s", "c", "1")
	apply(clusterRes(t, "c", "1"), endpointsRes(t, "c", "1"), scope, withChains(t, "large", "1", 300), withChains(t, "small", "1", 1))

	var held int64
	for i := range 300 { // a new host every two seconds, for the whole drain time
		b.tracker.Elapse(2*time.Second, drainTime)
		next := withChains(t, "large", "1", 301+i)
		if len(apply(next)) > 0 {
			held += copySize(next)
		}
	}
	if budget := b.tracker.CopyBudget; held < budget*9/10 || held > budget*11/10 {
		t.Errorf("Envoy holds %d bytes of replaced listeners, want about %d", held, budget)
	}

	delete(s, scope.Name)
	waiting := withChains(t, "large", "1", 700)
	if got, want := apply(waiting, withChains(t, "small", "1", 2)), []string{"listener small", "scope -s"}; !slices.Equal(got, want) {
		t.Errorf("beside a delayed listener, sent %q, want %q", got, want)
	}
	if got := b.tracker.Pending(); !slices.Equal(got, []resource.Name{waiting.Name}) {
		t.Errorf("pending: got %v, want the delayed listener", got)
	}
	if got := apply(withChains(t, "large", "1", 500)); !slices.Contains(got, "listener large") {
		t.Errorf("for removed filter chains, sent %q", got)
	}
	if got := apply(withChains(t, "large", "2", 700)); !slices.Contains(got, "listener large") {
		t.Errorf("for a changed filter chain, sent %q", got)
	}
	apply(withChains(t, "large", "2", 701))
	b.tracker.Elapse(drainTime, drainTime)
	if got := apply(); !slices.Contains(got, "listener large") || len(b.tracker.Pending()) > 0 {
		t.Errorf("after the drain time, sent %q, and %v is pending", got, b.tracker.Pending())
	}
}

func TestANewChainWaitsUntilItsCopyFits(t *testing.T) {
	const drainTime = 10 * time.Minute
	b, s := newFixture(t, 1), set{}
	b.tracker.CopyBudget = 64 << 20
	b.connect()
	sends := func(r *resource.Resource) bool {
		s.put(r)
		b.sent = nil
		b.tracker.Update(b.diff(s, false))
		b.settle()
		return slices.Contains(b.sent, "listener large")
	}
	s.put(clusterRes(t, "c", "1"))
	s.put(endpointsRes(t, "c", "1"))
	s.put(scopeRes(t, "s", "c", "1"))
	first := withChains(t, "large", "1", 300)
	sends(first)

	b.tracker.SetFreeHeap(copySize(first) - 1)
	next := withChains(t, "large", "1", 301)
	for range 3 {
		if sends(next) || !b.tracker.IsPacing() {
			t.Fatal("the new chain does not wait, although its copy does not fit")
		}
		b.tracker.Elapse(drainTime, drainTime)
	}
	b.tracker.SetFreeHeap(copySize(first))
	b.tracker.Elapse(time.Second, drainTime)
	if !sends(next) {
		t.Error("the new chain still waits, although its copy fits")
	}
	b.tracker.SetFreeHeap(-1)
	if !sends(withChains(t, "large", "2", 301)) {
		t.Error("a changed filter chain waits for a full Envoy")
	}
}
