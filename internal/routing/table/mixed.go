package table

import (
	"cmp"
	"slices"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/ingress/expansion"
)

// mixesKinds reports whether the objects of a virtual host include both an HTTPRoute and a GRPCRoute.
func mixesKinds(origin []object.Key) bool {
	has := func(kind object.Kind) bool {
		return slices.ContainsFunc(origin, func(k object.Key) bool { return k.Kind == kind })
	}
	return has(object.GRPCRoute) && has(object.HTTPRoute)
}

// mergeKinds sorts the matches of a host with both kinds, and limits the gRPC matches without an exact service to
// gRPC calls. The path decides before the content type, because a client could choose its content type to avoid
// the policies of a path (ADR 0088).
func mergeKinds(matches []hostMatch) {
	ranks := make(map[*httprule.PackedMatch][]int, len(matches))
	for i := range matches {
		m := matches[i].Unpack()
		if m.SpansServices() {
			m.Headers = append(slices.Clip(m.Headers), route.GRPCContent())
			matches[i].PackedMatch = &httprule.Pack([]httprule.Match{m})[0]
		}
		ranks[matches[i].PackedMatch] = mixedRank(m)
	}
	slices.SortFunc(matches, func(a, b hostMatch) int {
		return cmp.Or(
			hostname.ComparePrecedence(a.own, b.own),
			slices.Compare(ranks[b.PackedMatch], ranks[a.PackedMatch]),
			a.Compare(b.PackedMatch),
		)
	})
}

// mixedRank returns the class and length of a match's path, and a third element that puts gRPC first. It never reverses
// two matches of one kind that select the same request.
func mixedRank(m httprule.Match) []int {
	switch {
	case m.SpansServices():
		return []int{expansion.PrefixClass, 0, 1}
	case m.GRPC:
		path := expansion.RankOf(m.Path)
		return []int{path[0], path[1], 1}
	}
	return []int{m.Rank[0], m.Rank[1], 0}
}
