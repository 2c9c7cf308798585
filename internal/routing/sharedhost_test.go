package routing

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/route"
)

const (
	routeOnHost = `{kind: %s, metadata: {namespace: %s, name: cart}, spec: {parentRefs: [{namespace: shop, name: web}], hostnames: [%s],
  rules: [{name: a, backendRefs: [{name: cart, port: 80}]}, {name: b, backendRefs: [{name: cart, port: 80}]}]}}`
	authPolicyWith = "{kind: AuthPolicy, metadata: {namespace: shop, name: p%d}, spec: {%s}}"

	onHTTPRoute = "targetRefs: [{kind: HTTPRoute, name: cart}],"
	onGRPCRoute = "targetRefs: [{kind: GRPCRoute, name: cart}],"
	officeOnly  = "clientIP: {allow: [192.0.2.0/24]},"
	labOnly     = "clientIP: {allow: [198.51.100.0/24]},"
)

// requireWarned compares the kinds of the routes that are warned about differing policies. It returns the warnings.
func (r *replica) requireWarned(want string) (messages string) {
	r.t.Helper()
	var kinds []string
	for k, s := range r.statuses {
		for _, cause := range s.Causes {
			if cause.Reason != route.ReasonPoliciesDiffer {
				continue
			}
			kinds = append(kinds, string(k.Kind))
			messages += cause.Message
			accepted := s.Value.(*gatewayv1.RouteStatus).Parents[0].Conditions[0]
			if accepted.Status != metav1.ConditionTrue || accepted.Reason != "Accepted" || !strings.Contains(accepted.Message, cause.Message) {
				r.t.Errorf("%s: got %v, want a healthy condition with the warning", k, accepted)
			}
		}
	}
	slices.Sort(kinds)
	requireEqual(r.t, want, strings.Join(kinds, " "))
	return messages
}

func TestRoutesOnOneHostnameWithDifferentPolicies(t *testing.T) {
	const onGateway = "targetRefs: [{kind: Gateway, name: web}],"
	httpOnly := []string{onHTTPRoute + officeOnly}
	for name, c := range map[string]struct {
		http, grpc string
		policies   []string
		warned     string
	}{
		"no policy":                  {"a.test", "a.test", nil, ""},
		"only the HTTPRoute":         {"a.test", "a.test", httpOnly, "GRPCRoute"},
		"only the GRPCRoute":         {"a.test", "a.test", []string{onGRPCRoute + officeOnly}, "HTTPRoute"},
		"different policies":         {"a.test", "a.test", []string{onHTTPRoute + officeOnly, onGRPCRoute + labOnly}, "GRPCRoute HTTPRoute"},
		"equal policies":             {"a.test", "a.test", []string{onHTTPRoute + officeOnly, onGRPCRoute + officeOnly}, ""},
		"inherited policy":           {"a.test", "a.test", []string{onGateway + officeOnly}, ""},
		"exemption":                  {"a.test", "a.test", []string{onGateway + officeOnly, onGRPCRoute + "public: true"}, "GRPCRoute"},
		"policy without a check":     {"a.test", "a.test", []string{onHTTPRoute + "public: true"}, ""},
		"unusable policy":            {"a.test", "a.test", []string{onHTTPRoute + "basic: {secretRef: {name: missing}}"}, "GRPCRoute"},
		"one rule is left out":       {"a.test", "a.test", []string{"targetRefs: [{kind: HTTPRoute, name: cart}, {kind: GRPCRoute, name: cart, sectionName: a}]," + officeOnly}, "GRPCRoute"},
		"separate hostnames":         {"a.test", "b.test", httpOnly, ""},
		"no hostnames":               {"", "", httpOnly, "GRPCRoute"},
		"protected wildcard":         {`"*.test"`, "a.test", httpOnly, "GRPCRoute"},
		"open wildcard":              {"a.test", `"*.test"`, httpOnly, ""},
		"protected default route":    {"", "a.test", httpOnly, ""},
		"policy of another listener": {`"*.test"`, "own.test", []string{"targetRefs: [{kind: Gateway, name: web, sectionName: http}]," + officeOnly}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReplica(t)
			all := slices.Concat(r.applyYAML(shopGateway), r.applyYAML(routeOnHost, "HTTPRoute", "shop", c.http), r.applyYAML(routeOnHost, "GRPCRoute", "shop", c.grpc))
			for i, spec := range c.policies {
				all = append(all, r.applyYAML(authPolicyWith, i, spec)...)
			}
			r.requireWarned(c.warned)
			fresh := newReplica(t)
			fresh.apply(all...)
			requireEqual(t, fresh.describe(), r.describe())
		})
	}
}

func TestWarningAboutDifferentPoliciesIsUpdated(t *testing.T) {
	r := newReplica(t)
	r.applyYAML(shopGateway)
	r.applyYAML(routeOnHost, "GRPCRoute", "shop", "a.test")
	r.applyYAML(authPolicyWith, 0, onHTTPRoute+officeOnly)
	r.requireWarned("")
	protected := r.applyYAML(routeOnHost, "HTTPRoute", "shop", "a.test")[0].Key
	if got := r.requireWarned("GRPCRoute"); !strings.Contains(got, "HTTPRoute shop/cart") || !strings.Contains(got, "AuthPolicy shop/p0") {
		t.Errorf("the warning does not name the route and its policy: %s", got)
	}
	second := r.applyYAML(authPolicyWith, 1, onGRPCRoute+officeOnly)[0].Key
	r.requireWarned("")
	r.applyYAML(authPolicyWith, 0, onHTTPRoute+labOnly)
	r.requireWarned("GRPCRoute HTTPRoute")
	r.apply(object.Change{Key: second})
	r.requireWarned("GRPCRoute")
	r.applyYAML(routeOnHost, "HTTPRoute", "shop", "b.test")
	r.requireWarned("")

	r.applyYAML("{kind: Service, metadata: {namespace: blog, name: cart}, spec: {ports: [{port: 80}]}}")
	r.applyYAML(routeOnHost, "GRPCRoute", "blog", "b.test")
	if got := r.requireWarned("GRPCRoute"); strings.Contains(got, "shop") {
		t.Errorf("the warning names another namespace: %s", got)
	}
	r.apply(object.Change{Key: protected})
	r.requireWarned("")
}
