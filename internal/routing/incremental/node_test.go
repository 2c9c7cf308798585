package incremental

import (
	"cmp"
	"math/rand/v2"
	"testing"

	"aether.io/aether/internal/routing/quota"
)

func TestTheLaterNodeOwnsAValue(t *testing.T) {
	var s Graph
	var group Group[string, string, int]
	var out Output[string, int]
	writer := NewCollection(&s, func(c *Node, k int) struct{} {
		group.Put(c, "g", "m", k)
		out.Put(c, "o", k)
		return struct{}{}
	})
	for i, step := range []struct {
		do         func(int)
		node, want int
	}{
		{writer.Pin, 1, 1}, {writer.Pin, 2, 2}, {writer.Unpin, 1, 2}, {writer.Pin, 3, 3}, {writer.Unpin, 3, 0}, {writer.Pin, 4, 4}, {writer.Unpin, 2, 4},
	} {
		step.do(step.node)
		s.Recompute()
		s.Read(func(c *Node) {
			if got, exists := group.Get(c, "g", "m"); got != step.want || exists != (step.want != 0) || out.Get("o") != step.want {
				t.Errorf("step %d: member %d and output %d, want %d", i, got, out.Get("o"), step.want)
			}
		})
	}
}

func TestRandomChangesGiveCorrectCountsAndLeaveNothingBehind(t *testing.T) {
	const rows, values, limit = 60, 3, 10
	var s Graph
	var in Input[int, int]
	var users Counter[int]
	var counts Output[int, int]
	var granted Output[int, bool]
	slots := NewQuota[int](limit, func(struct{}) int64 { return 0 }, cmp.Compare[int])
	row := NewCollection(&s, func(c *Node, k int) int {
		v, _ := in.Get(c, k)
		users.Add(c, v)
		users.Add(c, v) // counts once
		slots.Put(c, v, k, quota.Request[struct{}]{Own: 1})
		return v
	})
	admit := NewCollection(&s, func(c *Node, k int) struct{} {
		has, _ := slots.Get(c, row.Get(c, k), k)
		granted.Put(c, k, has)
		return struct{}{}
	})
	count := NewCollection(&s, func(c *Node, v int) struct{} {
		counts.Put(c, v, users.Len(c, v))
		return struct{}{}
	})
	users.PinKeys(count)

	model := map[int]int{}
	remove := func(k int) {
		if delete(model, k); in.Delete(k) {
			row.Unpin(k)
			admit.Unpin(k)
		}
	}
	random := rand.New(rand.NewPCG(3, 4))
	for step := range 1000 {
		for range 1 + random.IntN(5) {
			k := random.IntN(rows)
			if random.IntN(3) == 0 {
				remove(k)
			} else if model[k] = random.IntN(values); in.Set(k, model[k]) {
				row.Pin(k)
				admit.Pin(k)
			}
		}
		s.Recompute()
		var want [values]int
		for k := range rows {
			v, exists := model[k]
			if exists {
				want[v]++
			}
			if granted.Get(k) != (exists && want[v] <= limit) {
				t.Fatalf("step %d: granted is %t for row %d", step, granted.Get(k), k)
			}
		}
		for v, n := range want {
			if counts.Get(v) != n {
				t.Fatalf("step %d: value %d has count %d, want %d", step, v, counts.Get(v), n)
			}
		}
	}

	for k := range rows {
		remove(k)
	}
	s.Recompute()
	for name, n := range map[string]int{
		"inputs": in.values.len(), "groups": users.nodes.groups.len(), "trackers": slots.trackers.len(),
		"nodes": row.nodes.len() + admit.nodes.len() + count.nodes.len(), "outputs": counts.values.len() + granted.values.len(),
	} {
		if n > 0 {
			t.Errorf("%d %s remain", n, name)
		}
	}
}
