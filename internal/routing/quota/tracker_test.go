package quota_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"aether.io/aether/internal/routing/quota"
)

const limit = 100

// cost gives each item a different cost.
func cost(item string) int64 { return 3 + 2*int64(item[0]-'0') }

type requests map[int]quota.Request[string]

// granted is a simple reference implementation that returns the granted members.
func (b requests) granted() map[int]bool {
	out, paid, sum, full := map[int]bool{}, map[string]bool{}, int64(0), false
	members := make([]int, 0, len(b))
	for m := range b {
		members = append(members, m)
	}
	slices.SortFunc(members, func(x, y int) int { return cmp.Or(cmp.Compare(b[x].Age, b[y].Age), cmp.Compare(x, y)) })
	for _, m := range members {
		alone := b[m].Own
		for _, i := range b[m].Items {
			alone += cost(i)
		}
		if alone > limit {
			continue
		}
		sum += b[m].Own
		for _, i := range b[m].Items {
			if !paid[i] {
				paid[i] = true
				sum += cost(i)
			}
		}
		full = full || sum > limit
		out[m] = !full
	}
	return out
}

func TestTrackerAgreesWithReferenceImplementation(t *testing.T) {
	for seed := range uint64(30) {
		r := rand.New(rand.NewPCG(seed, 1))
		a, want := quota.New[int, string](limit, cost, cmp.Compare[int]), requests{}
		for step := range 400 {
			m, before := r.IntN(20), want.granted()
			var changed []int
			if r.IntN(3) == 0 {
				delete(want, m)
				changed = a.Remove(m)
			} else {
				b := quota.Request[string]{Age: int64(r.IntN(8)), Own: int64(r.IntN(25))}
				if r.IntN(10) == 0 {
					b.Own = limit + 1
				}
				for i := range 4 {
					if r.IntN(3) == 0 {
						b.Items = append(b.Items, fmt.Sprint(i))
					}
				}
				want[m] = b
				changed = a.Put(m, b)
			}
			after := want.granted()
			var differ []int
			for o := range 20 {
				if a.Granted(o) != after[o] {
					t.Fatalf("seed %d, step %d: %d has: %t, want %t", seed, step, o, a.Granted(o), after[o])
				}
				if o != m && before[o] != after[o] {
					differ = append(differ, o)
				}
			}
			slices.Sort(changed)
			if !slices.Equal(changed, differ) {
				t.Fatalf("seed %d, step %d: changed members = %v, want %v", seed, step, changed, differ)
			}
			if a.Len() != len(want) {
				t.Fatalf("seed %d, step %d: %d members, want %d", seed, step, a.Len(), len(want))
			}
		}
	}
}

// A linear scan would need thousands of comparisons.
func TestTheCostIsLogarithmic(t *testing.T) {
	compared := 0
	a := quota.New[int, string](1<<40, cost, func(x, y int) int { compared++; return cmp.Compare(x, y) })
	for m := range 10_000 {
		a.Put(m, quota.Request[string]{Own: 1, Items: []string{"1 for all"}})
	}
	compared = 0
	a.Put(5_000, quota.Request[string]{Own: 2, Items: []string{"1 for all"}})
	a.Put(0, quota.Request[string]{Own: 2}) // member 0 was charged for the shared item
	if !a.Granted(5_000) || compared > 1_000 {
		t.Errorf("%d comparisons", compared)
	}
}
