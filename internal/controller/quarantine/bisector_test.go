package quarantine_test

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/controller/quarantine"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing"
)

// bench simulates the routing graph and Envoy for one shared resource and its probe. Either is
// rejected while it contains a bad version of a route.
type bench struct {
	t        *testing.T
	name     resource.Name
	objects  map[object.Key]*gatewayv1.HTTPRoute
	bisector *quarantine.Bisector
	running  map[object.Key]*gatewayv1.HTTPRoute // last accepted content of the original
	tries    int                                 // number of probes answered
	parents  []object.Key                        // origins of the resource other than its routes
}

// route encodes the version in the hostname, and in the generation for easy access.
func route(i, version int) *gatewayv1.HTTPRoute {
	return &gatewayv1.HTTPRoute{
		ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("r%03d", i), Generation: int64(version)},
		Spec:       gatewayv1.HTTPRouteSpec{Hostnames: []gatewayv1.Hostname{gatewayv1.Hostname(fmt.Sprintf("v%d.example", version))}},
	}
}

func key(i int) object.Key {
	return object.Key{Kind: object.HTTPRoute, Namespace: "default", Name: fmt.Sprintf("r%03d", i)}
}

// bad reports whether r has an odd version, which the simulated Envoy rejects.
func bad(r *gatewayv1.HTTPRoute) bool { return r != nil && r.Generation%2 == 1 }

// gone is the version of a deleted object.
const gone = -1

func newBench(t *testing.T, n int) *bench {
	t.Helper()
	b := &bench{t: t, name: resource.Name{TypeURL: "t", Name: "shared"}, objects: map[object.Key]*gatewayv1.HTTPRoute{}}
	for i := range n {
		b.objects[key(i)] = route(i, 0)
	}
	b.bisector = quarantine.New(b.newest)
	b.running = b.content(nil)
	return b
}

func (b *bench) newest(k object.Key) object.Object {
	if o := b.objects[k]; o != nil {
		return o
	}
	return nil
}

// held returns the fallback of each quarantined route.
func (b *bench) held() map[object.Key]object.Object {
	out := map[object.Key]object.Object{}
	for k, v := range b.bisector.Entries() {
		out[k] = v.Fallback
	}
	return out
}

// content returns the resource's routes with the held versions substituted.
func (b *bench) content(held map[object.Key]object.Object) map[object.Key]*gatewayv1.HTTPRoute {
	out := maps.Clone(b.objects)
	for k, o := range held {
		if _, exists := b.objects[k]; !exists {
			continue
		}
		if o == nil {
			delete(out, k)
		} else {
			out[k] = o.(*gatewayv1.HTTPRoute)
		}
	}
	return out
}

func build(name resource.Name, content map[object.Key]*gatewayv1.HTTPRoute) *resource.Resource {
	r := &resource.Resource{Name: name, Origin: slices.SortedFunc(maps.Keys(content), object.Key.Compare)}
	text := ""
	for _, k := range r.Origin {
		text += fmt.Sprintf("%s=%d ", k, content[k].Generation)
	}
	r.Hash = sha256.Sum256([]byte(text))
	return r
}

func (b *bench) original() *resource.Resource {
	r := build(b.name, b.content(b.held()))
	r.Origin = append(r.Origin, b.parents...)
	return r
}

func (b *bench) change(versions map[int]int) {
	edits := map[object.Key]quarantine.Edit{}
	for i, v := range versions {
		e := quarantine.Edit{Before: b.newest(key(i))}
		if v == gone {
			delete(b.objects, key(i))
			delete(b.running, key(i))
		} else {
			b.objects[key(i)] = route(i, v)
			e.After = b.objects[key(i)]
		}
		edits[key(i)] = e
	}
	before := b.bisector.Changed(edits)
	b.bisector.Rebuilt([]*resource.Resource{b.original()}, before)
	b.requireNoRouteLost()
}

