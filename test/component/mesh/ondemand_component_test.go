//go:build component && linux

package mesh_test

import (
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/resource"
)

func TestAPodsClusterLoadsOnFirstUseAndStaysCurrent(t *testing.T) {
	t.Parallel()
	const active = "cluster_manager.active_clusters"
	r := newRig(t, plan.Config{})
	from, to := r.pod("web", "front"), r.pod("shop", "db")
	listener := to.Listen(t, ":3306")
	call := func(address string) {
		t.Helper()
		from.dial(t, address).send("hello")
		accept(t, listener).receive("hello")
	}
	register := func(id string) {
		t.Helper()
		r.put(plan.Registry, to.IP.String(), &meshv1.Peer{Ip: to.IP.String(), Identity: id})
		r.sync()
	}
	r.sync()
	before := r.stat(active)
	call(to.address(3306))
	if got := r.stat(active) - before; got != 1 {
		t.Fatalf("the first call loaded %d clusters, want 1", got)
	}

	register(identity("shop", "successor"))
	from.dial(t, to.address(3306)).ends()
	if r.stat("cluster.pods.ssl.fail_verify_san") == 0 {
		t.Error("the loaded cluster did not verify the new identity of its address")
	}

	r.planner.Update(plan.Registry, resource.Update{Removed: []resource.Name{{TypeURL: resource.OwnTypePrefix + "mesh.v1.Peer", Name: to.IP.String()}}})
	r.sync()
	if got := r.stat(active) - before; got != 0 {
		t.Errorf("%d clusters remain after the pod was removed", got)
	}
	register(to.identity)
	call(to.address(3306))

	client, server := from.dial(t, to.address(3306)), accept(t, listener)
	r.put(plan.Registry, "shop/peers", &meshv1.Service{Namespace: "shop", Name: "peers", HeadlessIps: []string{to.IP.String()}})
	r.sync()
	client.send("the cluster was replaced")
	server.receive("the cluster was replaced")

	db := r.service("db", isTCP, to.endpoint(3306)) // the wildcard subscription continues
	r.sync()
	call(db.address)

	r.plane.StopServer()
	call(to.address(3306))
}

func TestAFirstCallToAHeadlessServiceNeedsNoAgent(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.pod("web", "front"), r.pod("shop", "db")
	listener := to.Listen(t, ":3306")
	r.sync() // the pod is enrolled before it appears in an EndpointSlice
	r.put(plan.Registry, "shop/db", &meshv1.Service{Namespace: "shop", Name: "db", HeadlessIps: []string{to.IP.String()}})
	r.sync()

	r.plane.StopServer()
	from.dial(t, to.address(3306)).send("hello")
	accept(t, listener).receive("hello")
}
