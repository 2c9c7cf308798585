package analyze_test

import (
	"slices"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
)

const gatewayOfOne = `apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, protocol: HTTP, port: 80}
`

func TestMissingParentIsAnErrorOnlyForCompleteInput(t *testing.T) {
	const route = `apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: nowhere}]
`
	for name, c := range map[string]struct {
		config analyze.Config
		want   []code.Severity
	}{
		"partial input":  {config(code.Anywhere), nil},
		"complete input": {config(code.Complete), []code.Severity{code.Error}},
	} {
		t.Run(name, func(t *testing.T) {
			var got []code.Severity
			for _, f := range run(t, c.config, gatewayOfOne+"---\n"+route) {
				if f.Code == code.Unattached {
					got = append(got, f.Severity)
				}
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("severities %v, want %v", got, c.want)
			}
		})
	}
}

func TestUnservedGatewayReportsNoListenerIsolation(t *testing.T) {
	list := run(t, config(code.Complete), strings.Replace(gatewayOfOne, "coxswain\n  listeners", `coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: nowhere}}
  listeners`, 1)+`---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: web}]
  hostnames: [shop.example.com]
`)
	if got := codes(list); slices.Contains(got, code.Isolated) || !slices.Contains(got, "AET1101") {
		t.Errorf("found %v", list)
	}
}

func TestEndpointsOfAMeshedNamespaceNeedNoPods(t *testing.T) {
	list := run(t, config(code.Anywhere), gatewayOfOne+
		document(gatewayAPI, "HTTPRoute", "shop", "parentRefs: [{name: web}], rules: [{backendRefs: [{name: shop, port: 80}]}]")+`---
{apiVersion: v1, kind: Namespace, metadata: {name: default, labels: {aether.io/managed: "true"}}}
---
{apiVersion: v1, kind: Service, metadata: {name: shop}, spec: {ports: [{port: 80}], selector: {app: shop}}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: shop-1, labels: {kubernetes.io/service-name: shop}}
addressType: IPv4
ports: [{port: 8080}]
endpoints: [{addresses: [192.0.2.1], targetRef: {kind: Pod, name: shop-a, uid: a}}]
`)
	if len(list) > 0 {
		t.Errorf("found %v", list)
	}
}

func TestEndpointSliceWithoutItsServiceIsNoMissingEndpoint(t *testing.T) {
	list := run(t, config(code.Anywhere), gatewayOfOne+
		document(gatewayAPI, "HTTPRoute", "shop", "parentRefs: [{name: web}], rules: [{backendRefs: [{name: shop, port: 80}]}]")+`---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: shop-1, labels: {kubernetes.io/service-name: shop}}
addressType: IPv4
ports: [{name: storefront, port: 8080}]
endpoints: [{addresses: [192.0.2.1]}]
`)
	if len(list) != 1 || list[0].Code != code.Absent {
		t.Errorf("got %v, want only the absent Service", list)
	}
}