func (b *bench) answer(content map[object.Key]*gatewayv1.HTTPRoute) (quarantine.Answer, string) {
	for _, k := range slices.SortedFunc(maps.Keys(content), object.Key.Compare) {
		if bad(content[k]) {
			return quarantine.Rejected, "bad " + k.Name
		}
	}
	return quarantine.Accepted, ""
}

func (b *bench) askOriginal(resource.Name) (quarantine.Answer, string) {
	content := b.content(b.held())
	a, detail := b.answer(content)
	if a == quarantine.Accepted {
		b.running = content
	}
	return a, detail
}

func (b *bench) askProbe(resource.Name) (quarantine.Answer, string) {
	_, held, ok := b.bisector.Probe()
	if !ok {
		b.t.Fatal("asked about a probe while no bisection is running")
	}
	b.tries++
	return b.answer(b.content(held))
}

// requireNoRouteLost checks the invariant that bisection never removes a working route.
func (b *bench) requireNoRouteLost() {
	b.t.Helper()
	for k, v := range b.bisector.Entries() {
		fallback, _ := v.Fallback.(*gatewayv1.HTTPRoute)
		switch {
		case b.objects[k] == nil: // restored entry whose object may still arrive
		case !bad(b.objects[k]):
			b.t.Fatalf("%s is valid but quarantined", k)
		case bad(fallback):
			b.t.Fatalf("the fallback of %s is rejected too", k)
		case fallback == nil && b.running[k] != nil:
			b.t.Fatalf("%s is left out though Envoy runs an earlier version of it", k)
		}
	}
}

func (b *bench) step() bool {
	b.t.Helper()
	if a, _ := b.askOriginal(b.name); a == quarantine.Rejected {
		b.bisector.NoteRejected(b.original())
	}
	more := b.bisector.Step(b.askOriginal, b.askProbe)
	b.requireNoRouteLost()
	return more
}

func (b *bench) settle() {
	b.t.Helper()
	for range 10_000 {
		if !b.step() {
			if a, _ := b.askOriginal(b.name); a != quarantine.Accepted {
				b.t.Fatal("bisection ended but the resource is still rejected")
			}
			return
		}
	}
	b.t.Fatal("bisection does not end")
}

func (b *bench) quarantined() []string {
	out := []string{}
	for k := range b.bisector.Entries() {
		out = append(out, k.Name)
	}
	slices.Sort(out)
	return out
}

// badRoutes returns the routes that should be quarantined.
func (b *bench) badRoutes() []string {
	out := []string{}
	for k, o := range b.objects {
		if bad(o) {
			out = append(out, k.Name)
		}
	}
	slices.Sort(out)
	return out
}

func (b *bench) requireOnlyBadQuarantined(context string) {
	b.t.Helper()
	if got, want := b.quarantined(), b.badRoutes(); !slices.Equal(got, want) {
		b.t.Fatalf("%s: quarantined %v, want %v", context, got, want)
	}
}

// requireFallback checks that route i is quarantined and pinned to version, or omitted if version is
// gone.
func (b *bench) requireFallback(i int, version int64) {
	b.t.Helper()
	v, ok := b.bisector.Entries()[key(i)]
	if !ok {
		b.t.Fatalf("%s is not quarantined; quarantined: %v", key(i), b.quarantined())
	}
	got := int64(gone)
	if fallback, ok := v.Fallback.(*gatewayv1.HTTPRoute); ok {
		got = fallback.Generation
	}
	if got != version {
		b.t.Fatalf("%s is held at version %d, want %d", key(i), got, version)
	}
}

func TestBadRouteFallsBackToLastGoodVersion(t *testing.T) {
	b := newBench(t, 5)
	b.change(map[int]int{3: 1})
	b.settle()
	b.requireOnlyBadQuarantined("after the edit")
	b.requireFallback(3, 0)
	if v := b.bisector.Entries()[key(3)]; v.Detail != "bad r003" || v.Resource != b.name {
		t.Fatalf("quarantined for %s: %q", v.Resource, v.Detail)
	}
}

