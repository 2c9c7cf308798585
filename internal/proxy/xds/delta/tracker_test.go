package delta

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	endpointv3 "github.com/envoyproxy/go-control-plane/envoy/config/endpoint/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	discoveryv3 "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/xds/kind"
	"aether.io/aether/internal/proxy/xds/lastgood"
)

// fixture connects a Tracker to a model of Envoy and holds the messages in transit.
type fixture struct {
	t       *testing.T
	rnd     *rand.Rand
	tracker *Tracker
	envoy   *model
	down    []*discoveryv3.DeltaDiscoveryResponse
	sent    []string // kinds and names, in order
	seed    uint64

	image *lastgood.Image // committed
}

func newFixture(t *testing.T, seed uint64) *fixture {
	return &fixture{t: t, seed: seed, rnd: rand.New(rand.NewPCG(seed, 1)), tracker: New("e"), envoy: newModel(), image: lastgood.NewImage()}
}

func (b *fixture) connect() {
	b.down = nil
	b.tracker.Open()
	b.envoy.connect()
}

// step delivers one message. It returns false if none is in transit.
func (b *fixture) step() bool {
	for _, r := range b.tracker.Next() {
		k, _ := kind.Of(r.GetTypeUrl())
		var names []string
		for _, x := range r.GetResources() {
			names = append(names, x.GetName())
		}
		for _, n := range r.GetRemovedResources() {
			names = append(names, "-"+n)
		}
		b.sent = append(b.sent, k.String()+" "+strings.Join(names, ","))
		b.down = append(b.down, r)
	}
	toEnvoy := len(b.down) > 0 && (len(b.envoy.outbox) == 0 || b.rnd.IntN(2) == 0)
	switch {
	case toEnvoy:
		r := b.down[0]
		b.down = b.down[1:]
		b.envoy.receive(r)
	case len(b.envoy.outbox) > 0:
		r := b.envoy.outbox[0]
		b.envoy.outbox = b.envoy.outbox[1:]
		b.tracker.Request(r)
	default:
		return false
	}
	return true
}

// settle delivers all messages and commits.
func (b *fixture) settle() {
	b.t.Helper()
	for i := 0; b.step(); i++ {
		if i > 100_000 {
			b.t.Fatalf("the exchange does not terminate; last responses: %q", b.sent[len(b.sent)-10:])
		}
	}
	b.tracker.StopAwaitingScopes()
	for b.step() {
	}
	if !b.tracker.Settled() {
		var left []string
		for k := range kind.Kind(kind.Count) {
			s := &b.tracker.kinds[k]
			left = append(left, fmt.Sprintf("%s: subscribed %v, answered %v, names %v, dirty %v, gone %v, groups %v, inflight %d",
				k, s.subscribed, s.answered, slices.Sorted(maps.Keys(s.names)), s.dirty, s.removals, s.groups, len(s.inflight)))
		}
		b.t.Fatalf("seed %d: idle but not settled: scopes due %v; %s; sent %q", b.seed, b.tracker.scopesDue, strings.Join(left, "; "), b.sent)
	}
	b.image.Apply(b.tracker.Commit())
	if b.envoy.problem != nil {
		b.t.Fatalf("seed %d: %v; sent %q", b.seed, b.envoy.problem, b.sent)
	}
}

