//go:build cluster

package kubernetes_test

import (
	"context"
	"net/http"
	"strconv"
	"testing"

	"aether.io/aether/test/framework/must"
)

// layer4AndPolicies has one route of each layer 4 kind, and one policy of each kind for the HTTPRoute shop.
const layer4AndPolicies = `
{apiVersion: v1, kind: Pod, metadata: {name: proxy-1, namespace: aether-system}, spec: {serviceAccountName: coxswain-shared-proxy, containers: [{name: c, image: i}]}}
---
apiVersion: v1
kind: Service
metadata: {name: shop, namespace: default}
spec: {ports: [{name: tcp, port: 80}, {name: udp, port: 53, protocol: UDP}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web, namespace: default}
spec:
  gatewayClassName: coxswain
  listeners:
    - {name: http, port: 80, protocol: HTTP}
    - {name: tls, port: 443, protocol: TLS, tls: {mode: Passthrough}}
    - {name: tcp, port: 53, protocol: TCP}
    - {name: udp, port: 53, protocol: UDP}
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata: {name: shop, namespace: default}
spec: {parentRefs: [{name: web}], hostnames: [shop.example.com], rules: [{backendRefs: [{name: shop, port: 80}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata: {name: shop, namespace: default}
spec: {parentRefs: [{name: web}], rules: [{backendRefs: [{name: shop, port: 80}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: UDPRoute
metadata: {name: shop, namespace: default}
spec: {parentRefs: [{name: web}], rules: [{backendRefs: [{name: shop, port: 53}]}]}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: shop, namespace: default}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}], compression: {algorithms: [Gzip]}}
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: shop, namespace: default}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}], clientIP: {allow: [192.0.2.0/24]}}
---`

// The controller runs with the chart's RBAC permissions, which must cover the status of each kind.
func TestLayer4RoutesAndPoliciesGetStatus(t *testing.T) {
	r := newRig(t)
	r.kubectl("", "create", "namespace", namespace)
	r.install(namespace, "webhook.enabled=false")
	r.kubectl(layer4AndPolicies+route("shop", host), "create", "-f", "-")
	r.startController(r.chartFlags()...)
	r.startProxy("proxy-1")

	const accepted = `.conditions[?(@.type=="Accepted")]['status','observedGeneration']}`
	for _, kind := range []string{"tlsroute", "tcproute", "udproute"} {
		r.waitForField(kind+"/default/shop", "{.status.parents[0]"+accepted, "True 1")
	}
	for _, kind := range []string{"trafficpolicy", "authpolicy"} {
		r.waitForField(kind+"/default/shop", "{.status.ancestors[0]"+accepted, "True 1")
	}
	r.waitForField("gateway/default/web", "{.status.listeners[*].attachedRoutes}", "1 1 1 1")

	const service = "default-web-coxswain"
	r.waitForField("service/"+namespace+"/"+service, "{.spec.ports[?(@.port==53)].protocol}", "UDP")
	port := must.Get(strconv.Atoi(r.jsonpath("service", namespace, service, "{.spec.ports[?(@.port==80)].targetPort}")))(t)
	r.eventually("the AuthPolicy denies the request", func(ctx context.Context) bool { return r.get(ctx, port, host) == http.StatusForbidden })
}