func TestFixReleasesRoute(t *testing.T) {
	b := newBench(t, 3)
	b.change(map[int]int{1: 1})
	b.settle()
	b.change(map[int]int{1: 2})
	b.settle()
	b.requireOnlyBadQuarantined("after the fix")
}

// The fallback must remain the running version, not the rejected one that the edit replaces.
func TestFurtherBadEditsKeepFallback(t *testing.T) {
	b := newBench(t, 3)
	for _, version := range []int{1, 3, 5} {
		b.change(map[int]int{1: version})
		b.settle()
		b.requireFallback(1, 0)
	}
}

func TestEntryLastsWhileContentIsUnchanged(t *testing.T) {
	b := newBench(t, 3)
	b.change(map[int]int{1: 1})
	b.settle()
	tries := b.tries
	relabeled := route(1, 1)
	relabeled.Labels, relabeled.Generation = map[string]string{"team": "red"}, 7
	before := b.newest(key(1))
	b.objects[key(1)] = relabeled
	b.bisector.Rebuilt([]*resource.Resource{b.original()}, b.bisector.Changed(map[object.Key]quarantine.Edit{key(1): {Before: before, After: relabeled}}))
	b.settle()
	b.requireFallback(1, 0)
	if b.tries != tries {
		t.Errorf("%d more probes after a label-only change", b.tries-tries)
	}
}

func TestRejectedNewRouteIsOmitted(t *testing.T) {
	b := newBench(t, 2)
	b.change(map[int]int{7: 1, 8: 2})
	b.settle()
	b.requireOnlyBadQuarantined("after adding routes")
	b.requireFallback(7, gone)
}

func TestDeletionDropsEntry(t *testing.T) {
	b := newBench(t, 3)
	b.change(map[int]int{1: 1})
	b.settle()
	b.change(map[int]int{1: gone})
	b.settle()
	b.requireOnlyBadQuarantined("after it was deleted")
}

// Edits can arrive faster than proxies respond. The fallback must survive a long run of them.
func TestManyBadEditsFallBackToVersionBeforeThem(t *testing.T) {
	b := newBench(t, 3)
	for i := range 40 {
		b.change(map[int]int{1: 1 + 2*i})
	}
	b.settle()
	b.requireFallback(1, 0)
}

// The first version that a restarted controller sees is probably the one that proxies run.
func TestHistoryRetainsFirstVersionAfterRestart(t *testing.T) {
	b := newBench(t, 0)
	b.change(map[int]int{0: 2, 1: 2, 2: 2})
	for i := range 40 {
		b.change(map[int]int{1: 1 + 2*i})
	}
	b.settle()
	b.requireOnlyBadQuarantined("after the edits")
	b.requireFallback(1, 2)
}

func TestFallbackIsNewestAcceptedVersion(t *testing.T) {
	cases := map[string]struct {
		edits []int
		want  int64
	}{
		"previous version, although unconfirmed":       {[]int{2, 3}, 2},
		"older version if the previous one is bad too": {[]int{1, 3}, 0},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, 3)
			for _, version := range c.edits {
				b.change(map[int]int{1: version})
			}
			b.settle()
			b.requireFallback(1, c.want)
		})
	}
}

// A controller that has just started knows no earlier version: every route is a suspect.
func TestFindsBadRoutesWithoutHistory(t *testing.T) {
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 1))
		n := 2 + random.IntN(100)
		b := newBench(t, n)
		b.running = nil // a new process does not know what Envoy runs
		for i := range n {
			if random.IntN(20) == 0 {
				b.objects[key(i)] = route(i, 1)
			}
		}
		b.settle()
		b.requireOnlyBadQuarantined(fmt.Sprintf("seed %d", seed))
	}
}

// A changed and an unchanged route are both bad, as after an Envoy upgrade. Searching for the second
// must not lose the history of the first.
func TestWideningPreservesHistory(t *testing.T) {
	b := newBench(t, 6)
	b.change(map[int]int{1: 1})
	b.objects[key(4)] = route(4, 1)
	b.running = map[object.Key]*gatewayv1.HTTPRoute{}
	b.settle()
	b.requireOnlyBadQuarantined("after both were found")
	b.requireFallback(1, 0)
	b.requireFallback(4, gone)
}

