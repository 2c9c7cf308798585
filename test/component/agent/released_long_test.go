//go:build component && long

package agent_test

import (
	"errors"
	"path/filepath"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/must"
)

// An agent of 0.3.0 takes over the node files of the current one, and then receives the fields that it does not know.
func TestLongAReleasedAgentFailsClosedOnExtensions(t *testing.T) {
	released := must.Get(build.Revision(t.Context(), "../../..", "0.3.0", t.Output()))(t)
	c := newCluster(t)
	r := &rig{node: newNode(t, c), cluster: c, stopServers: c.serve()}
	r.client, r.web = r.newPod(), r.newPod()
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")
	r.newPods(t)

	apply := func(pod string, p mesh.Policies, oldAgents int) {
		t.Helper()
		c.schedule(pod, func(w *meshv1.Workload) {
			w.Rules, w.ExtendedRules = nil, nil
			p.Encode(w)
		})
		record := []resource.Name{{TypeURL: resource.OwnTypePrefix + "mesh.v1.Workload", Name: pod}}
		r.await(t, "the agent to apply the record", func() error {
			v := c.Cache.Verdict(must.OrPanic(scope.Node(nodeName)), record, 0)
			return errors.Join(expect(v.IsLive(), true), expect(v.WithoutExtensions, oldAgents))
		})
	}
	principals := mesh.Principals(controlplane.Identity(namespace, "client").String())
	everyone := []mesh.Grant{{Principal: principals[2]}}
	except := func(name string) []mesh.Rule {
		return []mesh.Rule{{Name: "p/rules[0]", Principals: principals[2:], NotPrincipals: []string{controlplane.Identity(namespace, name).String()}}}
	}
	requests := func(m mesh.RequestMatch) []mesh.Rule {
		return []mesh.Rule{{Name: "p/rules[0]", Principals: principals[2:], Ports: []uint32{appPort}, Requests: []mesh.RequestMatch{m}}}
	}
	tcp := post(clientIn(r.client, false), addressOf(r.web, probePort))
	denied := func() error { return forbidden(r.meshed()) }

	apply("web", mesh.Policies{Rules: &mesh.Rules{Allow: except("other")}}, 0)
	must.NoError(t, errors.Join(r.meshed(), tcp()))
	r.stopAgent()
	r.stopEnvoy()
	// With this record, the agent keeps the policies from its state file.
	c.schedule("web", func(w *meshv1.Workload) { w.Access, w.ExtendedRules, w.PoliciesUnavailable = nil, nil, true })
	r.startProcesses(t, filepath.Join(released, "bin", "aether-agent"))
	r.awaitHealth(t, health.Ready, "")
	r.await(t, "denials by the stored rules", func() error { return errors.Join(denied(), expect(tcp() != nil, true)) })

	token := requests(mesh.RequestMatch{})
	token[0].Check = &mesh.Check{Kind: mesh.TokenCheck, Spec: "{}"}
	for name, rules := range map[string]*mesh.Rules{
		"Allow with notFrom":    {Allow: except("client")},
		"Allow with notPaths":   {Allow: requests(mesh.RequestMatch{NotPaths: []mesh.PathPattern{"/"}})},
		"Allow with notMethods": {Allow: requests(mesh.RequestMatch{NotMethods: []string{"GET"}})},
		"Allow with headers":    {Allow: requests(mesh.RequestMatch{Headers: []mesh.HeaderMatch{{Name: "a", Values: []mesh.HeaderPattern{"*"}}}})},
		"Allow with a token":    {Allow: token},
		"Deny with a token":     {Grants: everyone, Deny: token},
		"Deny with notFrom":     {Grants: everyone, Deny: except("other")},
		"Deny with notPaths":    {Grants: everyone, Deny: requests(mesh.RequestMatch{NotPaths: []mesh.PathPattern{"/public"}})},
		"Deny with headers":     {Grants: everyone, Deny: requests(mesh.RequestMatch{Headers: []mesh.HeaderMatch{{Name: "a", NotValues: []mesh.HeaderPattern{"*"}}}})},
	} {
		apply("web", mesh.Policies{Rules: &mesh.Rules{Grants: everyone}}, 1)
		r.await(t, "an allowed request", r.meshed)
		apply("web", mesh.Policies{Rules: rules}, 1)
		r.await(t, "a denial for "+name, denied)
	}

	apply("web", mesh.Policies{Rules: &mesh.Rules{Grants: everyone}, Plaintext: mesh.Plaintext{{Port: appPort}}}, 1)
	must.NoError(t, strict(r.web))

	outside := database(t)
	must.NoError(t, r.query(r.client, outside))
	apply("client", mesh.Policies{Egress: &mesh.Egress{Allow: []mesh.Outside{{Host: "*.sql.example", ByAddress: true}}}}, 1)
	r.await(t, "a denied outside connection", func() error { return r.denied(r.client, outside) })
}
