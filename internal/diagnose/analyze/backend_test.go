package analyze_test

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/diagnose/failure"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

func aViewerWithAWrongTargetPort(t *testing.T) []analyze.Finding {
	documents := read(t, `---
{apiVersion: v1, kind: Service, metadata: {name: cart}, spec: {selector: {app: cart}, ports: [{port: 80, targetPort: 8000}]}}
---
{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: cart}, spec: {rules: [{backendRefs: [{name: cart, port: 80}]}]}}`)
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "cart", Labels: map[string]string{"app": "cart"}},
		Spec:       corev1.PodSpec{Containers: []corev1.Container{{Ports: []corev1.ContainerPort{{ContainerPort: 8080}}}}},
	}
	c := config(code.Cluster)
	c.Namespace = "default"
	c.Unlisted = map[object.Kind]string{object.Service: "forbidden"}
	c.Partial = map[object.Kind]bool{object.Service: true}
	c.FetchBackend = func(n key.Name) failure.Backend {
		return failure.Backend{Name: n.String(), Service: documents[0].Object.(*corev1.Service), Pods: []*corev1.Pod{pod}}
	}
	return analyzed(t, c, documents)
}

func aMeshedServiceWithoutEndpoints(t *testing.T) []analyze.Finding {
	const manifests = `---
{apiVersion: v1, kind: Namespace, metadata: {name: default, labels: {aether.io/managed: "true"}}}
---
{apiVersion: v1, kind: Service, metadata: {name: cart}, spec: {selector: {app: cart}, ports: [{port: 80}]}}
---
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: cart, labels: {kubernetes.io/service-name: cart}},
  addressType: IPv4, ports: [{port: 80}], endpoints: [{addresses: [192.0.2.1], conditions: {ready: false}}]}`
	c := config(code.Cluster)
	c.Mesh = analyze.MeshEnabled
	for old, changed := range map[string]string{"ready: false": "ready: true", `managed: "true"`: `managed: "false"`} {
		list := run(t, c, strings.Replace(manifests, old, changed, 1))
		if slices.Contains(codes(list), code.UnreadyService) {
			t.Errorf("with %s: %v", changed, list)
		}
	}
	const route = `
---
{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: ours}, spec: {controllerName: config.aether.io/gateway-controller}}
---
{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: web}, spec: {gatewayClassName: ours, listeners: [{name: http, protocol: HTTP, port: 80}]}}
---
{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: cart}, spec: {parentRefs: [{name: web}], rules: [{backendRefs: [{name: cart, port: 80}]}]}}`
	routed := codes(run(t, c, manifests+route))
	if slices.Contains(routed, code.UnreadyService) || !slices.Contains(routed, code.NoEndpoints) {
		t.Errorf("with a route: got %v, want only the route's finding", routed)
	}
	return run(t, c, manifests)
}
