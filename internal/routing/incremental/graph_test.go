package incremental_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/routing/incremental"
)

// sumGraph is a test graph that groups rows by their first letter and sums each group.
type sumGraph struct {
	incremental.Graph
	rows    incremental.Input[string, int]
	grouped incremental.Group[byte, string, int]
	totals  incremental.Output[byte, int]
	row     *incremental.Collection[string, int]
	sum     *incremental.Collection[byte, int]
	ran     []string
}

func newSumGraph() *sumGraph {
	l := &sumGraph{}
	l.row = incremental.NewCollection(&l.Graph, func(c *incremental.Node, k string) int {
		l.ran = append(l.ran, "row "+k)
		v, exists := l.rows.Get(c, k)
		if exists {
			l.grouped.Put(c, k[0], k, v/10)
		}
		return v
	})
	l.sum = incremental.NewCollection(&l.Graph, func(c *incremental.Node, k byte) int {
		l.ran = append(l.ran, "sum "+string(k))
		total := 0
		for _, v := range l.grouped.All(c, k) {
			total += v
		}
		l.totals.Put(c, k, total)
		return total
	})
	l.grouped.PinKeys(l.sum)
	return l
}

func (l *sumGraph) set(k string, v int) { l.rows.Set(k, v) }

func (l *sumGraph) settle() (ran []string, totals map[string]int, gone []string) {
	l.ran = nil
	l.Recompute()
	totals = map[string]int{}
	for _, c := range l.totals.Drain() {
		if c.Deleted {
			gone = append(gone, string(c.Key))
		} else {
			totals[string(c.Key)] = c.Value
		}
	}
	return slices.Sorted(slices.Values(l.ran)), totals, gone
}

func TestOnlyAffectedNodesAreRecomputed(t *testing.T) {
	l := newSumGraph()
	for _, k := range []string{"a1", "a2", "b1"} {
		l.set(k, 10)
		l.row.Pin(k)
	}
	ran, totals, _ := l.settle()
	if want := []string{"row a1", "row a2", "row b1", "sum a", "sum b"}; !slices.Equal(ran, want) {
		t.Errorf("at first: ran %v, want %v", ran, want)
	}
	if want := map[string]int{"a": 2, "b": 1}; !maps.Equal(totals, want) {
		t.Errorf("at first: totals %v, want %v", totals, want)
	}

	l.set("a1", 30)
	ran, totals, _ = l.settle()
	if diff := cmp.Diff([]any{[]string{"row a1", "sum a"}, map[string]int{"a": 4}}, []any{ran, totals}); diff != "" {
		t.Errorf("after a change (-want +got):\n%s", diff)
	}

	l.set("a1", 31) // puts the same value as before
	ran, totals, _ = l.settle()
	if diff := cmp.Diff([]any{[]string{"row a1"}, map[string]int{}}, []any{ran, totals}); diff != "" {
		t.Errorf("after a change that makes no difference (-want +got):\n%s", diff)
	}

	l.rows.Delete("b1")
	l.row.Unpin("b1")
	if _, totals, gone := l.settle(); len(totals) > 0 || !slices.Equal(gone, []string{"b"}) {
		t.Errorf("after the last of b: totals %v, gone %v", totals, gone)
	}
	before := l.Runs()
	l.set("b1", 10) // no longer pinned or read
	l.settle()
	if l.Runs() != before {
		t.Error("a removed node was recomputed")
	}
}

func TestAnAbsentValueIsADependency(t *testing.T) {
	l := newSumGraph()
	l.row.Pin("a1")
	if _, totals, _ := l.settle(); len(totals) > 0 {
		t.Fatalf("totals %v of nothing", totals)
	}
	l.set("a1", 50)
	if _, totals, _ := l.settle(); totals["a"] != 5 {
		t.Errorf("totals %v, want a: 5", totals)
	}
}

func TestRestoredValueIsNotAChange(t *testing.T) {
	l := newSumGraph()
	l.set("a1", 50)
	l.row.Pin("a1")
	l.settle()
	l.rows.Delete("a1")
	l.Recompute()
	l.set("a1", 50)
	if _, totals, gone := l.settle(); len(totals) > 0 || len(gone) > 0 {
		t.Errorf("published %v, gone %v", totals, gone)
	}
}

func TestReadingUpwardPanics(t *testing.T) {
	var s incremental.Graph
	var upper *incremental.Collection[int, int]
	lower := incremental.NewCollection(&s, func(c *incremental.Node, k int) int { return upper.Get(c, k) })
	upper = incremental.NewCollection(&s, func(*incremental.Node, int) int { return 1 })
	lower.Pin(1)
	defer func() {
		if recover() == nil {
			t.Error("no panic")
		}
	}()
	s.Recompute()
}

func TestReadLeavesNothingBehind(t *testing.T) {
	l := newSumGraph()
	l.rows.Set("a1", 20)
	l.row.Pin("a1")
	l.Recompute()
	l.totals.Drain()
	l.Read(func(c *incremental.Node) {
		if a, b := l.sum.Get(c, 'a'), l.sum.Get(c, 'b'); a != 2 || b != 0 {
			t.Errorf("sums %d and %d, want 2 and 0", a, b)
		}
	})
	if changes := l.totals.Drain(); len(changes) > 0 {
		t.Errorf("reading changed the output: %v", changes)
	}
	l.rows.Set("a1", 30)
	l.Recompute()
	if got := l.totals.Get('a'); got != 3 {
		t.Errorf("sum %d after a later change, want 3", got)
	}
}
