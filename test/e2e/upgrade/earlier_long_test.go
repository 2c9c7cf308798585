//go:build cluster && long

package upgrade_test

import (
	"testing"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
)

// The upgrade from the latest release is not repeated here.
func TestLongUpgradeFromEarlierReleasesKeepsState(t *testing.T) {
	releases := build.Releases()
	for _, from := range releases[:len(releases)-1] {
		t.Run(from.Version, func(t *testing.T) {
			components := []string{"controller", "shared-proxy", "dedicated-proxy"}
			ended := phases(t)
			c := newCluster(t, from, cluster.Config{Nodes: 1})
			c.install(c.released)
			ended("install the release")

			loaded := c.loadCurrent()
			gateways := c.createGateways()
			gateways.degrade()
			loaded()
			oldPods, state := c.checkPrograms(c.released, components...), c.persistentState()
			allowed := gateways.startTraffic()
			ended("create the workloads")

			c.upgrade()
			c.awaitGone(oldPods)
			ended("upgrade")

			c.checkPrograms(c.current, components...)
			gateways.checkServing()
			c.checkUnchanged("the stored state", state, c.persistentState())
			c.awaitNodePorts(len(tenants))
			c.finish(allowed)
			ended("check the result")
		})
	}
}
