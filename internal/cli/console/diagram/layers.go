package diagram

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// The sizes of the boxes and of the space between them.
const (
	nodeWidth, nodeHeight   = 156.0, 52.0
	labelWidth, labelHeight = 112.0, 38.0

	columnGap, rowGap, margin = 34.0, 16.0, 8.0
	arrowLength               = 10.0 // a line is straight below its arrowhead
)

// Edge joins two nodes, by their indexes.
type Edge struct{ From, To int }

// Position is the middle of the left side of a box.
type Position struct{ X, Y float64 }

// Size is the size of a drawing.
type Size struct{ Width, Height float64 }

// Route is the line of an edge, from its first node to its second, and the place of its label.
type Route struct {
	Path  string
	Label Position
}

// Layout places a graph.
type Layout struct {
	Size
	Nodes []Position
	Edges []Route
}

// box is a node, a label, or a place where a long edge crosses a column.
type box struct {
	Position
	height      float64
	left, right []*box // the neighbors in the adjacent columns
}

// Layers places a directed graph from left to right, after Sugiyama's method. Nodes take the even columns and labels
// the odd ones. An edge reserves space in each column that it crosses, so no box hides another or a line.
func Layers(nodes int, edges []Edge) Layout {
	rank := rankNodes(nodes, edges)
	var columns [][]*box
	add := func(column int, height float64) *box {
		for len(columns) <= column {
			columns = append(columns, nil)
		}
		b := &box{Position: Position{X: columnX(column)}, height: height}
		columns[column] = append(columns[column], b)
		return b
	}
	boxes := make([]*box, nodes)
	for n := range boxes {
		boxes[n] = add(2*rank[n], nodeHeight)
	}
	chains := make([][]*box, len(edges)) // each from left to right; the second box is the label
	for i, e := range edges {
		if rank[e.From] > rank[e.To] {
			e.From, e.To = e.To, e.From
		}
		chain := []*box{boxes[e.From], add(2*rank[e.From]+1, labelHeight)}
		for column := 2*rank[e.From] + 2; column < 2*rank[e.To]; column++ {
			chain = append(chain, add(column, 0))
		}
		if e.From != e.To {
			chain = append(chain, boxes[e.To])
		}
		for n := 1; n < len(chain); n++ {
			chain[n-1].right, chain[n].left = append(chain[n-1].right, chain[n]), append(chain[n].left, chain[n-1])
		}
		chains[i] = chain
	}
	layout := Layout{Size: arrange(columns)}
	for _, b := range boxes {
		layout.Nodes = append(layout.Nodes, b.Position)
	}
	for i, e := range edges {
		layout.Edges = append(layout.Edges, Route{Path: path(chains[i], rank[e.From] > rank[e.To]), Label: chains[i][1].Position})
	}
	return layout
}

func columnX(column int) float64 {
	return margin + float64(column/2)*(nodeWidth+labelWidth+2*columnGap) + float64(column%2)*(nodeWidth+columnGap)
}

// rankNodes returns the length of the longest path to each node, without the edges that close a cycle.
func rankNodes(nodes int, edges []Edge) []int {
	var order []int // a depth-first search leaves the nodes in this order
	visited := make([]bool, nodes)
	var visit func(n int)
	visit = func(n int) {
		if visited[n] {
			return
		}
		visited[n] = true
		for _, e := range edges {
			if e.From == n {
				visit(e.To)
			}
		}
		order = append(order, n)
	}
	for _, sourcesOnly := range []bool{true, false} {
		for n := range nodes {
			if !sourcesOnly || !slices.ContainsFunc(edges, func(e Edge) bool { return e.To == n && e.From != n }) {
				visit(n)
			}
		}
	}
	rank := make([]int, nodes)
	for i, n := range slices.Backward(order) {
		for _, e := range edges {
			if e.From == n && slices.Index(order, e.To) < i {
				rank[e.To] = max(rank[e.To], rank[n]+1)
			}
		}
	}
	return rank
}

