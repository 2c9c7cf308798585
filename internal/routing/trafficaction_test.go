package routing

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
)

// addAction gives some policies a setting that changes what a rule does.
func (g *generator) addAction(spec *trafficv1.TrafficPolicySpec) {
	rewrite := trafficv1.Rewrite{Pattern: "/a(/.*)", Path: pick(g, "$1", "/b?c=$1", "/$2")}
	switch g.IntN(12) {
	case 0:
		spec.Rewrites = []trafficv1.Rewrite{rewrite}
	case 1:
		spec.Redirects = []trafficv1.Redirect{{Rewrite: rewrite}}
	case 2:
		spec.DirectResponse = &trafficv1.DirectResponse{StatusCode: pick[int32](g, 200, 403)}
	case 3:
		ref := gatewayv1.BackendObjectReference{Name: pick[gatewayv1.ObjectName](g, "one", "two"), Port: new(gatewayv1.PortNumber(80))}
		spec.ErrorPages = []trafficv1.ErrorPage{{Codes: []int32{503}, BackendRef: &ref}}
	case 4:
		spec.SessionCookie = &trafficv1.SessionCookie{}
	case 5:
		spec.GRPCWeb = &trafficv1.GRPCWeb{AllowOrigins: []gatewayv1.CORSOrigin{"*"}}
	case 6:
		spec.Timeouts = &trafficv1.Timeouts{Idle: new(pick[gatewayv1.Duration](g, "0s", "1h"))}
	case 7, 8:
		spec.BackendTLS = &trafficv1.BackendTLS{InsecureSkipVerify: true}
	}
}
