//go:build cluster

// Package upgrade_test installs a release on a new cluster and upgrades it to this tree. No other test
// cluster may be running in the same network namespace.
package upgrade_test

import (
	"maps"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/release"
)

func TestUpgradeFromTheLatestReleaseLosesNoRequest(t *testing.T) {
	ended := phases(t)
	c := newCluster(t, build.LatestRelease(), cluster.Config{Nodes: 2})
	for _, r := range []*release.Release{&c.released, &c.current} {
		r.Mesh, r.Args = true, []string{"--set=discovery.ca.bundleRefresh=" + (2 * kubeletSync).String()}
	}
	components := slices.Collect(maps.Keys(programOf))
	ended("start the cluster")

	c.install(c.released)
	ended("install the release")

	loaded := c.loadCurrent()
	mesh := c.createMesh()
	gateways := c.createGateways()
	gateways.degrade()
	mesh.awaitPods()
	ended("create the workloads")

	// The rotation replaces the pods' SVIDs, and encrypts the last known good Secrets with the new CA's key.
	ca := c.rotateCA()
	loaded()
	ended("rotate the CA")

	oldPods := c.checkPrograms(c.released, components...)
	state, nodePorts, enrollment := c.persistentState(), c.awaitNodePorts(len(tenants)+1), mesh.enrollment()
	allowed := mesh.startTraffic()
	maps.Copy(allowed, gateways.startTraffic())
	stopDenied := c.keepDenied(mesh.denials())
	ended("start the traffic")

	checkRules := mesh.applyNewRules()
	c.upgrade()
	c.awaitGone(oldPods)
	checkRules()
	ended("upgrade")

	c.checkPrograms(c.current, components...)
	mesh.checkPlugin()
	gateways.checkServing()
	c.checkUnchanged("the stored state", state, c.persistentState())
	c.checkUnchanged("the enrolled pods", enrollment, mesh.enrollment())
	if got := c.awaitNodePorts(len(tenants) + 1); got != nodePorts {
		t.Errorf("the upgrade changed the node ports from %s to %s", nodePorts, got)
	}
	if diff := cmp.Diff(ca, c.caStatus(c.current)); diff != "" {
		t.Errorf("the upgrade changed the CA (-before +after):\n%s", diff)
	}
	mesh.checkNewPodJoins()
	stopDenied()
	mesh.checkOldPodLeaves()
	mesh.checkAuthService()
	c.finish(allowed)
	ended("check the result")
}
