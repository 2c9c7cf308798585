package protection_test

import (
	"fmt"
	"slices"
	"testing"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/test/framework/migratetest"
	"aether.io/aether/test/framework/must"
)

func TestChecksFollowTheProxyOfAPod(t *testing.T) {
	const manifests = `---
{apiVersion: v1, kind: Namespace, metadata: {name: default, labels: {aether.io/managed: "true", %s}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: cart, labels: {app: cart, %s}}, spec: {containers: [{name: main, ports: [{containerPort: 80}]}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: cart, labels: {istio.io/use-waypoint: own}}, spec: {selector: {app: cart}, ports: [{port: 80}]}}
---
{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: other}, spec: {controllerName: example.com/other}}
---
{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: web}, spec: {gatewayClassName: other, listeners: [{name: http, protocol: HTTP, port: 80}]}}
---
{apiVersion: security.istio.io/v1, metadata: {name: p}, %s}
`
	const (
		ambient    = "istio.io/dataplane-mode: ambient"
		tokens     = "kind: RequestAuthentication, spec: {selector: {matchLabels: {app: cart}}, jwtRules: [{issuer: a}]}"
		atPod      = "kind: AuthorizationPolicy, spec: {selector: {matchLabels: {app: cart}}}"
		atWaypoint = "kind: AuthorizationPolicy, spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: own}]}"
	)
	for name, c := range map[string]struct {
		namespace, pod, policy string
		lost                   bool
	}{
		"own waypoint beside a shared one": {"istio.io/use-waypoint: shared, istio.io/use-waypoint-namespace: infra", "", atWaypoint, true},
		"proxy of another implementation":  {"", "gateway.networking.k8s.io/gateway-name: web", atPod, true},
		"proxy of Istio":                   {"", "gateway.istio.io/managed: istio.io-gateway-controller", atPod, false},
		"sidecar that is still running":    {ambient, "security.istio.io/tlsMode: istio", tokens, true},
		"refused sidecar in ambient mode":  {ambient + ", istio-injection: enabled", "sidecar.istio.io/inject: 'false'", tokens, false},
		"sidecar that may be manual":       {"istio-injection: disabled", "", tokens, true},
	} {
		documents := migratetest.Load(t, fmt.Sprintf(manifests, c.namespace, c.pod, c.policy))
		findings := must.Get(analyze.Run(migratetest.Config(t).Analysis, documents))(t)
		lost := slices.ContainsFunc(findings, func(f analyze.Finding) bool { return f.Code == code.ProtectionLost })
		if lost != c.lost {
			t.Errorf("%s: the check is lost: %t, want %t: %v", name, lost, c.lost, findings)
		}
	}
}
