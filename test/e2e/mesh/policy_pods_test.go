//go:build cluster

package mesh_test

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/traffic"
)

// allow applies the AccessPolicy "server" with the given callers, and waits until the agents enforce it.
func (r rig) allow(callers ...string) {
	r.Helper()
	r.Apply(`{apiVersion: config.aether.io/v1, kind: AccessPolicy, metadata: {name: server}, spec: {
  podSelector: {matchExpressions: [{key: app, operator: In, values: [server, opted-out]}]},
  allow: [{from: [` + strings.Join(callers, ", ") + `], ports: [8080, 9090]}]}}`)
	r.Kubectl("wait", "--for=condition=Applied", "accesspolicy/server", waitFlag)
}

func (r rig) awaitDenial(q request, identity string) {
	r.Helper()
	r.Eventually(func(ctx context.Context) string {
		if _, _, err := q.send(ctx); err == nil || !strings.HasPrefix(err.Error(), "403") || !strings.Contains(err.Error(), identity) {
			return fmt.Sprintf("a request to %s returned %v, want a 403 that names %s", q.address, err, identity)
		}
		return ""
	})
}

func TestPodsFollowAccessPolicies(t *testing.T) {
	r := newRig(t, managed)
	account := func(namespace, name string) string {
		return fmt.Sprintf("{namespace: %s, serviceAccount: %s}", namespace, name)
	}
	r.allow(account(r.Namespace, "alice")) // before the pods exist
	r.Gateway("edge", "shop.example.com", "server")
	r.Deploy(app{Name: "server", Node: serverNode}, app{Name: "alice", Node: clientNode}, app{Name: "bob", Node: clientNode},
		app{Name: "opted-out", Node: clientNode, Labels: mesh.ManagedLabel + `: "false"`})
	alice, bob := r.from("alice"), r.from("bob")
	web, greeting := r.ServiceAddress("server", "80"), r.ServiceAddress("server", "90")
	edge := request{dial: new(net.Dialer).DialContext, address: r.Address("edge"), host: "shop.example.com"}

	r.awaitCaller(alice, web, r.identity("alice"))
	r.awaitDenial(request{dial: bob, address: web}, r.identity("bob"))
	r.awaitDenial(request{dial: bob, address: net.JoinHostPort(r.podIP("server"), "8080")}, r.identity("bob"))
	r.awaitDenial(edge, svid.SharedProxyAccount)
	r.awaitRefusal(r.from("opted-out"), web) // the namespace is permissive, but a selected pod is strict
	if s, err := traffic.Connect(t.Context(), bob, greeting); err == nil {
		_ = s.Close()
		t.Error("a denied caller read the server's greeting")
	}
	r.Eventually(func(context.Context) string {
		const want = "2 OptedOut"
		got := r.Kubectl("get", "accesspolicy", "server", "--output=jsonpath={.status.pods.selected} {.status.pods.unprotectedPods[*].reason}")
		if got != want {
			return fmt.Sprintf("status.pods has %q, want %s", got, want)
		}
		return ""
	})
	if table := r.Aetherctl("get", "workloads", "--namespace", r.Namespace); !strings.Contains(table, "server (not enforced)") {
		t.Errorf("get workloads does not show the unprotected pod:\n%s", table)
	}

	flow, stays := traffic.StartFrom(t, alice, web, "server", traffic.Kinds...), r.open(alice, greeting)
	r.allow(account(r.Namespace, "alice"), account(r.Namespace, "bob"), account(release.Namespace, svid.SharedProxyAccount))
	r.awaitCaller(bob, web, r.identity("bob"))
	r.Eventually(func(ctx context.Context) string {
		if _, _, err := edge.send(ctx); err != nil {
			return "the Gateway is allowed, but: " + err.Error()
		}
		return ""
	})
	revoked := r.open(bob, greeting)
	r.allow(account(r.Namespace, "alice"))
	r.awaitDenial(request{dial: bob, address: web}, r.identity("bob"))
	if revoked.Echo("after the edit") == nil {
		t.Error("the connection of a removed caller continues")
	}
	r.Kubectl("delete", "accesspolicy", "server")
	r.awaitCaller(r.from("opted-out"), web, "")
	stays.check(t, "after all edits")
	flow.Stop(t)
}
