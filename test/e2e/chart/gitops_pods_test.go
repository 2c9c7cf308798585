//go:build cluster

package chart_test

import (
	"context"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/traffic"
)

func TestPodsLongGitOpsGuide(t *testing.T) {
	r, address := serving(t)
	t.Cleanup(func() { // once Helm owns the class again, Argo CD gives up its fields, which would conflict in later tests
		class := "---\n{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: " + r.Class + "}}"
		must.Get(r.Cluster.Kubectl(context.WithoutCancel(t.Context()), class, "apply", "--server-side", "--field-manager="+argoManager, "-f", "-"))(t)
	})
	r.RestoreAfter()
	helmDo(r, "upgrade", release.Name, chart(r), "--reuse-values", "--set", "mesh.removal.drainSeconds=0")
	uninstall(r)
	r.System("delete", "meshconfig", "default", "--ignore-not-found") // Helm's, which has the instance label

	g := newGitRepository(t)
	label := g.find(`(?m)^kubectl (label namespace .*)`)[0][1]
	r.Kubectl(append(strings.Fields(label), "--overwrite")...)
	apps := g.argoApplications(r.Cluster.Kubectl)
	aether := apps[len(apps)-1] // the CRDs stay with their Helm release
	aether.helmArgs = append(aether.helmArgs, must.Get(r.Images(t.Context()))(t)...)
	aether.helmArgs = append(aether.helmArgs, "--set", "mesh.agent.drainSeconds=10")
	// Helm cannot adopt the objects without conflicts. The Gateway still uses the class.
	t.Cleanup(func() {
		aether.deleteExcept(map[string]string{"GatewayClass /" + r.Class: "kept"})
		r.System("delete", "configmap/aether-seeded", "meshconfig/default", "--ignore-not-found")
	})
	rollOut := func() {
		t.Helper()
		aether.sync()
		settled(r)
		r.System("rollout", "status", "daemonset/aether-agent", "--timeout="+pods.Timeout.String())
	}
	rollOut()
	r.Mesh = true
	enroll(r)
	waitForRejection(r) // the controller has written caBundle
	aether.checkInSync()
	checkNothingToPrune(r, aether)

	flow := traffic.Start(t, address, host)
	g.write(guideValues, g.read(guideValues)+"controller: {podAnnotations: {example.com/revision: second}}\n")
	rollOut()
	aether.checkInSync()

	r.Aetherctl(append(strings.Fields(g.find(`(?m)^ +aetherctl (mesh remove .*)`)[0][1]), "--drain=2s")...)
	g.disableMesh()
	aether.sync()
	checkMeshIsRemoved(r)
	settled(r)
	flow.Stop(t)
	aether.checkInSync()
}

// checkNothingToPrune looks for objects that Argo CD's label tracking would prune: those that have the
// instance label and no owner, and are not rendered.
func checkNothingToPrune(r *pods.Rig, a *application) {
	r.Helper()
	list := r.System("get", "configmaps,secrets,leases,services,serviceaccounts,deployments,daemonsets,meshconfigs", "--all-namespaces",
		"--selector=app.kubernetes.io/instance="+release.Name,
		`--output=jsonpath={range .items[*]}{.kind} {.metadata.namespace}/{.metadata.name}|{.metadata.ownerReferences[*].kind}{"\n"}{end}`)
	for line := range strings.SplitSeq(list, "\n") {
		if name, owners, _ := strings.Cut(line, "|"); owners == "" && a.inventory[name] == "" {
			r.Errorf("label tracking would prune %q", name)
		}
	}
}
