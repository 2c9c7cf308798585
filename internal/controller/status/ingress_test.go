package status_test

import (
	"testing"
	"time"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/report"
)

func ingressStatus() routing.Status {
	s := routeStatus(1)
	v := &report.IngressStatus{RouteStatus: *s.Value.(*gatewayv1.RouteStatus)}
	v.LoadBalancer.Ingress = []networkingv1.IngressLoadBalancerIngress{{IP: "192.0.2.1"}}
	s.Key.Kind, s.Value = object.Ingress, v
	return s
}

func TestIngressIsProgrammedLikeARoute(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
		s := ingressStatus()
		check := func(want metav1.ConditionStatus, notable int) {
			t.Helper()
			nextBatch()
			v := e.last(t).Status.(*report.IngressStatus)
			if c := programmed(t, v.Parents[0].Conditions); c.Status != want || c.LastTransitionTime.IsZero() || len(v.LoadBalancer.Ingress) != 1 || len(en.Notable()) != notable {
				t.Errorf("%+v with %d notable statuses, want Programmed=%s and %d", v, len(en.Notable()), want, notable)
			}
		}
		en.Update([]routing.Status{s})
		check(metav1.ConditionTrue, 0)
		en.SetQuarantined(map[object.Key]string{s.Key: "rejected"})
		check(metav1.ConditionFalse, 1)
		if n := len(s.Value.(*report.IngressStatus).Parents[0].Conditions); n != 1 {
			t.Errorf("the graph's status has %d conditions now", n)
		}
	})
}

func TestAddressThatAnotherControllerOverwritesIsRestoredWithBackoff(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
		s := ingressStatus()
		en.Update([]routing.Status{s})
		for range 3600 {
			advance(time.Second)
			en.ObserveStored(s.Key, s.UID, false, func(status.Document) bool { return false })
		}
		if n := e.writes(); n < 2 || n > 25 {
			t.Errorf("%d writes in an hour, want 2 to 25", n)
		}
	})
}
