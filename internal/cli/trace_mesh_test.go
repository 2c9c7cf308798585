package cli

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/trace"
)

const meshManifests = "testdata/trace/mesh.yaml"

func TestTraceInTheMesh(t *testing.T) {
	const front = " --from pod/web/front"
	checkTraces(t, "mesh",
		"http://cart.shop/items/7?q=1"+front,
		"http://cart.shop.svc/items/7 -X DELETE"+front,
		"http://cart.shop.svc.cluster.local/basket"+front,
		"http://cart.shop.aether.internal/items/secret"+front,
		"http://10.96.0.5/items/../admin"+front,
		"http://cart.shop/orders/../orders -X POST"+front,
		"tcp://cart.shop:80"+front,
		"http://cart/orders -X POST --from sa/shop/default",
		"http://api.shop/v1/7"+front,
		"http://api.shop/gone"+front,
		"http://api.shop/other"+front,
		"http://api.shop/v1/7 --from sa/blog/default",
		"http://api.shop/v1/7 --from sa/legacy/default",
		"http://shop.example.com/v1/7",
		"tcp://db-0.db.shop:5432"+front,
		"tcp://10.244.0.7:22"+front,
		"tcp://db.shop:5432 --from sa/legacy/default",
		"http://keys.vault"+front,
		"http://typo.shop"+front,
		"https://pay.example.com --from serviceaccount/web/front",
		"https://pay"+front,
		"http://pay.example.com"+front,
		"tcp://pay.example.com:443"+front,
		"tcp://192.0.2.9:5432"+front,
		"tcp://db.example.org:5432"+front,
		"https://example.org --from sa/web/unused",
		"https://example.org --from sa/legacy/default",
	)
}

func TestTraceFailsOnAVerdict(t *testing.T) {
	for args, want := range map[string]int{
		"http://keys.vault --from pod/web/front":                           0,
		"http://keys.vault --from pod/web/front --fail-on denied":          1,
		"http://posts.blog --from pod/web/front --fail-on denied":          0,
		"http://posts.blog --from pod/web/front --fail-on audited -o json": 1,
		"tcp://db.shop:5432 --from pod/web/front --fail-on audited":        0,
		"https://example.org --from sa/web/unused --fail-on denied":        1,
	} {
		if _, status, err := execute(t, "", strings.Fields("trace "+args+" "+meshManifests)...); status != want {
			t.Errorf("%s: exit status %d, %v; want %d", args, status, err, want)
		}
	}
}

func TestTraceDoubtsInputThatCannotBeRead(t *testing.T) {
	for from, want := range map[string]int{"pod/web/front": 1, "pod/web/other": 2} {
		out, status, err := execute(t, "kind: [", "trace", "tcp://db.shop:5432", "--from", from, "--fail-on", "denied", meshManifests, "-")
		if status != want || !strings.Contains(fmt.Sprint(out, err), "-:1 cannot be read") {
			t.Errorf("%s: exit status %d, want %d; %v:\n%s", from, status, want, err, out)
		}
	}
}

func TestTraceRejectsBadCallers(t *testing.T) {
	for args, want := range map[string]string{
		"http://cart.shop --from front":                                  "write it as pod/NAMESPACE/NAME",
		"http://cart.shop --from=":                                       "write it as pod/NAMESPACE/NAME",
		"http://cart.shop --from node/a/b":                               `the kind "node" is not supported`,
		"http://cart.shop --from sa/Web/a":                               `"Web" is not a valid namespace name`,
		"http://cart.shop --from sa/web/":                                `"" is not a valid name of a ServiceAccount`,
		"http://cart.shop --from pod/web/none":                           "the input has no Pod or workload web/none",
		"http://cart.shop --from sa/aether-system/coxswain-shared-proxy": "trace the URL of the Gateway",
		"http://cart.shop --from sa/web/a --gateway edge":                "cannot be combined with --gateway",
		"http://cart.shop --fail-on error":                               "use denied, audited or never",
		"http://cart.shop --default-access Deny":                         "use allow, audit or deny",
		"tcp://10.0.0.2:30080 --from sa/web/a":                           "10.0.0.2 is the address of a node",
		"udp://cart.shop:53 --from sa/web/a":                             "UDP bypasses the mesh",
		"http://cart --from sa/web/a":                                    "found no Service cart in the caller's namespace web",
		"http://crat.shop.svc --from sa/web/a":                           "found no Service for the host crat.shop.svc",
		"http://cart.shop:8080 --from sa/web/a":                          "Service/shop/cart has no TCP port 8080; use one of its ports in the URL: 80",
	} {
		_, status, err := execute(t, "", strings.Fields("trace "+args+" "+meshManifests)...)
		if status != 2 || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: exit status %d, %v; want 2, %q", args, status, err, want)
		}
	}
}