func mustNew(t *testing.T, name string, m proto.Message) *resource.Resource {
	t.Helper()
	r, err := resource.New(name, m)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func clusterRes(t *testing.T, name, content string) *resource.Resource {
	return mustNew(t, name, &clusterv3.Cluster{
		Name: name, AltStatName: content, ClusterDiscoveryType: &clusterv3.Cluster_Type{Type: clusterv3.Cluster_EDS},
	})
}

func endpointsRes(t *testing.T, name, content string) *resource.Resource {
	return mustNew(t, name, &endpointv3.ClusterLoadAssignment{
		ClusterName: name, NamedEndpoints: map[string]*endpointv3.Endpoint{content: {}},
	})
}

func scopeRes(t *testing.T, name, cluster, content string) *resource.Resource {
	return mustNew(t, name, &routev3.ScopedRouteConfiguration{Name: name, RouteConfiguration: &routev3.RouteConfiguration{
		VirtualHosts: []*routev3.VirtualHost{{Name: content, Routes: []*routev3.Route{{
			Action: &routev3.Route_Route{Route: &routev3.RouteAction{ClusterSpecifier: &routev3.RouteAction_Cluster{Cluster: cluster}}},
		}}}},
	}})
}

func listenerRes(t *testing.T, name, content string) *resource.Resource {
	manager, err := anypb.New(&hcmv3.HttpConnectionManager{StatPrefix: content, RouteSpecifier: &hcmv3.HttpConnectionManager_ScopedRoutes{
		ScopedRoutes: &hcmv3.ScopedRoutes{Name: "scopes"},
	}})
	if err != nil {
		t.Fatal(err)
	}
	return mustNew(t, name, &listenerv3.Listener{Name: name, FilterChains: []*listenerv3.FilterChain{{
		Filters: []*listenerv3.Filter{{ConfigType: &listenerv3.Filter_TypedConfig{TypedConfig: manager}}},
	}}})
}

type set map[resource.Name]*resource.Resource

func (s set) names() []resource.Name { return slices.SortedFunc(maps.Keys(s), resource.Name.Compare) }

func (s set) put(r *resource.Resource) { s[r.Name] = r }

// diff returns the update from the committed state to s.
func (b *fixture) diff(s set, full bool) resource.Update {
	u := resource.Update{Full: full}
	for n, r := range s {
		if old := b.image.Resources[n]; full || old == nil || old.Hash != r.Hash {
			u.Changed = append(u.Changed, r)
		}
	}
	for n := range b.image.Resources {
		if s[n] == nil && !full {
			u.Removed = append(u.Removed, n)
		}
	}
	return u
}

func TestOrder(t *testing.T) {
	first := func() set {
		s := set{}
		s.put(clusterRes(t, "a", "1"))
		s.put(endpointsRes(t, "a", "1"))
		s.put(scopeRes(t, "s", "a", "1"))
		s.put(listenerRes(t, "l", "1"))
		return s
	}
	tests := map[string]struct {
		change func(set)
		want   []string
	}{
		"one new scope is one response": {
			func(s set) { s.put(scopeRes(t, "n", "a", "1")) },
			[]string{"scope n"},
		},
		"a new cluster and its endpoints precede the scope that uses them": {
			func(s set) {
				s.put(clusterRes(t, "b", "1"))
				s.put(endpointsRes(t, "b", "1"))
				s.put(scopeRes(t, "n", "b", "1"))
			},
			[]string{"cluster b", "endpoints b", "scope n", "endpoints b"},
		},
		"an unrelated scope does not wait for a new cluster": {
			func(s set) {
				s.put(clusterRes(t, "b", "1"))
				s.put(endpointsRes(t, "b", "1"))
				s.put(scopeRes(t, "n", "a", "1"))
			},
			[]string{"cluster b", "endpoints b", "scope n", "endpoints b"},
		},
		"a changed cluster is followed by its unchanged endpoints": {
			func(s set) { s.put(clusterRes(t, "a", "2")) },
			[]string{"cluster a", "endpoints a"},
		},
		"a changed cluster without endpoints is followed by empty ones": {
			func(s set) {
				s.put(clusterRes(t, "a", "2"))
				delete(s, resource.Name{TypeURL: kind.Endpoints.TypeURL(), Name: "a"})
			},
			[]string{"cluster a", "endpoints a"},
		},
		"removals go last, the listener first": {
			func(s set) {
				clear(s)
				s.put(clusterRes(t, "b", "1"))
				s.put(endpointsRes(t, "b", "1"))
				s.put(scopeRes(t, "n", "b", "1"))
				s.put(listenerRes(t, "m", "1"))
			},
			[]string{"cluster b", "endpoints b", "scope n", "endpoints b", "listener m", "listener -l", "scope -s", "cluster -a"},
		},
		"listeners come after scopes": {
			func(s set) {
				s.put(listenerRes(t, "l", "2"))
				s.put(scopeRes(t, "n", "a", "1"))
			},
			[]string{"scope n", "listener l"},
		},
		"Aether's own resource types are never sent": {
			func(s set) {
				n := resource.Name{TypeURL: resource.OwnTypePrefix + "x", Name: "roots"}
				s[n] = &resource.Resource{Name: n, Hash: resource.Hash{1}}
			},
			nil,
		},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t, 7)
			s := first()
			b.tracker.Update(b.diff(s, true))
			b.connect()
			b.settle()
			b.sent = nil
			tt.change(s)
			b.tracker.Update(b.diff(s, false))
			b.settle()
			got := slices.DeleteFunc(b.sent, func(s string) bool { return s == "endpoints a" && !slices.Contains(tt.want, s) })
			// A late subscription causes a duplicate endpoints response at any point after its
			// cluster.
			if !slices.Equal(dedupe(got), dedupe(tt.want)) {
				t.Errorf("sent %q, want %q", got, tt.want)
			}
			if len(b.tracker.Rejected())+len(b.tracker.Pending()) > 0 {
				t.Errorf("refused %v, pending %v", b.tracker.Rejected(), b.tracker.Pending())
			}
		})
	}
}

