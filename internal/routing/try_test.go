package routing

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
)

func TestTryPredictsQuarantineWithoutSideEffects(t *testing.T) {
	for seed := range *seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			g := &generator{Rand: rand.New(rand.NewPCG(seed, 3))}
			all, quarantined := map[object.Key]object.Object{}, map[object.Key]object.Object{}
			tried, rejected := newReplica(t), map[object.Key]string{}
			tried.apply()
			for range 30 {
				if g.IntN(6) == 0 {
					quarantined = g.quarantine(all)
				}
				var batch []object.Change
				for range 1 + g.IntN(6) {
					c := g.change()
					batch = append(batch, c)
					delete(quarantined, c.Key)
					rejected[c.Key] = c.Rejection
					if all[c.Key] = c.Object; c.Object == nil {
						delete(all, c.Key)
					}
				}
				tried.take(tried.graph.Update(batch, quarantined))
				tryAll(t, g, tried, all)
			}
			if d := tried.graph.Quarantine(quarantined); len(d.Resources) > 0 || len(d.Statuses) > 0 {
				t.Errorf("the probe changed the graph: %v", d)
			}
			requireFresh(t, g, newReplica(t), tried, all, rejected, quarantined)
		})
	}
}

// tryAll calls Try on every route scope with a random quarantine set, and compares the result with a
// graph that applies that set.
func tryAll(t *testing.T, g *generator, r *replica, all map[object.Key]object.Object) {
	t.Helper()
	other := g.quarantine(all)
	would := newReplica(t)
	remaining := maps.Clone(all) // a probe omits the quarantined policies that fail closed
	maps.DeleteFunc(remaining, func(k object.Key, _ object.Object) bool {
		_, quarantined := other[k]
		return quarantined && k.Kind == object.AuthPolicy
	})
	changes := changesTo(remaining)
	for i := range changes {
		changes[i].Rejection = r.graph.rejected[changes[i].Key].why
	}
	would.take(would.graph.Update(changes, other))
	for s, w := range r.resources {
		for n := range w {
			if n.TypeURL != envoy.ScopedRouteType {
				continue
			}
			got := r.graph.Try(s, n, other)
			there := would.resources[s][n]
			if there == nil {
				if got != nil {
					t.Fatalf("%s: Try returned %s, want nil", n, got.Name)
				}
				continue
			}
			want, err := envoy.ProbeCopy(there)
			if err != nil {
				t.Fatal(err)
			}
			if !cmp.Equal(want, got, same) {
				t.Fatalf("%s: the probe differs from the real route scope", n)
			}
		}
	}
}

func changesTo(all map[object.Key]object.Object) []object.Change {
	var out []object.Change
	for k, o := range all {
		out = append(out, object.Change{Key: k, Object: o})
	}
	return out
}

func TestOnlyScopesAreTried(t *testing.T) {
	r := newReplica(t)
	g := &generator{Rand: rand.New(rand.NewPCG(7, 7))}
	for range 200 {
		r.apply(g.change())
	}
	for s, w := range r.resources {
		for n := range w {
			if n.TypeURL != envoy.ScopedRouteType && r.graph.Try(s, n, nil) != nil {
				t.Errorf("%s was tried", n)
			}
		}
	}
}
