package analyze_test

import (
	"slices"
	"testing"

	"aether.io/aether/internal/diagnose/analyze/code"
)

func TestAGRPCRouteShadowsOnlyThePathOfItsService(t *testing.T) {
	const routes = `{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: coxswain},
  spec: {controllerName: config.aether.io/gateway-controller}}
---
{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: web},
  spec: {gatewayClassName: coxswain, listeners: [{name: http, port: 80, protocol: HTTP}]}}
---
{apiVersion: gateway.networking.k8s.io/v1, kind: GRPCRoute, metadata: {name: rpc},
  spec: {parentRefs: [{name: web}], rules: [{}, {matches: [{method: {service: shop.Cart}}]}]}}
---
{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: pages},
  spec: {parentRefs: [{name: web}], rules: [{matches: [{path: {value: `
	for path, want := range map[string]bool{"/": false, "/shop.Cart": true, "/shop.Cart/Get": false} {
		if list := run(t, config(code.Anywhere), "---\n"+routes+path+"}}]}]}}"); slices.Contains(codes(list), code.Shadowed) != want {
			t.Errorf("%s: got %v, want shadowed: %t", path, list, want)
		}
	}
}
