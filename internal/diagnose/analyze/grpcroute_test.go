package analyze_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
)

const routesWithSameName = `---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec: {selector: {app: shop}, ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: other, name: http-only}
spec:
  from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: default}]
  to: [{group: "", kind: Service}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: web}]
  hostnames: [shop.example.com]
  rules:
  - backendRefs: [{namespace: other, name: missing, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: web}]
  hostnames: [grpc.example.com]
  rules:
  - matches: [{method: {service: A}}]
    backendRefs: [{name: shop, port: 80}, {name: missing, port: 80}]
  - matches: [{method: {service: B}}]
    filters: [{type: RequestMirror, requestMirror: {backendRef: {name: missing, port: 80}}}]
    backendRefs: [{name: shop, port: 80}]
  - matches: [{method: {service: C}}]
    backendRefs: [{namespace: other, name: missing, port: 80}]
  - matches: [{method: {type: RegularExpression, service: "("}}]
    backendRefs: [{name: shop, port: 80}]
  - matches: [{method: {service: D}}]
    backendRefs: [{name: shop, port: 80, weight: 0}]
  - matches: [{method: {service: E}}, {method: {service: A}}]
    backendRefs: [{name: shop, port: 80}]
`

func TestGRPCRouteFindingsHaveFieldPaths(t *testing.T) {
	var got []string
	for _, f := range run(t, config(code.Complete), gatewayOfOne+routesWithSameName) {
		got = append(got, fmt.Sprintf("%s %s %s", f.Code, f.Object, f.Path))
	}
	want := []string{
		"AET2101 HTTPRoute/default/shop spec.rules[0].backendRefs[0]",
		"AET2101 GRPCRoute/default/shop spec.rules[0].backendRefs[1]",
		"AET2101 GRPCRoute/default/shop spec.rules[1].filters[0].requestMirror.backendRef",
		"AET2102 GRPCRoute/default/shop spec.rules[2].backendRefs[0]",
		"AET2004 GRPCRoute/default/shop spec.rules[3].matches[0]",
		"AET2108 GRPCRoute/default/shop spec.rules[4].backendRefs",
		"AET2009 GRPCRoute/default/shop spec.rules[5].matches[1]",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("findings (-want +got):\n%s", diff)
	}
}

func TestEmptyListenerIsReportedWithoutGRPCRouteCRD(t *testing.T) {
	for kind, want := range map[object.Kind]bool{"GRPCRoute": true, object.HTTPRoute: false} {
		c := config(code.Complete)
		c.Unlisted = map[object.Kind]string{kind: "not found"}
		if got := slices.Contains(codes(run(t, c, gatewayOfOne)), code.NoRoutes); got != want {
			t.Errorf("%s cannot be listed: reported = %t, want %t", kind, got, want)
		}
	}
}
