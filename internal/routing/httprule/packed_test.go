package httprule

import (
	"reflect"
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

func TestPlainMatchSetsEveryExportedField(t *testing.T) {
	for field, value := range reflect.ValueOf(plainMatch()).Fields() {
		if field.IsExported() && value.IsZero() {
			t.Errorf("add Match.%s to PackedMatch and to plainMatch", field.Name)
		}
	}
}
