package cli

import (
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/source"
)

const (
	envoyGatewayExport = `
apiVersion: v1
kind: List
items:
- {apiVersion: gateway.networking.k8s.io/v1beta1, kind: GatewayClass, metadata: {name: eg}, spec: {controllerName: gateway.envoyproxy.io/gatewayclass-controller}}
- {apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: web}, spec: {gatewayClassName: eg, listeners: [{name: http, protocol: HTTP, port: 80}]}}
- apiVersion: gateway.networking.k8s.io/v1
  kind: HTTPRoute
  metadata: {name: shop, resourceVersion: "7", annotations: {kubectl.kubernetes.io/last-applied-configuration: "{}"}}
  spec: {parentRefs: [{name: web}], rules: [{backendRefs: [{name: shop, port: 80, weight: 1}]}]}
- apiVersion: gateway.envoyproxy.io/v1alpha1
  kind: SecurityPolicy
  metadata: {name: staff, creationTimestamp: "2026-01-01T00:00:00Z"}
  spec: {targetRef: {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}, basicAuth: {users: {name: staff}}}
  status: {ancestors: []}
`
	linkerdServer = `{"apiVersion":"policy.linkerd.io/v1beta3","kind":"Server","metadata":{"name":"cart","namespace":"%s"},"spec":{"podSelector":{},"port":"http"}}`
)

func TestMigrateResolvesTheErrorsOfAnalyze(t *testing.T) {
	out, status, _ := execute(t, envoyGatewayExport, "analyze", "-")
	if status != 1 || !strings.Contains(out, "error AET0020: SecurityPolicy/default/staff: spec.basicAuth") {
		t.Errorf("before the conversion, exit status %d:\n%s", status, out)
	}
	out, status, _ = execute(t, envoyGatewayExport, "migrate", "-")
	converted, _, complete := strings.Cut(out, "# info: objects: ")
	if status != 0 || !complete || strings.Index(converted, "\nkind: AuthPolicy") > strings.Index(converted, "\nkind: HTTPRoute") {
		t.Fatalf("exit status %d:\n%s", status, out)
	}
	for _, noise := range []string{"resourceVersion", "last-applied", "weight:", "status:", "PathPrefix"} {
		if strings.Contains(converted, noise) {
			t.Errorf("the result has %s:\n%s", noise, converted)
		}
	}
	out, status, _ = execute(t, envoyGatewayExport+converted, "analyze", "--fail-on", "warning", "-")
	if status != 0 || !strings.Contains(out, "were not compared") {
		t.Errorf("after the conversion, exit status %d:\n%s", status, out)
	}
}

func TestMigrateRejectsBadProducts(t *testing.T) {
	for flags, want := range map[string]string{
		"--from kuma":                  `invalid --from "kuma"`,
		"-n shpo":                      `found no namespace "shpo"`,
		"--from linkerd":               "found no object of Linkerd",
		"--from linkerd --ingress a/b": "--ingress applies only to Ingresses",
	} {
		_, status, err := execute(t, envoyGatewayExport, strings.Fields("migrate - "+flags)...)
		if status != 2 || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: exit status %d: %v", flags, status, err)
		}
	}
}

func TestMigrateProductFromCluster(t *testing.T) {
	const servers = "/apis/policy.linkerd.io/v1beta3/servers"
	lists := map[string][]string{
		servers:        {fmt.Sprintf(linkerdServer, "shop"), fmt.Sprintf(linkerdServer, "blog")},
		"/api/v1/pods": {`{"metadata":{"name":"cart","namespace":"shop"},"spec":{"containers":[{"ports":[{"name":"http","containerPort":80},{"containerPort":90}]}]}}`},
		"/apis/apiextensions.k8s.io/v1/customresourcedefinitions": {
			`{"spec":{"group":"policy.linkerd.io","names":{"kind":"Server","plural":"servers"},"versions":[{"name":"v1beta3","served":true}]}}`,
		},
	}
	for _, d := range routing.Kinds() {
		lists[source.ListPath(d, d.Resource.Version)] = nil
	}
	lists["/api/v1/namespaces"] = []string{`{"metadata":{"name":"shop"}}`, `{"metadata":{"name":"blog"}}`}
	out, status, err := execute(t, "", "migrate", "-n", "shop", "--kubeconfig", apiServer(t, lists))
	if status != 0 || !strings.Contains(out, "- port: 90") || strings.Contains(out, "blog") {
		t.Errorf("exit status %d: %v\n%s", status, err, out)
	}
	out, status, err = execute(t, "", "migrate", "--all-namespaces", "--kubeconfig", apiServer(t, lists))
	if !strings.Contains(out, "Server/shop/cart") || !strings.Contains(out, "Server/blog/cart") {
		t.Errorf("for all namespaces, exit status %d: %v\n%s", status, err, out)
	}
	delete(lists, servers)
	out, status, err = execute(t, "", "migrate", "-A", "--kubeconfig", apiServer(t, lists))
	if status != 1 || !strings.Contains(out, "Server.policy.linkerd.io are unknown") {
		t.Errorf("with a forbidden list, exit status %d: %v\n%s", status, err, out)
	}
}

func TestMigrateConsidersEarlierResults(t *testing.T) {
	const (
		original = "---\n{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {name: p, namespace: %s}, spec: {}}\n"
		moved    = `---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {aether.io/managed: "true"}}}
---
{apiVersion: config.aether.io/v1, kind: AccessPolicy, spec: {podSelector: {}},
  metadata: {name: p, namespace: shop, annotations: {config.aether.io/migrated-from: "istio:AuthorizationPolicy/shop/p"}}}
---
{apiVersion: security.istio.io/v1, kind: PeerAuthentication, metadata: {name: p, namespace: pay}, spec: {mtls: {mode: STRICT}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: pay, labels: {aether.io/managed: "true"}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: pay, labels: {aether.io/managed: "true", aether.io/mtls: strict},
  annotations: {config.aether.io/migrated-in-place: "true"}}}
`
	)
	next := moved + fmt.Sprintf(original, "blog")
	out, status, _ := execute(t, next+fmt.Sprintf(original, "shop"), "migrate", "-n", "blog", "-")
	if status != 0 || strings.Contains(out, "/shop/") {
		t.Errorf("for the second namespace, exit status %d:\n%s", status, out)
	}
	out, _, _ = execute(t, next, "migrate", "-")
	if !strings.Contains(out, "warning: AccessPolicy/shop/p stays in effect") {
		t.Errorf("after the original's deletion:\n%s", out)
	}
}
