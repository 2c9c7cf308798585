//go:build cluster

package etcd

import (
	"fmt"
	"testing"

	"aether.io/aether/internal/mesh/registrar/kube"
	"aether.io/aether/test/framework/wait"
)

// TestBackendContract checks the requirements of registrar.Backend on each backend.
func TestBackendContract(t *testing.T) {
	for name, setUp := range map[string]func(*testing.T) func(*api) *replica{
		"kubernetes": func(t *testing.T) func(*api) *replica {
			return func(a *api) *replica {
				b, err := kube.New(localConfig(t, "east", a))
				if err != nil {
					t.Fatal(err)
				}
				return runBackend(t, b, a)
			}
		},
		"etcd": func(t *testing.T) func(*api) *replica {
			r := newRig(t)
			return func(a *api) *replica { return r.start("east", a) }
		},
	} {
		t.Run(name, func(t *testing.T) { checkContract(t, setUp(t)) })
	}
}

func checkContract(t *testing.T, start func(*api) *replica) {
	a := newAPI(t)
	a.setEndpoints("10.1.0.1")
	a.edit(func() { a.down = true })
	first := start(a)
	health := func() string { return fmt.Sprint(first.Check()) }

	t.Log("nothing is published before the first sync, and the first delta has all records")
	wait.Contains(t, "unable to handle the request", health)
	if past := first.past(); len(past) > 0 {
		t.Fatalf("published %v", past)
	}
	a.edit(func() { a.down = false })
	first.await("[10.1.0.1]")
	if past, names := first.past(), first.names(); past[0] != "[10.1.0.1]" || names != "[10.1.0.1 shop/cart]" {
		t.Errorf("the deltas were %v, and the records are %s", past, names)
	}
	wait.Contains(t, "<nil>", health)

	t.Log("changes arrive, and replicas produce the same bytes")
	a.setEndpoints("10.1.0.1", "10.1.0.2")
	second := start(a)
	for _, p := range []*replica{first, second} {
		p.await("[10.1.0.1 10.1.0.2]")
	}
	second.stop()
	first.mu.Lock()
	for name, r := range first.records {
		if other := second.records[name]; other == nil || other.Hash != r.Hash {
			t.Errorf("the replicas disagree on %s", name)
		}
	}
	first.mu.Unlock()

	t.Log("a replica that loses the API server is unready and keeps its records")
	a.edit(func() { a.down = true })
	wait.Contains(t, "all watches are failing", health)
	first.await("[10.1.0.1 10.1.0.2]")

	t.Log("a deletion during the outage arrives afterwards")
	a.add("services", "DELETED", cart(true))
	a.edit(func() { a.down = false })
	wait.Contains(t, "[10.1.0.1 10.1.0.2]", first.names)
	wait.Contains(t, "<nil>", health)
}