// dedupe removes duplicates, preserving order.
func dedupe(sent []string) []string {
	var out []string
	for _, s := range sent {
		if !slices.Contains(out, s) {
			out = append(out, s)
		}
	}
	return out
}

func TestNothingIsSentBeforeFirstUpdate(t *testing.T) {
	b := newFixture(t, 1)
	b.envoy.claims[kind.Clusters]["old"] = "1"
	b.connect()
	for b.step() {
	}
	if len(b.sent) > 0 || b.tracker.Settled() {
		t.Errorf("sent %q, settled %v", b.sent, b.tracker.Settled())
	}
	b.tracker.Update(resource.Update{Full: true})
	b.settle()
	if want := []string{"cluster ", "listener ", "cluster -old"}; !slices.Equal(b.sent, want) {
		t.Errorf("sent %q, want %q", b.sent, want)
	}
}

func TestMissingNamedResourcesGetImmediateResponse(t *testing.T) {
	b := New("e")
	b.Update(resource.Update{Full: true})
	b.Open()
	for k, want := range map[kind.Kind]struct {
		resources int
		removed   []string
	}{kind.Secrets: {0, []string{"x"}}, kind.Runtime: {1, nil}, kind.Endpoints: {1, nil}} {
		b.Request(&discoveryv3.DeltaDiscoveryRequest{TypeUrl: k.TypeURL(), ResourceNamesSubscribe: []string{"x"}})
		out := b.Next()
		if len(out) != 1 || len(out[0].GetResources()) != want.resources || !slices.Equal(out[0].GetRemovedResources(), want.removed) {
			t.Errorf("%s: answered %v", k, out)
		}
	}
}

// A TCP proxy that reached Envoy before its cluster would close connections.
func TestFilterWaitsForItsCluster(t *testing.T) {
	b, s := newFixture(t, 1), set{}
	route := func(cluster string) {
		proxy, err := envoy.TCPProxy{Name: "f", Telemetry: hcm.Stream{Table: "ns/gw/1"}, Backends: []envoy.WeightedCluster{{Cluster: cluster, Weight: 1}}}.Resource()
		if err != nil {
			t.Fatal(err)
		}
		clear(s)
		for _, r := range []*resource.Resource{proxy, clusterRes(t, cluster, ""), endpointsRes(t, cluster, "")} {
			s.put(r)
		}
	}
	route("old")
	b.tracker.Update(b.diff(s, true))
	b.connect()
	b.envoy.subscribe(kind.Filters, "f")
	b.settle()

	route("new")
	b.sent = nil
	b.tracker.Update(b.diff(s, false))
	b.settle()
	got := slices.DeleteFunc(b.sent, func(s string) bool { return strings.HasPrefix(s, "endpoints") })
	if want := []string{"cluster new", "filter f", "cluster -old"}; !slices.Equal(got, want) {
		t.Errorf("sent %q, want %q", got, want)
	}
}

func TestDrainingChainKeepsItsRemovedFilter(t *testing.T) {
	layout, err := envoy.Layout{Table: "ns/gw/1"}.Resource()
	if err != nil {
		t.Fatal(err)
	}
	b, s := newFixture(t, 1), set{}
	s.put(layout)
	b.tracker.Update(b.diff(s, true))
	b.connect()
	b.envoy.subscribe(kind.Filters, layout.Name.Name)
	b.settle()

	b.sent = nil
	b.tracker.Update(b.diff(set{}, false))
	b.settle()
	b.connect()
	b.envoy.subscribe(kind.Filters, layout.Name.Name, "layout:unknown")
	b.settle()
	got := slices.DeleteFunc(b.sent, func(s string) bool { return !strings.HasPrefix(s, "filter") })
	// Without an answer for the filter that Envoy never had, its listener would warm forever.
	if want := []string{"filter layout:unknown"}; !slices.Equal(got, want) {
		t.Errorf("sent %q, want %q", got, want)
	}
}

