//go:build cluster

package chart_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/audit"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/traffic"
)

// Hosts served by the second and third releases.
const (
	otherHost = "cart.example.com"
	lateHost  = "late.example.com"
)

// late is a Gateway of class NAME with a route to the second release's backend.
const late = `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: late}
spec: {gatewayClassName: NAME, listeners: [{name: http, protocol: HTTP, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: late}
spec: {parentRefs: [{name: late}], hostnames: [` + lateHost + `], rules: [{backendRefs: [{name: cart, port: 80}]}]}
`

// install installs another release with the same name in a new namespace, and uninstalls it when the
// test ends. The release watches the given namespace and has one proxy with a short drain delay. It
// has no mesh, because a cluster can have only one. Its GatewayClass is named after the release namespace.
func install(r *pods.Rig, name, watches string, args ...string) *pods.Rig {
	r.Helper()
	ns := r.Namespace + "-" + name
	r.Cleanup(func() {
		if _, err := r.Release.Helm(context.WithoutCancel(r.Context()), uninstallArgs(ns, "--ignore-not-found")...); err != nil {
			r.Error(err)
		}
	})
	a := r.NewNamespace(name)
	a.Class = ns
	values := fmt.Sprintf("mesh.enabled=false,watchNamespaces={%s},gatewayClass.name=%s,sharedProxy.replicas=1,sharedProxy.drain.delaySeconds=1", watches, a.Class)
	if err := r.Install(r.Context(), release.Name, chart(r), append([]string{"--namespace=" + ns, "--set", values}, args...)...); err != nil {
		r.Fatal(err)
	}
	return a
}

// uninstallArgs returns the Helm arguments that uninstall the release in a namespace.
func uninstallArgs(namespace string, args ...string) []string {
	return append([]string{"uninstall", release.Name, "--namespace=" + namespace, "--wait", "--timeout", release.Timeout.String()}, args...)
}

// account returns the username of the controller's ServiceAccount in a namespace.
func account(namespace string) string {
	return "system:serviceaccount:" + namespace + ":aether-controller"
}

// readiness returns the status code and body of /readyz from one of a release's controllers.
func readiness(ctx context.Context, of *pods.Rig) string {
	of.Helper()
	address := of.Kubectl("get", "pods", "--selector=app.kubernetes.io/component=controller", "--output=jsonpath={.items[*].status.podIP}")
	address, _, _ = strings.Cut(address, " ")
	if address == "" {
		return "the controller pod has no IP address"
	}
	code, text := get(ctx, address+":8082", "", "/readyz")
	return fmt.Sprintf("%d %s", code, text)
}

// get returns the status code and body of a GET request, or 0 and the error text.
func get(ctx context.Context, address, host, path string) (code int, text string) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+path, http.NoBody)
	if err != nil {
		return 0, err.Error()
	}
	req.Host, req.Close = host, true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return 0, err.Error()
	}
	return resp.StatusCode, string(body)
}

// waitForOwnEndpoints waits until address belongs to a Service in the release's namespace whose endpoints are
// exactly that release's proxies.
func waitForOwnEndpoints(r *pods.Rig, namespace, address string) {
	r.Helper()
	names := func(args ...string) []string {
		list := strings.Fields(r.Kubectl(append([]string{"--namespace=" + namespace, "get"}, args...)...))
		slices.Sort(list)
		return list
	}
	ip := strings.TrimSuffix(address, ":80")
	r.Eventually(func(context.Context) string {
		service := names("services", `--output=jsonpath={.items[?(@.status.loadBalancer.ingress[0].ip=="`+ip+`")].metadata.name}`)
		if len(service) != 1 {
			return fmt.Sprintf("in namespace %s, Services %v have address %s, want exactly one", namespace, service, ip)
		}
		behind := names("endpointslices", "--selector=kubernetes.io/service-name="+service[0], "--output=jsonpath={.items[*].endpoints[*].targetRef.name}")
		own := names("pods", "--selector=app.kubernetes.io/component=shared-proxy", "--output=jsonpath={.items[*].metadata.name}")
		if len(own) == 0 || !slices.Equal(behind, own) {
			return fmt.Sprintf("the endpoints of %s are %v, want the proxies of namespace %s: %v", address, behind, namespace, own)
		}
		return ""
	})
}

// checkWriteScope checks the audit log from offset since. The ServiceAccount must have written something, and
// attempted writes only to the given namespaces and GatewayClass. TokenReviews and
// SubjectAccessReviews are exempt because they store nothing.
func checkWriteScope(r *pods.Rig, since int64, account, class string, namespaces ...string) {
	r.Helper()
	all, err := audit.Since(r.Cluster.AuditLog(), since)
	if err != nil {
		r.Fatal(err)
	}
	n := 0
	for _, w := range all {
		if w.User.Username != account {
			continue
		}
		n++
		switch ref := w.ObjectRef; {
		case slices.Contains(namespaces, ref.Namespace):
		case ref.Resource == "gatewayclasses" && ref.Name == class && class != "":
		case ref.Resource == "tokenreviews", ref.Resource == "subjectaccessreviews":
		default:
			r.Errorf("unexpected write by %s: %s (status %d)", account, w, w.Response.Code)
		}
	}
	if n == 0 {
		r.Errorf("the audit log has no writes by %s", account)
	}
}

