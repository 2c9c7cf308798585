package httprule

import (
	"reflect"
	"strconv"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/key"
)

func plainMatch() Match {
	return Match{
		Route: envoy.Route{
			Name: "shop/cart/1/2", Path: envoy.PathMatch{Kind: route.PathExact, Value: "/cart"},
			Backends: []envoy.WeightedBackend{{Cluster: "shop/cart/80", Weight: 3}},
		},
		Rank: Rank{1, 2, 3, 4, 5}, Created: 6, From: key.Name{Namespace: "shop", Name: "cart"}, Hostnames: []string{"shop.example"},
		Rule: 1, Index: 2, Footprint: 7,
	}
}

func TestUnpackRestoresTheMatch(t *testing.T) {
	for name, edit := range map[string]func(*Match){
		"plain":           func(*Match) {},
		"invalid backend": func(m *Match) { m.Backends[0].Cluster = "" },
		"no backend":      func(m *Match) { m.Backends = nil },
		"two backends":    func(m *Match) { m.Backends = append(m.Backends, m.Backends[0]) },
		"backend pin":     func(m *Match) { m.Backends[0].Pin = "pin" },
		"backend filter":  func(m *Match) { m.Backends[0].Request.Remove = []string{"x"} },
		"rule filter":     func(m *Match) { m.Rewrite.Host = "other.example" },
		"method":          func(m *Match) { m.Method = "GET" },
		"timeout":         func(m *Match) { m.Timeout = time.Second },
		"policy":          func(m *Match) { m.Policies = []route.AppliedPolicy{{Denies: true}} },
	} {
		m := plainMatch()
		edit(&m)
		packed := &Pack([]Match{m})[0]
		if diff := cmp.Diff(m, packed.Unpack(), cmpopts.IgnoreUnexported(Match{})); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
		if compact, want := packed.route == nil, name == "plain" || name == "invalid backend"; compact != want {
			t.Errorf("%s: compact is %t, want %t", name, compact, want)
		}
	}
}

func TestMatchesShareOnlyEqualSettings(t *testing.T) {
	var packer Packer
	var matches []Match
	var packed []PackedMatch
	for i := range 4 * recentRoutes {
		m, name := plainMatch(), strconv.Itoa(i)
		m.Name, m.Path.Value, m.Backends[0].Cluster = name, "/"+name, name
		m.Policies = []route.AppliedPolicy{{Section: name}}
		m.Request.Remove = []string{"common"}
		if i%2 == 1 {
			m.Request.Remove = []string{name}
		}
		matches = append(matches, m)
		packed = append(packed, packer.Pack([]Match{m})...)
	}
	for i := range matches {
		if diff := cmp.Diff(matches[i], packed[i].Unpack(), cmpopts.IgnoreUnexported(Match{})); diff != "" {
			t.Errorf("match %d (-want +got):\n%s", i, diff)
		}
		if shared, want := packed[i].route == packed[0].route, i%2 == 0; shared != want {
			t.Errorf("match %d: shared is %t, want %t", i, shared, want)
		}
	}
	if len(packer.recent) != recentRoutes {
		t.Errorf("the packer retains %d routes, want %d", len(packer.recent), recentRoutes)
	}
}

func TestPlainMatchSetsEveryExportedField(t *testing.T) {
	for field, value := range reflect.ValueOf(plainMatch()).Fields() {
		if field.IsExported() && value.IsZero() {
			t.Errorf("add Match.%s to PackedMatch and to plainMatch", field.Name)
		}
	}
}

func TestOnlyBackendsMakeAPlainSet(t *testing.T) {
	backends := []key.Service{{Port: 80}, {Port: 81}}
	if rules, plain := PlainSet(GRPC, 2, backends).Plain(); rules != 2 || !plain {
		t.Errorf("got %d rules and plain=%t, want 2 and true", rules, plain)
	}
	for name, edit := range map[string]func(*Set){
		"zero weight":  func(s *Set) { s.Weighted = backends[:1] },
		"invalid rule": func(s *Set) { s.Invalid = []InvalidRule{{}} },
		"reference":    func(s *Set) { s.Refs.Reason = "BackendNotFound" },
		"rule name":    func(s *Set) { s.Sections = []string{"a", ""} },
		"session":      func(s *Set) { s.pinned = backends },
	} {
		s := PlainSet(HTTP, 2, backends)
		edit(&s)
		if _, plain := s.Plain(); plain {
			t.Errorf("%s: the set is plain", name)
		}
	}
}
