package routing

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

var seeds = flag.Uint64("seeds", 40, "random sequences of changes to try")

// This is the graph's main invariant: the sum of all deltas depends only on the final objects.
func TestIncrementalResultEqualsFreshGraph(t *testing.T) {
	for seed := range *seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			g := &generator{Rand: rand.New(rand.NewPCG(seed, 1))}
			all, rejected, quarantined := map[object.Key]object.Object{}, map[object.Key]string{}, map[object.Key]object.Object{}
			config := testConfig()
			if g.services = seed%4 >= 2; g.services {
				config = serviceParentConfig()
			}
			if seed%2 == 1 {
				config.SharedMemory = 150_000 // too small for some routes
			}
			if seed%3 == 1 {
				config.SharedListeners, config.SharedCertificates = 3, 2 // too small for some listeners
			}
			config.SharedOnly = seed%5 == 1
			r := newReplicaOf(t, config)
			r.apply()
			for step := range 60 {
				if g.IntN(12) == 0 {
					quarantined = g.quarantine(all)
					r.take(r.graph.Quarantine(quarantined))
				}
				var batch []object.Change
				for range 1 + g.IntN(4) {
					c := g.change()
					batch = append(batch, c)
					delete(quarantined, c.Key)
					if all[c.Key] = c.Object; c.Object == nil {
						delete(all, c.Key)
					}
					if rejected[c.Key] = c.Rejection; c.Rejection == "" {
						delete(rejected, c.Key)
					}
				}
				r.apply(batch...)
				if step%20 == 19 {
					requireFresh(t, g, newReplicaOf(t, config), r, all, rejected, quarantined)
				}
			}
		})
	}
}

// quarantine returns a random quarantine set, with and without replacements.
func (g *generator) quarantine(all map[object.Key]object.Object) map[object.Key]object.Object {
	quarantined := map[object.Key]object.Object{}
	for _, k := range key.Sorted(all, object.Key.Compare) {
		switch g.IntN(8) {
		case 0:
			quarantined[k] = nil
		case 1:
			quarantined[k] = g.object(k)
		}
	}
	return quarantined
}

// requireFresh applies the final objects to the empty replica fresh, in one shuffled batch, and
// compares the result with r.
func requireFresh(t *testing.T, g *generator, fresh, r *replica, all map[object.Key]object.Object, rejected map[object.Key]string, quarantined map[object.Key]object.Object) {
	t.Helper()
	final := map[object.Key]object.Change{}
	for k, why := range rejected {
		final[k] = object.Change{Key: k, Rejection: why}
	}
	for k, o := range all {
		final[k] = object.Change{Key: k, Object: copyOf(o), Rejection: rejected[k]}
	}
	var changes []object.Change
	for _, k := range shuffled(g, key.Sorted(final, object.Key.Compare)) {
		changes = append(changes, final[k])
	}
	fresh.apply(changes...)
	fresh.take(fresh.graph.Quarantine(quarantined))
	requireEqual(t, fresh.state(), r.state())
	// Applying equal objects again must produce an empty delta.
	if len(quarantined) == 0 {
		if d := r.graph.Apply(changes); len(d.Resources) > 0 || len(d.Statuses) > 0 {
			t.Fatalf("published though nothing changed: %v", d)
		}
	}
}

func TestLiftingQuarantineRestoresState(t *testing.T) {
	r := newReplica(t)
	g := &generator{Rand: rand.New(rand.NewPCG(7, 7))}
	for range 200 {
		r.apply(g.change())
	}
	before := r.state()
	all := map[object.Key]object.Object{}
	for k := range r.graph.newest {
		all[k] = nil
	}
	r.take(r.graph.Quarantine(all))
	if cmp.Equal(before, r.state(), same) {
		t.Fatal("quarantining every object as absent changed nothing")
	}
	r.take(r.graph.Quarantine(nil))
	requireEqual(t, before, r.state())
}

func requireEqual(t *testing.T, want, got any) {
	t.Helper()
	if !cmp.Equal(want, got, same) { // cheaper than cmp.Diff
		t.Fatalf("want (-), got (+):\n%s", cmp.Diff(want, got, same))
	}
}
