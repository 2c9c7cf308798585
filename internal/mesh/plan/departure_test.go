package plan_test

import (
	"fmt"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/resource"
)

func peerOn(t *testing.T, node, namespace string) *resource.Resource {
	return record(t, "10.0.0.1", &meshv1.Peer{Ip: "10.0.0.1", Namespace: namespace, Name: "cart", Identity: identity, Node: node})
}

func TestRemovedNodeIsRememberedInEitherOrder(t *testing.T) {
	node, pod := record(t, "spot", &meshv1.Topology{Zone: "a"}), peerOn(t, "spot", "shop")
	for _, order := range [][]*resource.Resource{{pod, node}, {node, pod}} {
		p := newPlanner(t)
		update(t, p, plan.Registry, node, pod)
		for i, want := range []string{"", "spot"} {
			p.Update(plan.Registry, resource.Update{Removed: resource.NamesOf(order[i])})
			if got := p.Departures()["shop"].Node; got != want {
				t.Errorf("after removing %s: got %q, want %q", order[i].Name, got, want)
			}
		}
	}
}

func TestDeparturesAreBounded(t *testing.T) {
	p, node := newPlanner(t), record(t, "spot", &meshv1.Topology{Zone: "a"})
	update(t, p, plan.Registry, node)
	for i := range 9000 {
		update(t, p, plan.Registry, peerOn(t, "spot", fmt.Sprint("n", i)))
	}
	p.Update(plan.Registry, resource.Update{Removed: resource.NamesOf(node)})
	if got := p.Departures(); len(got) > 1025 || got[observe.AnyNamespace].Node != "spot" {
		t.Errorf("got %d entries, and %v for the other namespaces", len(got), got[observe.AnyNamespace])
	}
}