// arrange moves each box toward its neighbors, in sweeps from both sides, and returns the size of the result.
func arrange(columns [][]*box) (size Size) {
	for _, column := range columns {
		stack(column)
	}
	for range 3 {
		for _, column := range slices.Backward(columns) {
			align(column, func(b *box) []*box { return b.right })
		}
		for _, column := range columns {
			align(column, func(b *box) []*box { return b.left })
		}
	}
	all := slices.Concat(columns...)
	if len(all) == 0 {
		return size
	}
	highest := slices.MinFunc(all, func(a, b *box) int { return cmp.Compare(a.Y-a.height/2, b.Y-b.height/2) })
	shift := margin - (highest.Y - highest.height/2)
	for _, b := range all {
		b.Y += shift
		size.Height = max(size.Height, b.Y+b.height/2+margin)
	}
	size.Width = columnX(len(columns)) - columnGap + margin
	return size
}

func align(column []*box, neighbors func(*box) []*box) {
	for _, b := range column {
		if list := neighbors(b); len(list) > 0 {
			b.Y = 0
			for _, n := range list {
				b.Y += n.Y / float64(len(list))
			}
		}
	}
	slices.SortStableFunc(column, func(a, b *box) int { return cmp.Compare(a.Y, b.Y) })
	stack(column)
}

// stack removes the overlaps in a sorted column. It centers each run of touching boxes on their wanted positions.
func stack(column []*box) {
	type run struct {
		size int
		sum  float64 // the tops that its boxes want the column to have
	}
	offsets, next := make([]float64, len(column)), 0.0
	var runs []run
	for i, b := range column {
		offsets[i], next = next+b.height/2, next+b.height+rowGap
		r := run{1, b.Y - offsets[i]}
		for len(runs) > 0 && runs[len(runs)-1].sum/float64(runs[len(runs)-1].size) > r.sum/float64(r.size) {
			r, runs = run{r.size + runs[len(runs)-1].size, r.sum + runs[len(runs)-1].sum}, runs[:len(runs)-1]
		}
		runs = append(runs, r)
	}
	i := 0
	for _, r := range runs {
		for range r.size {
			column[i].Y = r.sum/float64(r.size) + offsets[i]
			i++
		}
	}
}

// path joins a chain of boxes with curves in the gaps and straight lines within the columns.
func path(chain []*box, backward bool) string {
	first, label := chain[0], chain[1]
	if len(chain) == 2 { // the node calls itself
		x := first.X + nodeWidth
		return fmt.Sprintf("M%.0f %.0fL%.0f %.0fv12L%.0f %.0f", x, first.Y-12, label.X, label.Y-6, x, first.Y+12)
	}
	// Edges in the two directions must not share an end.
	offset := 0.0
	if backward {
		offset = nodeHeight / 4
	}
	points := []Position{{first.X + nodeWidth, first.Y + offset}}
	for n := 1; n < len(chain)-1; n++ {
		points = append(points, chain[n].Position, Position{chain[n+1].X - columnGap, chain[n].Y})
	}
	points = append(points, Position{chain[len(chain)-1].X, chain[len(chain)-1].Y + offset})
	if backward {
		slices.Reverse(points)
	}
	end := points[len(points)-1]
	points[len(points)-1].X -= math.Copysign(arrowLength, end.X-points[0].X)
	var d strings.Builder
	fmt.Fprintf(&d, "M%.0f %.0f", points[0].X, points[0].Y)
	for n, to := range points[1:] {
		from := points[n]
		fmt.Fprintf(&d, "C%.0f %.0f %.0f %.0f %.0f %.0f", (from.X+to.X)/2, from.Y, (from.X+to.X)/2, to.Y, to.X, to.Y)
	}
	return fmt.Sprintf("%sH%.0f", &d, end.X)
}
