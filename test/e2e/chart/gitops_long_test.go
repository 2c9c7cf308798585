//go:build cluster && long

package chart_test

import (
	"testing"

	"aether.io/aether/test/cluster/release"
)

func TestLongGitOpsGuideWithRenderedTemplates(t *testing.T) {
	for tool, applications := range map[string]func(gitRepository, kubectlFunc) []*application{
		"Argo CD": gitRepository.argoApplications, "Flux Kustomization": gitRepository.kustomizations,
	} {
		t.Run(tool, func(t *testing.T) {
			s, g := newSeedRig(t), newGitRepository(t)
			apps := applications(g, s.server.Kubectl)
			for _, a := range apps {
				a.sync()
				a.checkInSync()
			}
			aether := apps[len(apps)-1]
			expect := func(want string, args ...string) {
				t.Helper()
				if got := s.kubectl("", append([]string{"get", "--namespace", release.Namespace}, args...)...); got != want {
					t.Errorf("%v: got %q, want %q", args, got, want)
				}
			}
			expect("", "jobs,secrets,meshconfigs", "--output=name")

			// The fields that the controller and the user write are not drift, and survive an upgrade.
			const webhook = "validatingwebhookconfiguration/aether-controller-webhook.aether-system"
			s.kubectl("", "patch", webhook, "--type=json", "--patch", `[{"op": "add", "path": "/webhooks/0/clientConfig/caBundle", "value": "Y2E="}]`)
			s.runSeeder()
			s.change()
			aether.checkInSync()
			g.replace("charts/aether/Chart.yaml", `(?m)^(version|appVersion): .*`, "$1: 99.0.0")
			aether.sync()
			aether.checkInSync()
			expect("aether.invalid/aether-agent:99.0.0", "daemonset/aether-agent", "--output=jsonpath={.spec.template.spec.initContainers[0].image}")
			expect("Y2E=", webhook, "--output=jsonpath={.webhooks[0].clientConfig.caBundle}")

			g.disableMesh()
			aether.sync()
			aether.checkInSync()
			expect("", "daemonsets,deployments,jobs,services,serviceaccounts,roles,clusterroles", "--output=name",
				"--selector=app.kubernetes.io/component in (agent, registrar, mesh-removal)")
			s.checkSpec("after all syncs", edited)
		})
	}
}
