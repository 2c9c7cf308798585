//go:build cluster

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

// scenario upgrades two nodes with Gateways and a strict mesh under traffic. A test calls its methods in the
// order of this file, and adds the steps for its release between them.
type scenario struct {
	testCluster
	mesh         strictMesh
	gateways     gateways
	gatewayCount int
	ended        func(phase string)
	awaitImages  func()

	// prepare sets the remaining fields.
	ca                         caStatus
	oldPods, state, enrollment map[string]string
	nodePorts                  string
	allowed                    flows
	stopDenied                 func()
}

// newScenario installs a release and creates the workloads. helmArgs apply to the upgrade too.
func newScenario(t *testing.T, from build.Release, helmArgs ...string) *scenario {
	s := &scenario{ended: phases(t), gatewayCount: len(tenants) + 1}
	s.testCluster = newCluster(t, from, cluster.Config{Nodes: 2})
	for _, r := range []*release.Release{&s.released, &s.current} {
		r.Mesh = true
		r.Args = append([]string{"--set=discovery.ca.bundleRefresh=" + (2 * kubeletSync).String()}, helmArgs...)
	}
	s.ended("start the cluster")

	s.install(s.released)
	s.ended("install the release")

	s.awaitImages = s.loadCurrent()
	s.mesh = s.createMesh()
	s.gateways = s.createGateways()
	return s
}

// prepare makes the release store state, records that state, and starts the traffic.
func (s *scenario) prepare() {
	s.gateways.degrade()
	s.mesh.awaitPods()
	s.ended("create the workloads")

	// The rotation replaces the pods' SVIDs, and encrypts the last known good Secrets with the new CA's key.
	s.ca = s.rotateCA()
	s.awaitImages()
	s.ended("rotate the CA")

	s.oldPods = s.checkPrograms(s.released, slices.Collect(maps.Keys(programOf))...)
	s.state, s.nodePorts, s.enrollment = s.persistentState(), s.awaitNodePorts(s.gatewayCount), s.mesh.enrollment()
	s.allowed = s.mesh.startTraffic()
	maps.Copy(s.allowed, s.gateways.startTraffic())
	s.stopDenied = s.keepDenied(requestInterval, s.mesh.denials())
	s.ended("start the traffic")
}

// replacePods upgrades the charts, and waits until no pod of the release is left.
func (s *scenario) replacePods() {
	s.upgrade()
	s.awaitGone(s.oldPods)
	s.ended("upgrade")
}

// checkState checks that the programs of this tree run with the state of the release.
func (s *scenario) checkState() {
	s.checkPrograms(s.current, slices.Collect(maps.Keys(programOf))...)
	s.mesh.checkPlugin()
	s.gateways.checkServing()
	s.checkUnchanged("the stored state", s.state, s.persistentState())
	s.checkUnchanged("the enrolled pods", s.enrollment, s.mesh.enrollment())
	if got := s.awaitNodePorts(s.gatewayCount); got != s.nodePorts {
		s.t.Errorf("the upgrade changed the node ports from %s to %s", s.nodePorts, got)
	}
	if diff := cmp.Diff(s.ca, s.caStatus(s.current)); diff != "" {
		s.t.Errorf("the upgrade changed the CA (-before +after):\n%s", diff)
	}
	s.ended("check the state")
}

// checkChangesAndFinish adds a pod and a policy and deletes bob. It then stops the traffic, and fails if a request was lost.
func (s *scenario) checkChangesAndFinish() {
	s.mesh.checkNewPodJoins()
	s.stopDenied()
	s.mesh.checkOldPodLeaves()
	s.mesh.checkAuthService()
	s.finish(s.allowed)
	s.ended("check changes")
}
