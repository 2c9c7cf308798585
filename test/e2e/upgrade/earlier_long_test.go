//go:build cluster && long

package upgrade_test

import (
	"net/http"
	"path/filepath"
	"testing"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
)

// The upgrade from the latest release is not repeated here.
func TestLongUpgradeFromEarlierReleasesKeepsState(t *testing.T) {
	for _, from := range build.EarlierReleases() {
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

func TestLongUpgradeFromTheFirstMeshReleaseLosesNoRequest(t *testing.T) {
	s := newScenario(t, build.FirstMeshRelease())
	s.prepare()
	checkRules := s.mesh.applyNewRules()
	s.replacePods()
	checkRules()
	s.checkState()
	s.checkChangesAndFinish()
}

func TestLongUpgradeFromTheFirstIngressReleaseLosesNoRequest(t *testing.T) {
	s := newScenario(t, build.FirstIngressRelease(), ingressValues)
	features := s.createIngressReleaseFeatures()
	s.upgradeWith(features)
}

// applyNewRules allows bob one path, in fields that 0.2.0 does not know. Its controller and its agents
// must keep denying bob's other requests. check waits until the rule applies, and deletes it.
func (m strictMesh) applyNewRules() (check func()) {
	m.t.Helper()
	must.NoError(m.t, m.current.Install(m.t.Context(), release.CRDRelease, filepath.Join(m.current.Root, "charts/crds")))
	m.await("the CRD has the new fields", func() error {
		_, err := m.current.Cluster.Kubectl(m.t.Context(), `{apiVersion: config.aether.io/v1, kind: AccessPolicy, metadata: {name: paths}, spec: {podSelector: {matchLabels: {app: shop}},
  rules: [{action: Allow, from: [{namespace: `+meshNamespace+`, serviceAccount: bob}], ports: [8080], http: [{paths: [/public/*]}]}]}}`,
			"apply", "--server-side", "--namespace="+meshNamespace, "-f", "-")
		return err
	})
	m.rig.Kubectl("wait", "--for=condition=Accepted=False", "accesspolicy/paths", "--timeout="+waitTimeout.String())
	return func() {
		m.t.Helper()
		m.rig.Kubectl("wait", "--for=condition=Accepted", "--for=condition=Applied", "accesspolicy/paths", "--timeout="+waitTimeout.String())
		public := m.respondsWith(http.StatusOK, m.from("bob"), m.rig.ServiceAddress("shop", "80")+"/public", "shop")
		m.await("bob reaches the path", func() error { return public.attempt(m.t.Context()) })
		m.rig.Kubectl("delete", "accesspolicy/paths")
	}
}
