package instance

import (
	"strings"
	"testing"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/process/inspect"
)

func TestMeshConfigOfAManagedNamespaceAffectsAgents(t *testing.T) {
	live, err := ParseMeshConfig(inspect.Config{ReleaseNamespace: "aether-system"}, []inspect.Resource{{Scope: "Mesh", Type: "Telemetry", Name: "shop"}})
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(live.Namespaces(), " "); got != "aether-system shop" {
		t.Errorf("config get covers %s", got)
	}
	agents := []fleet.Proxy{{Peer: fleet.Peer{ID: "agent"}, ScopeName: "Mesh"}}
	for namespace, want := range map[string]int{"shop": 1, "aether-system": 1, "blog": 0} {
		spec, _, err := meshconfig.Parse([]byte(`{"proxy":{"emitStatsPod":true}}`))
		if err != nil {
			t.Fatal(err)
		}
		if d := live.compare(map[string]*configv1.MeshConfig{namespace: MeshConfigObject(namespace, spec)}, agents); len(d.Proxies) != want {
			t.Errorf("a MeshConfig in %s affects %v", namespace, d.Proxies)
		}
	}
}
