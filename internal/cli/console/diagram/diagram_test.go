package diagram

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

// The graphs have cycles, parallel edges and nodes that call themselves.
func TestNoBoxHidesAnotherOrLeavesTheDrawing(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		nodes := 1 + random.IntN(12)
		edges := make([]Edge, 1+random.IntN(30))
		for i := range edges {
			edges[i] = Edge{random.IntN(nodes), random.IntN(nodes)}
		}
		l := Layers(nodes, edges)
		type area struct {
			Position
			Size
		}
		var all []area
		for _, p := range l.Nodes {
			all = append(all, area{p, Size{nodeWidth, nodeHeight}})
		}
		for _, e := range l.Edges {
			all = append(all, area{e.Label, Size{labelWidth, labelHeight}})
		}
		for i, a := range all {
			if a.X < 0 || a.X+a.Width > l.Width || a.Y < a.Height/2 || a.Y+a.Height/2 > l.Height {
				t.Fatalf("%v: %v is outside %v", edges, a, l.Size)
			}
			for _, b := range all[:i] {
				if a.X < b.X+b.Width && b.X < a.X+a.Width && math.Abs(a.Y-b.Y) < (a.Height+b.Height)/2 {
					t.Fatalf("%v: %v overlaps %v", edges, a, b)
				}
			}
		}
	}
}

func TestCallersComeFirst(t *testing.T) {
	l := Layers(3, []Edge{{1, 0}, {0, 1}, {2, 1}})
	if l.Nodes[2].X >= l.Nodes[1].X || l.Nodes[1].X >= l.Nodes[0].X {
		t.Errorf("got %v, want the order 2, 1, 0", l.Nodes)
	}
}

func TestALineBreaksAtAGap(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	c := Plot(Axis{From: at(0), To: at(100), MaxGap: 10 * time.Second}, []Point{{at(0), 0}, {at(5), 35}, {at(100), 20}})
	if want := "M44.0 136.0L44.0 136.0L67.5 25.8M514.0 73.0L514.0 73.0"; c.Lines[0] != want || strings.Count(c.Area, "Z") != 2 || c.Ticks[2].Label != "40" {
		t.Errorf("got %+v, want the line %s on a scale to 40", c, want)
	}
}
