package console

import (
	"cmp"
	"slices"
	"strings"

	"aether.io/aether/internal/cli/console/diagram"
)

// drawnCalls limits a graph to what a person can read. The table below it has all calls.
const drawnCalls = 30

// graph is the drawing of some calls.
type graph struct {
	diagram.Size
	Nodes   []graphNode
	Edges   []graphEdge
	Omitted int // calls
}

type graphNode struct {
	party
	diagram.Position
	Label, Detail string
	Selected      bool
}

type graphEdge struct {
	*call
	diagram.Route
}

// drawGraph draws the calls with trouble and the busiest others. It returns nil if there are none.
func drawGraph(calls []*call, namespace, service string) *graph {
	if len(calls) == 0 {
		return nil
	}
	drawn := slices.SortedStableFunc(slices.Values(calls), func(a, b *call) int {
		return cmp.Or(b.Trouble().Tone.rank()-a.Trouble().Tone.rank(), cmp.Compare(b.weight(), a.weight()))
	})[:min(len(calls), drawnCalls)]
	slices.SortFunc(drawn, (*call).compare) // the layout must not change with the rates
	var parties []party
	index := func(p party) int {
		if !slices.Contains(parties, p) {
			parties = append(parties, p)
		}
		return slices.Index(parties, p)
	}
	edges := make([]diagram.Edge, len(drawn))
	for i, c := range drawn {
		edges[i] = diagram.Edge{From: index(c.From), To: index(c.To)}
	}
	layout := diagram.Layers(len(parties), edges)
	g := &graph{Size: layout.Size, Omitted: len(calls) - len(drawn)}
	for i, p := range parties {
		n := graphNode{party: p, Position: layout.Nodes[i], Label: p.Name, Detail: string(p.Kind), Selected: p == party{serviceParty, service}}
		if in, name, found := strings.Cut(p.Name, "/"); found && p.Kind != outsideParty {
			if n.Label = name; in != namespace {
				n.Detail = "in " + in
			}
		}
		n.Label, n.Detail = shorten(n.Label, 16), shorten(n.Detail, 18)
		g.Nodes = append(g.Nodes, n)
	}
	for i, c := range drawn {
		g.Edges = append(g.Edges, graphEdge{c, layout.Edges[i]})
	}
	return g
}

// shorten removes the middle of a long name, because similar names often differ only at their end.
func shorten(name string, limit int) string {
	runes := []rune(name)
	if len(runes) <= limit {
		return name
	}
	return string(runes[:limit/2]) + "…" + string(runes[len(runes)-(limit-1)/2:])
}
