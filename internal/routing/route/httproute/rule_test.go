package httproute

import (
	"strings"
	"testing"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

func TestInvalidRuleMessageDescribesEffect(t *testing.T) {
	regex := gatewayv1.HTTPRouteMatch{Path: &gatewayv1.HTTPPathMatch{Type: ptr.To(gatewayv1.PathMatchRegularExpression), Value: ptr.To("/(?=a)")}}
	prefix := gatewayv1.HTTPRouteMatch{Path: &gatewayv1.HTTPPathMatch{Value: ptr.To("/a")}}
	unknown := []gatewayv1.HTTPRouteFilter{{Type: gatewayv1.HTTPRouteFilterExternalAuth}}
	const gets500, unread = "requests for valid matches get 500", "invalid matches are ignored"
	for name, c := range map[string]struct {
		rule      gatewayv1.HTTPRouteRule
		says, not string
	}{
		"a rule that cannot be served answers 500": {gatewayv1.HTTPRouteRule{Filters: unknown}, gets500, unread},
		"an invalid match is ignored":              {gatewayv1.HTTPRouteRule{Matches: []gatewayv1.HTTPRouteMatch{regex}}, unread, gets500},
		"one valid and one invalid match":          {gatewayv1.HTTPRouteRule{Matches: []gatewayv1.HTTPRouteMatch{regex, prefix}}, gets500 + "; " + unread, "none"},
	} {
		t.Run(name, func(t *testing.T) {
			r := &gatewayv1.HTTPRoute{}
			r.Spec.Rules = []gatewayv1.HTTPRouteRule{c.rule}
			got := Kind().Compile(r, nil).Problem().Message
			if !strings.Contains(got, c.says) || strings.Contains(got, c.not) {
				t.Errorf("message %q, want it to contain %q and not %q", got, c.says, c.not)
			}
		})
	}
}
