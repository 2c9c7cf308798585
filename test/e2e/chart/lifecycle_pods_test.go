//go:build cluster

package chart_test

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/traffic"
)

const host = "shop.example.com"

// serving returns a rig with a working Gateway, and the Gateway's address.
func serving(t *testing.T) (r *pods.Rig, address string) {
	t.Helper()
	r = pods.New(t)
	r.Backend("shop")
	r.Gateway("web", host, "shop")
	address = r.Address("web")
	return r, address
}

// servesAgain checks that the Gateway of [serving] has kept its address, and answers there.
func servesAgain(t *testing.T, r *pods.Rig, address string) {
	t.Helper()
	if now := r.Address("web"); now != address {
		t.Errorf("the Gateway's address is %s, want %s as before", now, address)
	}
	traffic.Start(t, address, host).Stop(t)
}

// settled waits until the controller and shared proxies have rolled out and their old pods are gone.
func settled(r *pods.Rig) {
	r.Helper()
	r.WaitForRollout("aether-controller", "controller")
	r.WaitForRollout("coxswain-shared-proxy", "shared-proxy")
}

func chart(r *pods.Rig) string { return filepath.Join(r.Root, "charts/aether") }

// uninstall removes Aether and returns when its last pod has gone.
func uninstall(r *pods.Rig) {
	r.Helper()
	helmDo(r, "uninstall", release.Name, "--wait", "--timeout", release.Timeout.String())
	r.Eventually(func(context.Context) string {
		left := r.System("get", "deployments,pods,roles,rolebindings,poddisruptionbudgets", "--output=name", "--selector=app.kubernetes.io/instance="+release.Name)
		if left == "" {
			return ""
		}
		return "objects left after uninstalling: " + left
	})
	checkMeshIsRemoved(r)
}

func helmDo(r *pods.Rig, args ...string) string {
	r.Helper()
	out, err := r.Release.Helm(r.Context(), args...)
	if err != nil {
		r.Fatal(err)
	}
	return out
}

func TestPodsProxyRestartLosesNoRequests(t *testing.T) {
	r, address := serving(t)
	flow := traffic.Start(t, address, host)
	r.System("rollout", "restart", "deployment/coxswain-shared-proxy")
	r.WaitForRollout("coxswain-shared-proxy", "shared-proxy")
	flow.Stop(t)
}

func TestPodsLongDisablingTheMeshLosesNoRequests(t *testing.T) {
	r, address := serving(t)
	disableMesh(r, address)
}

// disableMesh enrolls the backends, and then disables the mesh under traffic until the test ends.
func disableMesh(r *pods.Rig, address string) {
	r.Helper()
	original := r.Release
	original.TakeOver = true
	r.Cleanup(func() {
		if err := original.Up(context.WithoutCancel(r.Context())); err != nil {
			r.Error(err)
		}
	})
	enroll(r)
	leaving := traffic.Start(r, address, host)
	r.Mesh = false
	if err := r.Install(r.Context(), release.Name, chart(r), "--set", "mesh.removal.drainSeconds=2"); err != nil {
		r.Fatal(err)
	}
	checkMeshIsRemoved(r)
	leaving.Stop(r)
}

func TestPodsLongUpgradeFromTheFirstReleaseAndRollbackLoseNoRequests(t *testing.T) {
	r, address := serving(t)
	disableMesh(r, address) // version 0.1.0 has none

	before := previous(r)
	if err := before.Up(r.Context()); err != nil {
		t.Fatal(err)
	}
	settled(r)
	flow := traffic.Start(t, address, host)
	if err := r.Up(r.Context()); err != nil {
		t.Fatal(err)
	}
	settled(r)
	helmDo(r, "rollback", release.Name, "--wait", "--timeout", release.Timeout.String())
	settled(r)
	flow.Stop(t)
}

// previous returns a release with the charts and binaries of version 0.1.0.
func previous(r *pods.Rig) release.Release {
	r.Helper()
	dir, err := build.Revision(r.Context(), r.Root, build.FirstRelease().Version, r.Output())
	if err != nil {
		r.Fatal(err)
	}
	config := r.Config
	config.Root, config.Programs = dir, filepath.Join(dir, "bin")
	rel, err := release.New(config)
	if err != nil {
		r.Fatal(err)
	}
	return rel
}

func TestPodsLongReinstallReusesRetainedObjects(t *testing.T) {
	r, address := serving(t)
	r.RestoreAfter()
	const authority = "coxswain-discovery-ca"
	was := r.System("get", "secret", authority, "--output=jsonpath={.data}")
	r.System("patch", "meshconfig", "default", "--type=merge", "--patch", `{"spec": {"proxy": {"accessLogSuccessSampleRate": 7}}}`)
	r.Cleanup(func() {
		r.System("patch", "meshconfig", "default", "--type=json", "--patch", `[{"op": "replace", "path": "/spec", "value": {}}]`)
	})

	enroll(r)
	uninstall(r)
	r.Kubectl("get", "gateway/web", "httproute/shop")
	r.Kubectl("get", "customresourcedefinition", "gateways.gateway.networking.k8s.io", "meshconfigs.config.aether.io")
	// Uninstalling the CRD chart also keeps the CRDs, and the next install adopts them.
	helmDo(r, "uninstall", release.CRDRelease)
	r.Kubectl("get", "customresourcedefinition", "meshconfigs.config.aether.io", "gatewayparameters.config.aether.io")

	if err := r.Up(r.Context()); err != nil {
		t.Fatal(err)
	}
	settled(r)
	if now := r.System("get", "secret", authority, "--output=jsonpath={.data}"); now != was {
		t.Error("the CA changed after reinstalling")
	}
	if now := r.System("get", "meshconfig", "default", "--output=jsonpath={.spec.proxy.accessLogSuccessSampleRate}"); now != "7" {
		t.Errorf("the default MeshConfig has %q, want 7", now)
	}
	enroll(r)
	servesAgain(t, r, address)
}

// The output of "helm template" works when applied with kubectl, and Helm can adopt it later.
func TestPodsLongRenderedAndApplied(t *testing.T) {
	r, address := serving(t)
	r.RestoreAfter()
	images, err := r.Images(r.Context())
	if err != nil {
		t.Fatal(err)
	}
	manifest := helmDo(r, append([]string{"template", release.Name, chart(r)}, images...)...)
	uninstall(r)
	if _, err := r.Cluster.Kubectl(r.Context(), manifest, "apply", "--server-side", "-f", "-"); err != nil {
		t.Fatal(err)
	}
	// kubectl co-owns every field until an uninstall. That would cause conflicts in later tests, also after a failure.
	defer func() {
		helmDo(r, append([]string{"install", release.Name, chart(r), "--take-ownership", "--force-conflicts", "--wait", "--timeout", release.Timeout.String()}, images...)...)
		uninstall(r)
	}()
	settled(r)
	servesAgain(t, r, address)
	// Helm adopts existing objects only with --take-ownership.
	if out, err := r.Release.Helm(r.Context(), append([]string{"install", release.Name, chart(r)}, images...)...); err == nil || !strings.Contains(err.Error(), "exists and cannot be imported") {
		t.Errorf("Helm did not reject objects that it does not own: %v\n%s", err, out)
	}
}
