//go:build cluster

// Package install_test runs "make install" against a real registry, and monitors the result with a real Prometheus.
package install_test

import (
	"strings"
	"testing"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/monitoring"
	"aether.io/aether/test/framework/must"
)

const (
	firstValues  = "sharedProxy: {replicas: 1}"
	secondValues = `
mesh: {enabled: true, agent: {drainSeconds: 10}}
monitoring: {podMonitor: {enabled: true, interval: 5s}, prometheusRule: {enabled: true}, dashboard: {enabled: true}}
`
)

func TestInstallUpgradeAndMonitor(t *testing.T) {
	oldestHelm := must.Get(build.OldestHelm(t.Context(), t.Output()))(t)
	r := newRig(t)
	r.rejectUnknownValue(oldestHelm)
	r.rejectUnknownValue(r.Config.Helm)
	must.Get(r.makeInstall(oldestHelm, firstValues))(t)
	r.upgradeAfterEdits(oldestHelm)
	r.repeatWithOlderCRD(r.Config.Helm)
	r.checkMonitoring()
}

func (r *rig) rejectUnknownValue(helm string) {
	out, err := r.makeInstall(helm, "mesh: {enable: true}")
	if err == nil || !strings.Contains(out, "enable") || strings.Contains(out, "compiling") {
		r.Fatalf("got %v, want an error about the unknown value before the build", err)
	}
	if server := r.Kubectl("config", "view", "--output=jsonpath={.clusters[0].cluster.server}"); !strings.Contains(out, server) {
		r.Errorf("the output does not name the server %s", server)
	}
	if crds := r.Kubectl("get", "customresourcedefinitions", "--output=name"); crds != "" {
		r.Fatalf("the cluster has CRDs before the installation:\n%s", crds)
	}
}

// upgradeAfterEdits changes a program and a default value, but not the version. It also enables the mesh and monitoring.
func (r *rig) upgradeAfterEdits(helm string) {
	const controller = "--selector=app.kubernetes.io/component=controller"
	r.edit("cmd/aether-controller/main.go", "func main() {", `func main() { println("edited controller");`)
	r.edit("charts/aether/values.yaml", "ackDeadline: 30s", "ackDeadline: 31s")
	r.Kubectl("label", "namespace", "aether-system", "pod-security.kubernetes.io/enforce=restricted")
	r.Apply(monitoring.OperatorCRDs())
	must.Get(r.makeInstall(helm, secondValues))(r)

	if !strings.Contains(r.System("logs", controller, "--tail=-1", "--ignore-errors"), "edited controller") {
		r.Error("the edited controller does not run")
	}
	if args := r.System("get", "deployments", controller, "--output=jsonpath={..args}"); !strings.Contains(args, "=31s") {
		r.Errorf("the controller's arguments lack the new default: %s", args)
	}
	if got := r.System("get", "deployment/coxswain-shared-proxy", "--output=jsonpath={.spec.replicas}"); got != "1" {
		r.Errorf("%s shared proxies, want 1 as in the first installation", got)
	}
	running := r.System("get", "pods", "--output=jsonpath={..imageID}")
	for _, program := range []string{"controller", "proxy", "agent", "registrar"} {
		if want := r.registry + "/team/aether-" + program + "@sha256:"; !strings.Contains(running, want) {
			r.Errorf("no container runs %s: %s", want, running)
		}
	}
}

// repeatWithOlderCRD checks that a run without edits or VALUES only adds the missing CRD.
func (r *rig) repeatWithOlderCRD(helm string) {
	const older, missing = "crd/grpcroutes.gateway.networking.k8s.io", "crd/udproutes.gateway.networking.k8s.io"
	r.Kubectl("annotate", older, "--overwrite", "gateway.networking.k8s.io/bundle-version=v1.5.0")
	r.Kubectl("delete", missing)
	state := func() string {
		return r.System("get", "deployments,daemonsets", "--output=jsonpath={.items[*].metadata.generation}") +
			r.Kubectl("get", older, "--output=jsonpath={.metadata.annotations}")
	}
	before := state()
	must.Get(r.makeInstall(helm, ""))(r)
	if after := state(); after != before {
		r.Errorf("the workloads or the present CRD changed from %s to %s", before, after)
	}
	r.Kubectl("get", missing)
}
