package foreign

import (
	"testing"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
)

func TestWaypointLabelsComeFromOneObject(t *testing.T) {
	namespace := parseLabels(t, "istio.io/use-waypoint=shared,istio.io/use-waypoint-namespace=infra")
	for own, want := range map[string]string{
		"":                                      "infra/shared",
		"istio.io/use-waypoint=own":             "shop/own",
		"istio.io/use-waypoint-namespace=other": "infra/shared",
		"istio.io/use-waypoint=none":            "",
	} {
		got, has := WaypointOf(namespace, labeledPod(t, own))
		if has != (want != "") || has && got.String() != want {
			t.Errorf("%q: got %s and %t, want %q", own, got, has, want)
		}
	}
}

func TestGatewayPodsBelongToIstioByTheirClass(t *testing.T) {
	for class, want := range map[gatewayv1.ObjectName]bool{"istio": true, "istio-waypoint": true, "internal": true, "other": false} {
		gw := &gatewayv1.Gateway{Spec: gatewayv1.GatewaySpec{GatewayClassName: class}}
		gw.Name = "web"
		gw.Labels = parseLabels(t, "gateway.networking.k8s.io/gateway-name=copied")
		objects := map[object.Key]object.Object{
			{Kind: object.Gateway, Namespace: "shop", Name: "web"}: gw,
			{Kind: object.GatewayClass, Name: "internal"}:          &gatewayv1.GatewayClass{Spec: gatewayv1.GatewayClassSpec{ControllerName: "istio.io/gateway-controller"}},
		}
		if got := IsIstioGatewayPod(objects, labeledPod(t, IstioGatewayLabels(gw).String())); got != want {
			t.Errorf("class %s: got %t, want %t", class, got, want)
		}
	}
}
