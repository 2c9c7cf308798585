package table

import (
	"slices"
	"testing"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/httprule"
)

func TestMixedKindsAreOrderedByPath(t *testing.T) {
	const grpc, http = true, false
	ordered := []struct {
		grpc      bool
		kind      route.PathKind
		path      string
		rank      httprule.Rank
		callsOnly bool
	}{
		{grpc, route.PathExact, "/a/Get", httprule.Rank{1, 1, 1, 3}, false},
		{http, route.PathExact, "/a/Get", httprule.Rank{2}, false},
		{http, route.PathRegex, "/a.*", httprule.Rank{1, 4}, false},
		{http, route.PathPrefix, "/a/Get", httprule.Rank{0, 6}, false},
		{grpc, route.PathPrefix, "/a", httprule.Rank{1, 1}, false},
		{http, route.PathPrefix, "/a", httprule.Rank{0, 2, 1}, false},
		{grpc, route.PathRegex, "/[^/]+/Get", httprule.Rank{0, 0, 1, 3}, true},
		{grpc, route.PathPrefix, "/", httprule.Rank{}, true},
		{http, route.PathPrefix, "/", httprule.Rank{0, 0, 1}, false},
	}
	var matches []hostMatch
	for i, c := range slices.Backward(ordered) {
		r := route.Route{GRPC: c.grpc, Path: route.PathMatch{Kind: c.kind, Value: c.path}}
		packed := httprule.Pack([]httprule.Match{{Route: r, Rank: c.rank, Created: int64(-i), Rule: i}})
		matches = append(matches, hostMatch{PackedMatch: &packed[0]})
	}
	mergeKinds(matches)
	for i, want := range ordered {
		if got := matches[i].Unpack(); got.Rule != i || slices.Contains(got.Headers, route.GRPCContent()) != want.callsOnly {
			t.Errorf("position %d: got %+v with headers %v, want %+v", i, ordered[got.Rule], got.Headers, want)
		}
	}
}