// The default release is restricted to one namespace and must keep serving while two more are
// installed. The second release is independent of it, and the third overlaps with the second.
func TestPodsLongReleasesOnOneCluster(t *testing.T) {
	r, address := serving(t)
	shop := r.NewNamespace("shop")
	r.Cleanup(func() { // uninstalling leaves the GatewayClasses; this runs after the default release is restored
		r.Kubectl("delete", "gatewayclass", r.Namespace+"-two", r.Namespace+"-three", "--ignore-not-found", "--timeout="+pods.Timeout.String())
	})
	r.RestoreAfter()
	r.Cleanup(func() { shop.Kubectl("delete", "gateway", "--all") })
	flow := traffic.Start(t, address, host)
	if err := r.Install(t.Context(), release.Name, chart(r), "--set", "watchNamespaces={"+r.Namespace+"}"); err != nil {
		t.Fatal(err)
	}
	r.WaitForRollout("aether-controller", "controller")
	began, err := audit.Size(r.Cluster.AuditLog())
	if err != nil {
		t.Fatal(err)
	}

	if r.Mesh {
		err := r.Install(t.Context(), release.Name, chart(r), "--namespace="+shop.Namespace, "--dry-run=server", "--set", "gatewayClass.name=other")
		if err == nil || !strings.Contains(err.Error(), "DaemonSet "+release.Namespace+"/aether-agent already runs the mesh") {
			t.Errorf("a second release with the mesh was not rejected: %v", err)
		}
	}

	// Two releases that do not overlap.
	two := install(r, "two", shop.Namespace)
	shop.Class = two.Class
	shop.Backend("cart")
	shop.Gateway("web", otherHost, "cart")
	second := shop.Address("web")
	others := traffic.Start(t, second, otherHost)
	waitForOwnEndpoints(r, release.Namespace, address)
	waitForOwnEndpoints(r, two.Namespace, second)
	for at, asked := range map[string]string{address: otherHost, second: host} {
		if code, text := get(t.Context(), at, asked, "/"); code != http.StatusNotFound {
			t.Errorf("%s must return 404 for the other release's host %s, got %d %s", at, asked, code, text)
		}
	}

	// The third release watches the same namespace as the second. It must wait and name the second.
	three := install(r, "three", shop.Namespace, "--wait=hookOnly")
	shop.Apply(strings.ReplaceAll(late, "NAME", three.Class))
	named := "release " + release.Name + " of namespace " + two.Namespace
	r.Eventually(func(ctx context.Context) string {
		if response := readiness(ctx, three); !strings.HasPrefix(response, "503 ") || !strings.Contains(response, named) || !strings.Contains(response, "namespace "+shop.Namespace) {
			return "the third release must wait for " + named + ", but /readyz returned " + response
		}
		return ""
	})
	waitForStatusOutput(r, named, true, "--release-namespace="+three.Namespace)
	if ready := three.Kubectl("get", "deployment", "aether-controller", "--output=jsonpath={.status.readyReplicas}"); ready != "" {
		t.Errorf("%s replicas of the third release are ready, want none", ready)
	}
	if reason := reason(shop, "late"); reason != "Pending" { // the CRD's default
		t.Errorf("the third release's Gateway has Accepted reason %q, want Pending", reason)
	}
	checkWriteScope(r, began, account(three.Namespace), "", three.Namespace)
	checkWriteScope(r, began, account(two.Namespace), two.Class, two.Namespace, shop.Namespace)
	checkWriteScope(r, began, account(release.Namespace), r.Class, release.Namespace, r.Namespace)
	others.Stop(t)

	// Uninstalling the second release activates the third.
	helmDo(r, uninstallArgs(two.Namespace)...)
	three.Kubectl("rollout", "status", "deployment/aether-controller", "--timeout="+pods.Timeout.String())
	waitForStatusOutput(r, named, false, "--release-namespace="+three.Namespace)
	r.Eventually(func(context.Context) string {
		if reason := reason(shop, "late"); reason != "Accepted" {
			return fmt.Sprintf("the third release is ready, but its Gateway has Accepted reason %q", reason)
		}
		return ""
	})
	// The proxy pod could not mount the missing trust bundle. Recreate it to skip the kubelet's
	// backoff.
	three.Kubectl("delete", "pods", "--selector=app.kubernetes.io/component=shared-proxy", "--wait=false")
	third := shop.Address("late")
	traffic.Start(t, third, lateHost).Stop(t)
	waitForOwnEndpoints(r, three.Namespace, third)
	checkWriteScope(r, began, account(three.Namespace), three.Class, three.Namespace, shop.Namespace)
	checkWriteScope(r, began, account(release.Namespace), r.Class, release.Namespace, r.Namespace)
	flow.Stop(t)
}

// reason returns the reason of a Gateway's Accepted condition.
func reason(r *pods.Rig, gateway string) string {
	r.Helper()
	return r.Kubectl("get", "gateway", gateway, `--output=jsonpath={.status.conditions[?(@.type=="Accepted")].reason}`)
}