// With b invalid scopes out of n, bisection must reject exactly those and apply the rest, in about
// b·log n responses.
func TestBisect(t *testing.T) {
	for seed := range uint64(60) {
		b := newFixture(t, seed)
		n := 1 + b.rnd.IntN(300)
		s, bad := set{}, map[string]bool{}
		s.put(listenerRes(t, "l", "1"))
		s.put(clusterRes(t, "good", "1"))
		for i := range n {
			name, content := fmt.Sprintf("s%d", i), "ok"
			if b.rnd.IntN(n) < 4 {
				content, bad[name] = "BAD", true
			}
			s.put(scopeRes(t, name, "good", content))
		}
		b.tracker.Update(b.diff(s, true))
		b.connect()
		b.settle()
		var refused []string
		for _, f := range b.tracker.Rejected() {
			refused = append(refused, f.Name.Name)
		}
		if want := slices.Sorted(maps.Keys(bad)); !slices.Equal(refused, want) {
			t.Fatalf("seed %d: rejected %q, want %q", seed, refused, want)
		}
		if len(b.envoy.scopes) != n-len(bad) {
			t.Fatalf("seed %d: %d of %d scopes in use, %d bad", seed, len(b.envoy.scopes), n, len(bad))
		}
		most := 12 + 2*len(bad)*(2+int(math.Ceil(math.Log2(float64(n)))))
		if b.envoy.responses > most {
			t.Errorf("seed %d: %d responses for %d scopes, %d bad; want at most %d", seed, b.envoy.responses, n, len(bad), most)
		}
		// Nothing is sent again unchanged.
		b.sent = nil
		s.put(scopeRes(t, "more", "good", "ok"))
		b.tracker.Update(b.diff(s, false))
		b.settle()
		if want := []string{"scope more"}; !slices.Equal(b.sent, want) {
			t.Fatalf("seed %d: sent %q, want %q", seed, b.sent, want)
		}
	}
}

// After any sequence of updates, NACKs, reconnects and restarts, Envoy must run the desired version of
// each resource, or the last known good version if that is invalid. No scope may refer to a missing
// cluster along the way.
func TestRandomHistoriesConverge(t *testing.T) {
	seeds := uint64(300)
	if testing.Short() {
		seeds = 50
	}
	for seed := range seeds {
		h := &history{fixture: newFixture(t, seed), want: set{}, good: map[resource.Name]bool{}}
		for range 25 {
			h.act()
		}
		h.check(seed)
	}
}

type history struct {
	*fixture
	want set
	open bool
	good map[resource.Name]bool // a valid version was committed and has not been removed
}

func (h *history) act() {
	switch h.rnd.IntN(10) {
	case 0:
		h.connect() // the connection was lost
		h.open = true
	case 1:
		exempt := h.envoy.exempt
		h.envoy = newModel() // Envoy was restarted
		h.envoy.exempt = exempt
		h.connect()
		h.open = true
	case 2:
		h.restart()
	default:
		h.change()
	}
	// Deliver some or all of the messages in transit.
	if h.rnd.IntN(2) == 0 {
		for range h.rnd.IntN(12) {
			h.step()
		}
		return
	}
	if h.open && h.tracker.loaded {
		h.finish()
	}
}

func (h *history) finish() {
	for h.step() {
	}
	if h.tracker.Ahead() {
		h.tracker.Update(h.diff(h.want, false))
	}
	h.settle()
	for n := range h.good {
		if h.image.Resources[n] == nil {
			delete(h.good, n)
		}
	}
	for n, r := range h.image.Resources {
		k, _ := kind.Of(n.TypeURL)
		validated := h.tracker.kinds[k].entries[n.Name].live == r // Envoy validated this version
		if validated && !strings.Contains(string(r.Payload), "BAD") {
			h.good[n] = true
		}
	}
}

// restart simulates a proxy restart, which only committed state survives.
func (h *history) restart() {
	h.tracker = New(fmt.Sprintf("e%d", h.rnd.Uint64()))
	if !h.image.IsZero() {
		h.tracker.Restore(h.image)
	}
	h.want = set(maps.Clone(h.image.Resources))
	h.exemptInvalidScopes()
	if h.open {
		h.connect()
	}
}

