package incremental

import (
	"maps"
	"math/rand/v2"
	"testing"
)

func TestTableAgreesWithAMap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var got table[int, struct{}]
	want := map[int]*entry[int, struct{}]{}
	for step := range 20000 {
		k := random.IntN(200)
		switch growing := step/2500%2 == 0; {
		case growing && random.IntN(4) > 0:
			e, added := got.ensure(k)
			if added != (want[k] == nil) || !added && e != want[k] {
				t.Fatalf("step %d: ensure returned %p and %t, but the entry was %p", step, e, added, want[k])
			}
			want[k] = e
		default:
			got.delete(k)
			delete(want, k)
		}
		all := map[int]*entry[int, struct{}]{}
		for e := range got.all() {
			all[e.key] = e
		}
		if !maps.Equal(all, want) || got.len() != len(want) || got.empty() != (len(want) == 0) || got.find(k) != want[k] {
			t.Fatalf("step %d: the table yields %d entries and has length %d, want %d", step, len(all), got.len(), len(want))
		}
	}
}

func TestRemovingAnEntryAgainKeepsItsSuccessor(t *testing.T) {
	var all table[string, int]
	first, _ := all.ensure("a")
	if !all.remove(first) {
		t.Fatal("the entry was not removed")
	}
	second, _ := all.ensure("a")
	if all.remove(first) || all.find("a") != second {
		t.Error("the later entry was removed")
	}
}
