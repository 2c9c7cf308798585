package foreign

import (
	"testing"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
)

func TestAWaypointInheritsTheTrafficOfItsClass(t *testing.T) {
	k := object.Key{Kind: object.Gateway, Namespace: "shop", Name: "waypoint"}
	for _, c := range []struct{ class, own, want string }{{"", "", "service"}, {"all", "", "all"}, {"all", "workload", "workload"}} {
		class, gw := &gatewayv1.GatewayClass{}, &gatewayv1.Gateway{Spec: gatewayv1.GatewaySpec{GatewayClassName: WaypointClass}}
		class.Labels = map[string]string{"istio.io/waypoint-for": c.class}
		gw.Labels = map[string]string{"istio.io/waypoint-for": c.own}
		objects := map[object.Key]object.Object{k: gw, {Kind: object.GatewayClass, Name: WaypointClass}: class}
		if got := TrafficOf(objects, k); string(got) != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
