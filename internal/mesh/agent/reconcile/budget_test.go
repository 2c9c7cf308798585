package reconcile

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/mesh/agent/warning"
	"aether.io/aether/internal/model/mesh"
)

func TestGrantsOfANamespaceAreLimited(t *testing.T) {
	var warned []string
	r := &Reconciler{pods: map[string]*pod{}, c: Config{MaxGrants: 10, Warn: func(p warning.Pod, reason, _ string) { warned = append(warned, p.Name+" "+reason) }}}
	add := func(namespace, name string, grants, former int) {
		p := r.pod(name, time.Unix(int64(len(r.pods)), 0))
		p.Namespace, p.Name, p.want.Listeners = namespace, name, lifecycle.AllListeners
		rules := &mesh.Rules{}
		for i := range grants {
			rules.Grants = append(rules.Grants, mesh.Grant{Port: uint32(i + 1)})
		}
		p.Access = new(mesh.Access).Next(rules, nil)
		p.Access.Former = make([]mesh.Stream, former)
		p.Access.Narrowed = nil
	}
	expect := func(want map[string]string, warnings ...string) {
		t.Helper()
		r.admitGrants()
		for name, counts := range want {
			if a := r.pods[name].admitted; !a.Restricted || fmt.Sprint(len(a.Grants), "+", len(a.Former)) != counts {
				t.Errorf("pod %s has %+v, want %s grants", name, a, counts)
			}
		}
		if !slices.Equal(warned, warnings) {
			t.Errorf("warnings %q, want %q", warned, warnings)
		}
	}
	add("shop", "old", 4, 4)
	add("shop", "middle", 4, 0)
	add("web", "other", 10, 0)
	expect(map[string]string{"old": "4+2", "middle": "4+0", "other": "10+0"})
	unchanged := r.pods["other"].admitted
	add("shop", "a-new", 4, 0)
	expect(map[string]string{"old": "4+0", "middle": "4+0", "a-new": "2+0"}, "a-new MeshGrantsExceeded")
	// After a restart, the agent learns of all pods at once.
	for i, name := range []string{"old", "middle", "a-new"} {
		r.pods[name].known, r.pods[name].sandbox.Since = time.Unix(100, 0), time.Unix(int64(i), 0)
	}
	expect(map[string]string{"old": "4+0", "middle": "4+0", "a-new": "2+0"}, "a-new MeshGrantsExceeded", "a-new MeshGrantsExceeded")
	if r.pods["other"].admitted != unchanged {
		t.Error("the access of another namespace's pod was replaced")
	}
}
