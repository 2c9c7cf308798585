package status

import (
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/yaml"
)

// BenchmarkEncode compares encode with sigs.k8s.io/yaml. A route edit encodes one status file;
// startup encodes all of them.
func BenchmarkEncode(b *testing.B) {
	parent := gatewayv1.RouteParentStatus{ControllerName: "config.aether.io/gateway-controller", ParentRef: gatewayv1.ParentReference{Name: "web"}}
	for _, kind := range []string{"Accepted", "ResolvedRefs", RouteProgrammed} {
		parent.Conditions = append(parent.Conditions, metav1.Condition{
			Type: kind, Status: metav1.ConditionTrue, Reason: "Accepted", Message: "live on all responsive proxies",
			ObservedGeneration: 1, LastTransitionTime: metav1.Now(),
		})
	}
	f := file{Kind: "HTTPRoute", Status: &gatewayv1.RouteStatus{Parents: []gatewayv1.RouteParentStatus{parent}}}
	f.Metadata.Namespace, f.Metadata.Name = "default", "shop"
	for name, marshal := range map[string]func(any) ([]byte, error){"encode": encode, "library": yaml.Marshal} {
		for _, statuses := range []int{1, 3000} {
			b.Run(fmt.Sprintf("%s/statuses=%d", name, statuses), func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					for range statuses {
						if _, err := marshal(f); err != nil {
							b.Fatal(err)
						}
					}
				}
			})
		}
	}
}