func (h *history) change() {
	t := h.t
	content := func(riskOf int) string {
		switch h.rnd.IntN(riskOf * 2) {
		case 0:
			return "BAD"
		case 1:
			return "BADLY"
		}
		return fmt.Sprintf("v%d", h.rnd.IntN(3))
	}
	for range 1 + h.rnd.IntN(5) {
		i := h.rnd.IntN(6)
		switch h.rnd.IntN(8) {
		case 0:
			h.want.put(clusterRes(t, fmt.Sprintf("good%d", i), fmt.Sprintf("v%d", h.rnd.IntN(3))))
		case 1:
			h.want.put(clusterRes(t, fmt.Sprintf("risky%d", i), content(3)))
		case 2:
			h.want.put(endpointsRes(t, fmt.Sprintf("good%d", i), content(4)))
		case 3:
			h.want.put(listenerRes(t, fmt.Sprintf("l%d", i%3), content(6)))
		case 4:
			delete(h.want, resource.Name{TypeURL: kind.Listeners.TypeURL(), Name: fmt.Sprintf("l%d", i%3)})
		case 5:
			delete(h.want, resource.Name{TypeURL: kind.Scopes.TypeURL(), Name: fmt.Sprintf("s%d", i)})
		default:
			h.want.put(scopeRes(t, fmt.Sprintf("s%d", i), fmt.Sprintf("good%d", h.rnd.IntN(6)), content(4)))
		}
	}
	// Like the controller, add the clusters that scopes refer to and sometimes remove unused ones.
	used := map[string]bool{}
	for _, n := range h.want.names() {
		r := h.want[n]
		if n.TypeURL != kind.Scopes.TypeURL() {
			continue
		}
		c := clusterOf(t, r)
		used[c] = true
		if h.want[resource.Name{TypeURL: kind.Clusters.TypeURL(), Name: c}] == nil {
			h.want.put(clusterRes(t, c, "v0"))
		}
	}
	for _, n := range h.want.names() {
		if n.TypeURL == kind.Clusters.TypeURL() && !used[n.Name] && h.rnd.IntN(2) == 0 {
			delete(h.want, n)
		}
	}
	for n := range h.good {
		if h.want[n] == nil {
			delete(h.good, n)
		}
	}
	h.exemptInvalidScopes()
	h.tracker.Update(h.diff(h.want, h.rnd.IntN(3) == 0))
}

// exemptInvalidScopes exempts invalid scopes from the missing-cluster check. Their last known good version may
// refer to a cluster that was removed.
func (h *history) exemptInvalidScopes() {
	if len(h.down) == 0 { // otherwise an exempt scope may still be in transit
		h.envoy.exempt = map[string]bool{}
	}
	for n, r := range h.want {
		if n.TypeURL == kind.Scopes.TypeURL() && strings.Contains(string(r.Payload), "BAD") {
			h.envoy.exempt[n.Name] = true
		}
	}
}

func clusterOf(t *testing.T, r *resource.Resource) string {
	var s routev3.ScopedRouteConfiguration
	if err := proto.Unmarshal(r.Payload, &s); err != nil {
		t.Fatal(err)
	}
	return s.GetRouteConfiguration().GetVirtualHosts()[0].GetRoutes()[0].GetRoute().GetCluster()
}

func (h *history) check(seed uint64) {
	h.t.Helper()
	if !h.tracker.loaded {
		h.tracker.Update(resource.Update{Full: true})
		h.want = set{}
	}
	h.connect()
	h.finish()
	live := map[kind.Kind]map[string]string{kind.Clusters: {}, kind.Listeners: h.envoy.listeners, kind.Scopes: {}}
	for n, c := range h.envoy.clusters {
		live[kind.Clusters][n] = c.content
		if !c.warm {
			h.t.Fatalf("seed %d: cluster %s is still warming", seed, n)
		}
	}
	for n := range h.envoy.scopes {
		live[kind.Scopes][n] = h.envoy.known[n]
	}
	if len(h.envoy.listeners) == 0 {
		delete(live, kind.Scopes)
	}
	refused := map[resource.Name]bool{}
	for _, f := range h.tracker.Rejected() {
		refused[f.Name] = true
	}
	for k, in := range live {
		for n := range in {
			if h.want[resource.Name{TypeURL: k.TypeURL(), Name: n}] == nil {
				h.t.Fatalf("seed %d: %s %s was not removed; sent %q", seed, k, n, h.sent)
			}
		}
	}
	for n, r := range h.want {
		k, _ := kind.Of(n.TypeURL)
		in, ok := live[k]
		if !ok {
			continue
		}
		bad := strings.Contains(string(r.Payload), "BAD")
		if bad != refused[n] {
			h.t.Fatalf("seed %d: %s: rejected %v, invalid %v", seed, n, refused[n], bad)
		}
		switch {
		case !bad && !strings.HasPrefix(in[n.Name], string(r.Payload)): // kind.Mark may have appended metadata
			h.t.Fatalf("seed %d: %s: Envoy has %q, want %q; sent %q", seed, n, in[n.Name], r.Payload, h.sent)
		case bad && h.good[n] && in[n.Name] == "":
			h.t.Fatalf("seed %d: %s: the last known good version was lost; sent %q", seed, n, h.sent)
		}
	}
}
