//go:build cluster

package chart_test

import (
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/traffic"
)

const (
	controllerAccount = "system:serviceaccount:" + release.Namespace + ":aether-controller"
	proxyAccount      = "system:serviceaccount:" + release.Namespace + ":coxswain-shared-proxy"
)

// canI asks the API server whether the ServiceAccount has a permission. resource uses kubectl syntax,
// optionally followed by ":subresource".
func canI(r *pods.Rig, account, namespace, verb, resource string) bool {
	r.Helper()
	resource, sub, _ := strings.Cut(resource, ":")
	out, err := r.Cluster.Kubectl(r.Context(), "", "auth", "can-i", verb, resource, "--subresource="+sub, "--namespace="+namespace, "--as="+account)
	answer := strings.TrimSpace(out)
	if answer != "yes" && answer != "no" {
		r.Fatalf("may %s %s %s: %q, %v", account, verb, resource, out, err)
	}
	return answer == "yes"
}

func TestPodsRBAC(t *testing.T) {
	r := pods.New(t)
	list := func(account string) string {
		return r.System("auth", "can-i", "--list", "--no-headers", "--as="+account)
	}
	if nobody, proxy := list("system:serviceaccount:"+release.Namespace+":nobody"), list(proxyAccount); proxy != nobody {
		t.Errorf("the proxy has extra permissions:\n%s\ndefault permissions:\n%s", proxy, nobody)
	}
	if volumes := r.System("get", "pods", "--selector=app.kubernetes.io/component in (shared-proxy, agent)", "--output=jsonpath={.items[*].spec.volumes[*].name}"); volumes == "" || strings.Contains(volumes, "api-access") {
		t.Errorf("proxy and agent volumes are %s, want no API token volume", volumes)
	}
	for _, c := range []struct {
		namespace, verb, resource string
		want                      bool
	}{
		{release.Namespace, "create", "secrets", true},
		{release.Namespace, "update", "secrets/coxswain-discovery-ca", true},
		{release.Namespace, "update", "secrets/another", false},
		{release.Namespace, "delete", "secrets/coxswain-discovery-ca", false},
		{r.Namespace, "create", "secrets", false},
		{r.Namespace, "patch", "configmaps/coxswain-discovery-trust", true},
		{r.Namespace, "patch", "configmaps/another", false},
		{release.Namespace, "patch", "configmaps/aether-last-good", true},
		{release.Namespace, "delete", "configmaps/aether-quarantine", true},
		{release.Namespace, "patch", "configmaps/aether-proxy-template", false},
		{r.Namespace, "patch", "configmaps/aether-quarantine", false},
		{r.Namespace, "create", "pods", false},
		{r.Namespace, "patch", "pods", false},
		{r.Namespace, "delete", "pods", false},
		{release.Namespace, "patch", "pods", r.Mesh},
		{r.Namespace, "patch", "pods:status", r.Mesh},
		{r.Namespace, "create", "serviceaccounts:token", false},
		{release.Namespace, "create", "rolebindings.rbac.authorization.k8s.io", false},
		{release.Namespace, "update", "leases.coordination.k8s.io/aether-controller", true},
		{r.Namespace, "list", "leases.coordination.k8s.io", true}, // to detect other releases
		{r.Namespace, "update", "leases.coordination.k8s.io/another", false},
		{r.Namespace, "update", "gateways.gateway.networking.k8s.io", false},
	} {
		if got := canI(r, controllerAccount, c.namespace, c.verb, c.resource); got != c.want {
			t.Errorf("the controller may %s %s in %s: %v, want %v", c.verb, c.resource, c.namespace, got, c.want)
		}
	}
	// A missing permission would appear in the log of a controller.
	if log := r.System("logs", "--selector=app.kubernetes.io/component=controller", "--tail=-1", "--ignore-errors"); strings.Contains(log, "forbidden") {
		t.Errorf("the controller was denied a request:\n%s", log)
	}
}

// Only the mesh agents violate the restricted Pod Security level. The API server warns about each pod
// that violates a namespace's new level.
func TestPodsAreRestricted(t *testing.T) {
	r := pods.New(t)
	settled(r)
	// The version makes the level differ from the current one, even without the mesh.
	_, err := r.Cluster.Kubectl(r.Context(), "", "label", "namespace", release.Namespace, "--overwrite", "--dry-run=server", "--warnings-as-errors",
		"pod-security.kubernetes.io/enforce=restricted", "pod-security.kubernetes.io/enforce-version=v1.30")
	if !r.Mesh {
		if err != nil {
			t.Error(err)
		}
		return
	}
	// Pods with the same violations share a warning, so no other pod can hide in the agents' warning.
	warned := regexp.MustCompile(`Warning: (aether|coxswain)-[a-z]+`).FindAllString(fmt.Sprint(err), -1)
	if !slices.Equal(warned, []string{"Warning: aether-agent"}) {
		t.Errorf("want a warning only about the agents, got: %v", err)
	}
}

// In CA mode external, the controller does not create a missing CA. It logs that it is waiting and
// continues once the Secret exists. Proxies keep serving throughout.
func TestPodsLongExternalCA(t *testing.T) {
	r, address := serving(t)
	r.RestoreAfter()
	const secret = "coxswain-discovery-ca"
	data := r.System("get", "secret", secret, "--output=jsonpath={.data}")
	manifest := "{apiVersion: v1, kind: Secret, type: kubernetes.io/tls, metadata: {name: " + secret + ", namespace: " + release.Namespace + "}, data: " + data + "}"
	flow := traffic.Start(t, address, host)
	if err := r.Install(r.Context(), release.Name, filepath.Join(r.Root, "charts/aether"), "--set", "discovery.ca.mode=external"); err != nil {
		t.Fatal(err)
	}
	settled(r)
	if canI(r, controllerAccount, release.Namespace, "create", "secrets") || canI(r, controllerAccount, release.Namespace, "update", "secrets/"+secret) {
		t.Error("the controller may write Secrets in mode external")
	}
	r.System("delete", "secret", secret)
	restored := false
	r.Cleanup(func() {
		if restored {
			return
		}
		if _, err := r.Cluster.Kubectl(context.WithoutCancel(r.Context()), manifest, "create", "-f", "-"); err != nil {
			t.Errorf("restore the CA Secret: %v", err)
		}
	})
	r.System("rollout", "restart", "deployment/aether-controller")
	r.Eventually(func(context.Context) string {
		log := r.System("logs", "--selector=app.kubernetes.io/component=controller", "--tail=-1", "--ignore-errors")
		if strings.Contains(log, "CA Secret absent and mode=external") {
			return ""
		}
		return "the controller has not logged the missing Secret:\n" + log
	})
	r.Eventually(func(context.Context) string { // the Deployment's status lags behind its pod's
		ready := r.System("get", "deployment", "aether-controller", "--output=jsonpath={.status.updatedReplicas} {.status.unavailableReplicas} {.status.conditions[?(@.type==\"Progressing\")].reason}")
		// The new pod exists and is unavailable. Kubernetes gives an unfinished rollout either reason.
		if ready == "1 1 ReplicaSetUpdated" || ready == "1 1 NewReplicaSetCreated" {
			return ""
		}
		return fmt.Sprintf("the rollout must stall without a CA, but its state is %q", ready)
	})
	if _, err := r.Cluster.Kubectl(r.Context(), manifest, "create", "-f", "-"); err != nil {
		t.Fatal(err)
	}
	restored = true
	settled(r)
	flow.Stop(t)
}