func TestRandomChangesQuarantineExactlyTheBadRoutes(t *testing.T) {
	for seed := range uint64(100) {
		random := rand.New(rand.NewPCG(seed, 2))
		n := 2 + random.IntN(40)
		b := newBench(t, n)
		for range 20 {
			versions := map[int]int{}
			for range 1 + random.IntN(4) {
				versions[random.IntN(n+5)] = random.IntN(7) + gone
			}
			b.change(versions)
			// Sometimes the next change comes while a search is under way.
			if random.IntN(2) == 0 {
				for range random.IntN(8) {
					b.step()
				}
				continue
			}
			b.settle()
			b.requireOnlyBadQuarantined(fmt.Sprintf("seed %d", seed))
		}
		b.settle()
		b.requireOnlyBadQuarantined(fmt.Sprintf("seed %d, at the end", seed))
	}
}

func TestRestartedBisectionSkipsAcceptedRoutes(t *testing.T) {
	edit := map[int]int{}
	for i := range 32 {
		edit[i] = 2
	}
	edit[31] = 3
	b := newBench(t, 40)
	b.change(edit)
	for range 3 { // start, omit all suspects, add back the first 16
		b.step()
	}
	b.change(map[int]int{35: 2})
	b.step()
	if _, held, _ := b.bisector.Probe(); len(held) != 17 {
		t.Errorf("%d suspects, want the other 16 routes and the route that changed", len(held))
	}
	b.settle()
	b.requireOnlyBadQuarantined("in the end")
}

// A proxy that rejects everything must not cause endless bisection.
func TestUnexplainedRejectionIsBisectedOnce(t *testing.T) {
	b := newBench(t, 5)
	steps := 0
	reject := func(resource.Name) (quarantine.Answer, string) { return quarantine.Rejected, "whatever" }
	for range 1000 {
		b.bisector.NoteRejected(b.original())
		if b.bisector.Step(reject, reject) {
			steps++
		}
	}
	if steps > 10 || len(b.quarantined()) > 0 || b.bisector.Bisecting(b.name) {
		t.Fatalf("%d steps, quarantined %v; want bisection to end with no entries", steps, b.quarantined())
	}
	b.change(map[int]int{3: 1})
	b.settle()
	b.requireOnlyBadQuarantined("after a change")
}

// If Envoy rejects the resource but accepts every probe, there is no bad route to find.
func TestBisectionWithoutResultIsNotRepeated(t *testing.T) {
	b := newBench(t, 5)
	steps := 0
	reject := func(resource.Name) (quarantine.Answer, string) { return quarantine.Rejected, "whatever" }
	accept := func(resource.Name) (quarantine.Answer, string) { return quarantine.Accepted, "" }
	for range 1000 {
		b.bisector.NoteRejected(b.original())
		if b.bisector.Step(reject, accept) {
			steps++
		}
	}
	if steps > 10 || len(b.quarantined()) > 0 {
		t.Fatalf("%d steps, quarantined %v; want bisection to end with no entries", steps, b.quarantined())
	}
}

func TestBisectionEndsWhenProxyAcceptsResource(t *testing.T) {
	for name, says := range map[string]quarantine.Answer{"all do": quarantine.Accepted, "one does": quarantine.Mixed} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, 5)
			b.change(map[int]int{3: 1})
			if !b.step() || !b.bisector.Bisecting(b.name) {
				t.Fatal("bisection did not start")
			}
			now := func(resource.Name) (quarantine.Answer, string) { return says, "" }
			if !b.bisector.Step(now, b.askProbe) {
				t.Error("Step did not report the end of the bisection")
			}
			if _, _, ok := b.bisector.Probe(); ok || b.bisector.Bisecting(b.name) || len(b.quarantined()) > 0 {
				t.Errorf("still bisecting; quarantined %v", b.quarantined())
			}
		})
	}
}

