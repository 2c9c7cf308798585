package httprule

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy/route"
)

func TestControlHeadersAreIgnoredWithAWarning(t *testing.T) {
	rule := Rule{
		Matchers: []Matcher{{Path: route.PathMatch{Kind: route.PathPrefix, Value: "/"}}},
		Filters: []gatewayv1.HTTPRouteFilter{
			{Type: gatewayv1.HTTPRouteFilterRequestHeaderModifier, RequestHeaderModifier: &gatewayv1.HTTPHeaderFilter{
				Set:    []gatewayv1.HTTPHeader{{Name: "X-Envoy-Max-Retries", Value: "99"}, {Name: "X-Aether-Team", Value: "shop"}},
				Add:    []gatewayv1.HTTPHeader{{Name: "X-Aether-Unsampled", Value: "true"}},
				Remove: []string{"X-Envoy-Own"},
			}},
			{Type: gatewayv1.HTTPRouteFilterResponseHeaderModifier, ResponseHeaderModifier: &gatewayv1.HTTPHeaderFilter{
				Set: []gatewayv1.HTTPHeader{{Name: "X-Aether-Retriable", Value: "true"}, {Name: "X-Envoy-Own", Value: "1"}},
			}},
		},
		Session: &gatewayv1.SessionPersistence{Type: new(gatewayv1.HeaderBasedSessionPersistence), SessionName: new("X-Envoy-Retry-On")},
	}
	set := Compile(Route{Object: &metav1.ObjectMeta{Namespace: "shop", Name: "cart"}, Protocol: GRPC, Rules: []Rule{rule}}, nil)
	if len(set.Invalid) > 0 || len(set.Matches) != 1 {
		t.Fatalf("the rule is not served: %+v", set.Invalid)
	}
	m := set.Matches[0]
	if diff := cmp.Diff([]route.Header{{Name: "x-aether-team", Value: "shop"}}, m.Request.Set); diff != "" {
		t.Errorf("request headers (-want +got):\n%s", diff)
	}
	if len(m.Request.Add) != 0 || len(m.Request.Remove) != 1 || len(m.Response.Set) != 1 || m.Session != nil {
		t.Errorf("got the changes %+v and %+v, and the session %+v", m.Request, m.Response, m.Session)
	}
	reasons := map[string]int{}
	for _, w := range set.Warnings {
		reasons[w.Reason]++
	}
	if diff := cmp.Diff(map[string]int{ReasonHeaderChangeIgnored: 3, ReasonFieldIgnored: 1}, reasons); diff != "" {
		t.Errorf("warnings (-want +got):\n%s", diff)
	}
}