func TestTraceInTheMeshOfACluster(t *testing.T) {
	const (
		pods, release, policies = "/api/v1/namespaces/shop/pods", "/api/v1/namespaces/aether-system/pods", "/apis/config.aether.io/v1/accesspolicies"
		pod                     = `{"metadata":{"name":%q,"namespace":"shop","labels":{"app":"cart","track":%q}},"status":{"conditions":[{"type":"aether.io/Meshed","status":%q}]}}`
	)
	for denied, want := range map[string]string{
		"":       "Denied; Allowed Rule [Pod/shop/a Pod/shop/b]; Denied Default [Pod/shop/c]; Allowed NotInMesh [Pod/shop/d]",
		pods:     "Unknown; Unknown Default []",
		release:  "Unknown; Allowed Rule [Pod/shop/a Pod/shop/b]; Unknown Default [Pod/shop/c]; Allowed NotInMesh [Pod/shop/d]",
		policies: "Unknown; Unknown Default [Pod/shop/a Pod/shop/b Pod/shop/c]; Allowed NotInMesh [Pod/shop/d]",
	} {
		lists := map[string][]string{ // the user may not list the pods of all namespaces
			"/api/v1/namespaces":                            {`{"metadata":{"name":"shop","labels":{"aether.io/managed":"true"}}}`},
			"/api/v1/services":                              {`{"metadata":{"name":"cart","namespace":"shop"},"spec":{"clusterIP":"10.96.0.5","selector":{"app":"cart"},"ports":[{"port":80}]}}`},
			"/apis/gateway.networking.k8s.io/v1/httproutes": nil, "/apis/gateway.networking.k8s.io/v1/grpcroutes": nil,
			pods:    {fmt.Sprintf(pod, "a", "stable", "True"), fmt.Sprintf(pod, "b", "stable", "True"), fmt.Sprintf(pod, "c", "canary", "True"), fmt.Sprintf(pod, "d", "stable", "False")},
			release: {`{"spec":{"containers":[{"args":["--mesh-enabled","--mesh-default-access=deny","--spire-trust-domain=example.org"]}]}}`},
			policies: {`{"apiVersion":"config.aether.io/v1","kind":"AccessPolicy","metadata":{"name":"cart","namespace":"shop"},
				"spec":{"podSelector":{"matchLabels":{"track":"stable"}},"allow":[{"from":[{"namespace":"shop"}]}]}}`},
		}
		delete(lists, denied)
		out, _, err := execute(t, "", "trace", "http://10.96.0.5/", "--from", "sa/shop/default", "-o", "json", "--kubeconfig", apiServer(t, lists))
		var r trace.Result
		if start := strings.Index(out, "{"); err != nil || start < 0 || json.Unmarshal([]byte(out[start:]), &r) != nil {
			t.Fatalf("without %q: %v: %s", denied, err, out)
		}
		got := string(r.Verdict)
		for _, d := range r.Access {
			got += fmt.Sprintf("; %s %s %s", d.Verdict, d.Reason, d.Pods)
		}
		if got != want {
			t.Errorf("without %q: got %q, want %q", denied, got, want)
		}
		if denied != release && r.Caller.Identity != "spiffe://example.org/ns/shop/sa/default" {
			t.Errorf("without %q: the caller is %+v", denied, r.Caller)
		}
		if slices.ContainsFunc(r.Notes, func(n string) bool { return strings.Contains(n, "you need permission to list pods in namespace shop") }) != (denied == pods) {
			t.Errorf("without %q: the notes are %q", denied, r.Notes)
		}
	}
}

func TestTraceDoubtsAPodThatIsNotYetStrict(t *testing.T) {
	const pod = `{"metadata":{"name":"a","namespace":"shop","labels":{"app":"cart"}},
		"status":{"conditions":[{"type":"aether.io/Meshed","status":"True","reason":%q}]}}`
	for reason, want := range map[string]trace.Verdict{"EnrolledWhileRunning": trace.Denied, "StrictPending": trace.Unknown} {
		kubeconfig := apiServer(t, map[string][]string{
			"/api/v1/namespaces": {
				`{"metadata":{"name":"shop","labels":{"aether.io/managed":"true","aether.io/mtls":"strict"}}}`, `{"metadata":{"name":"plain"}}`,
			},
			"/api/v1/services": {`{"metadata":{"name":"cart","namespace":"shop"},
				"spec":{"clusterIP":"10.96.0.5","selector":{"app":"cart"},"ports":[{"port":80}]}}`},
			"/api/v1/namespaces/shop/pods":                  {fmt.Sprintf(pod, reason)},
			"/api/v1/namespaces/plain/pods":                 nil,
			"/api/v1/namespaces/aether-system/pods":         {`{"spec":{"containers":[{"args":["--mesh-enabled"]}]}}`},
			"/apis/config.aether.io/v1/accesspolicies":      nil,
			"/apis/gateway.networking.k8s.io/v1/httproutes": nil,
			"/apis/gateway.networking.k8s.io/v1/grpcroutes": nil,
		})
		out, _, err := execute(t, "", "trace", "http://10.96.0.5/", "--from", "sa/plain/default", "-o", "json", "--kubeconfig", kubeconfig)
		var r trace.Result
		if err == nil {
			err = json.Unmarshal([]byte(out[max(strings.Index(out, "{"), 0):]), &r)
		}
		if err != nil || r.Verdict != want {
			t.Errorf("%s: got %s and the error %v, want %s:\n%s", reason, r.Verdict, err, want, out)
		}
	}
}

func TestRetryPolicyOfARouteOnAService(t *testing.T) {
	const manifests = `
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: repeat}
spec:
  parentRefs: [{group: "", kind: Service, name: cart, port: 80}]
  rules:
  - {name: again, matches: [{path: {value: /again}}], retry: {attempts: 1}, backendRefs: [{name: cart, port: 80}]}
  - {name: once, backendRefs: [{name: cart, port: 80}]}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {namespace: shop, name: repeat}
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: repeat, sectionName: again}
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: repeat, sectionName: once}
  retryNonIdempotent: true
`
	expectMatches(t, manifests, meshManifests+" -", map[string]string{
		"trace http://cart.shop/again --from pod/web/front":         `all methods after a reset`,
		"trace http://cart.shop/again --from pod/web/front -o json": `"TrafficPolicy/shop/repeat"[^}]*retryNonIdempotent`,
		"analyze": `AET3332[^\n]*no effect on section once`,
	})
}