func TestBisectionEndsWhenResourceIsDeletedOrUnshared(t *testing.T) {
	b := newBench(t, 2)
	b.change(map[int]int{1: 1})
	b.step()
	b.change(map[int]int{0: gone})
	if _, _, ok := b.bisector.Probe(); ok {
		t.Error("a resource with one route is still being bisected")
	}
	b.bisector.NoteRejected(b.original())
	if b.bisector.Step(func(resource.Name) (quarantine.Answer, string) { return quarantine.Rejected, "" }, b.askProbe) {
		t.Error("bisection started on a resource with one route")
	}

	b = newBench(t, 3)
	b.change(map[int]int{1: 1})
	b.step()
	nowhere := func(resource.Name) (quarantine.Answer, string) { return quarantine.Accepted, "" }
	if !b.bisector.Step(nowhere, b.askProbe) || b.bisector.Bisecting(b.name) {
		t.Error("bisection continues on a deleted resource")
	}
}

func TestOnlyRouteOfAServiceIsQuarantinedOnlyIfItIsAConsumer(t *testing.T) {
	consumer := newBench(t, 1)
	consumer.parents = []object.Key{{Kind: object.Service, Namespace: "shop", Name: "cart"}}
	consumer.change(map[int]int{0: 1})
	consumer.settle()
	consumer.requireFallback(0, 0)

	producer := newBench(t, 1)
	producer.parents = []object.Key{{Kind: object.Service, Namespace: key(0).Namespace, Name: "cart"}}
	producer.change(map[int]int{0: 1})
	if producer.step() {
		t.Error("bisection started, although the route blocks nothing else")
	}
}

func TestRestoredEntryAppliesOnlyToSameContent(t *testing.T) {
	of := func(fallback object.Object) map[object.Key]quarantine.Entry {
		return map[object.Key]quarantine.Entry{key(1): {Content: quarantine.ContentOf(route(1, 1)), Fallback: fallback, Detail: "bad r001"}}
	}
	cases := map[string]struct {
		now   map[int]int
		want  []string
		tried bool
	}{
		"route unchanged": {map[int]int{0: 0, 1: 1, 2: 0}, []string{"r001"}, false},
		"route fixed":     {map[int]int{0: 0, 1: 2, 2: 0}, []string{}, false},
		"route deleted":   {map[int]int{0: 0, 2: 0}, []string{}, false},
		// The route is quarantined again with the same fallback.
		"the new version is also rejected": {map[int]int{0: 0, 1: 3, 2: 0}, []string{"r001"}, true},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, 0)
			b.bisector.Restore(of(route(1, 0)))
			b.change(c.now)
			b.bisector.Prune()
			b.settle()
			if got := b.quarantined(); !slices.Equal(got, c.want) {
				t.Errorf("quarantined %v, want %v", got, c.want)
			}
			if len(c.want) > 0 {
				b.requireFallback(1, 0)
			}
			if tried := b.tries > 0; tried != c.tried {
				t.Errorf("bisected: %t, want %t", tried, c.tried)
			}
		})
	}
}

// All objects share a name. Policies must never be suspects, because omitting a BackendTLSPolicy
// would turn TLS off.
func TestExactlyTheRouteKindsAreSuspects(t *testing.T) {
	r := &resource.Resource{Origin: []object.Key{key(0)}}
	want := map[object.Key]object.Object{key(0): nil}
	for _, kind := range routing.Kinds() {
		k := object.Key{Kind: kind.Kind, Namespace: "default", Name: "web"}
		r.Origin = append(r.Origin, k)
		if kind.IsRoute() || kind.Kind == object.Ingress {
			want[k] = nil
		}
	}
	b := quarantine.New(func(object.Key) object.Object { return nil })
	b.NoteRejected(r)
	reject := func(resource.Name) (quarantine.Answer, string) { return quarantine.Rejected, "" }
	b.Step(reject, reject)
	if _, got, _ := b.Probe(); !maps.Equal(got, want) {
		t.Errorf("the first probe omits %v, want %v", got, want)
	}
}
