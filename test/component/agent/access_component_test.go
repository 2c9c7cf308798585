//go:build component

package agent_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/must"
)

func forbidden(err error) error {
	if err == nil || !strings.HasPrefix(err.Error(), "403") {
		return fmt.Errorf("the request returned %w, want status 403", err)
	}
	return nil
}

func TestAccessPolicy(t *testing.T) {
	c := newCluster(t)
	r := &rig{node: newNode(t, c), cluster: c, stopServers: c.serve()}
	r.client, r.web = r.newPod(), r.newPod()
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")
	allow := func(name string) func(*meshv1.Workload) {
		return func(w *meshv1.Workload) {
			w.Access = &meshv1.Access{Grants: []*meshv1.Grant{{Principal: controlplane.Identity(namespace, name).String(), Port: appPort}}}
		}
	}
	applied := func() bool {
		record := resource.Name{TypeURL: resource.OwnTypePrefix + "mesh.v1.Workload", Name: "web"}
		return c.Cache.Verdict(must.OrPanic(scope.Node(nodeName)), []resource.Name{record}, 0).IsLive()
	}
	awaitApplied := func() {
		t.Helper()
		r.await(t, "the agent to apply the policy", func() error { return expect(applied(), true) })
	}

	// A new pod has its policy when ADD returns.
	c.schedule("client", func(*meshv1.Workload) {})
	c.schedule("web", allow("other"))
	must.NoError(t, r.add(t, "client", r.client, timeout))
	must.NoError(t, r.add(t, "web", r.web, timeout))
	must.NoError(t, strict(r.web))
	c.schedule("client", running(r.client))
	c.schedule("web", running(r.web))
	r.await(t, "a denial", func() error { return forbidden(r.meshed()) })
	awaitApplied()

	// The agent acknowledges the record only as pending until Envoy has the policy.
	r.stopEnvoy()
	r.awaitHealth(t, health.NotReady, health.EnvoyDisconnected)
	c.schedule("web", allow("client"))
	r.await(t, "the agent to receive the policy", func() error {
		return expect(r.pods()["web"].Access.Grants[0].Principal, controlplane.Identity(namespace, "client").String())
	})
	must.NoError(t, expect(applied(), false))
	r.startEnvoy()
	awaitApplied()
	r.await(t, "an allowed request", r.meshed)

	// Without the CRD, the pod keeps its policy, also if the agent restarts before it has stored Envoy's answer.
	stored := filepath.Join(r.config.LastGoodDir, "last-good")
	allowing := must.Get(os.ReadFile(stored))(t)
	c.schedule("web", allow("other"))
	r.await(t, "a denial", func() error { return forbidden(r.meshed()) })
	c.schedule("web", func(w *meshv1.Workload) { w.Access, w.Strict, w.PoliciesUnavailable = nil, false, true })
	awaitApplied()
	stop := r.sustain(t, func() error { return forbidden(r.meshed()) }, func() error { return strict(r.web) })
	r.stopAgent()
	must.NoError(t, os.WriteFile(stored, allowing, 0o600))
	r.startAgent()
	r.awaitHealth(t, health.Ready, "")
	stop()
	c.schedule("web", func(w *meshv1.Workload) { w.PoliciesUnavailable = false })
	r.await(t, "the policy to be lifted", func() error { return plaintext(addressOf(r.web, appPort)) })
	r.await(t, "an allowed request", r.meshed)

	// A controller of 0.2.0 sends the grants of other policies, and no Deny rule.
	everyone, client := mesh.Grant{Principal: mesh.Principals(controlplane.Identity(namespace, "client").String())[2]}, controlplane.Identity(namespace, "client").String()
	c.schedule("web", mesh.Policies{Rules: &mesh.Rules{Grants: []mesh.Grant{everyone}, Deny: []mesh.Rule{{Name: "p/rules[0]", Principals: []string{client}}}}}.Encode)
	r.await(t, "a denial", func() error { return forbidden(r.meshed()) })
	c.schedule("web", func(w *meshv1.Workload) { allow("client")(w); w.Rules, w.KnowsRules = nil, false })
	r.await(t, "the agent to receive the grant", func() error { return expect(r.pods()["web"].Access.Rules.Grants[0].Principal, client) })
	awaitApplied()
	must.NoError(t, forbidden(r.meshed()))
	c.schedule("web", func(w *meshv1.Workload) { w.KnowsRules = true })
	r.await(t, "an allowed request", r.meshed)
}
