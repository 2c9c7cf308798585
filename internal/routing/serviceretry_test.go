package routing

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	"google.golang.org/protobuf/proto"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/routename"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/test/framework/must"
)

const shopGateway = `
{kind: GatewayClass, metadata: {name: coxswain}, spec: {controllerName: config.aether.io/gateway-controller}}
---
{kind: Service, metadata: {namespace: shop, name: cart}, spec: {clusterIP: 10.96.0.1, ports: [{name: http, port: 80}]}}
---
kind: Gateway
metadata: {namespace: shop, name: web}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
  - {name: own, port: 80, protocol: HTTP, hostname: own.test}`

// applyYAML applies manifests, and returns their changes.
func (r *replica) applyYAML(format string, args ...any) []object.Change {
	r.t.Helper()
	changes := parseManifests(r.t, r.t.Name(), fmt.Appendf(nil, format, args...))
	r.apply(changes...)
	return changes
}

// rulesRepeatingPOST returns the names of the rules in the mesh that retry all methods.
func (r *replica) rulesRepeatingPOST() (names []string) {
	for n, res := range r.resources[scope.Mesh()] {
		if n.TypeURL != envoy.ScopedRouteType {
			continue
		}
		var m routev3.ScopedRouteConfiguration
		must.NoError(r.t, proto.Unmarshal(res.Payload, &m))
		for _, one := range m.GetRouteConfiguration().GetVirtualHosts()[0].GetRoutes() {
			if strings.Contains(one.String(), "reset,envoy-ratelimited") {
				name, _ := routename.Parse(one.GetName())
				names = append(names, name.Rule)
			}
		}
	}
	return slices.Compact(names)
}

func TestRetryNonIdempotentOnAService(t *testing.T) {
	const (
		route = `
kind: HTTPRoute
metadata: {namespace: shop, name: cart}
spec:
  parentRefs: [{group: "", kind: Service, name: cart}, %s]
  rules:
  - {name: a, matches: [{path: {value: /a}}], retry: {}, backendRefs: [{name: cart, port: 80}]}
  - {name: b, matches: [{path: {value: /b}}], retry: {}, backendRefs: [{name: cart, port: 80}]}
  - {name: c, backendRefs: [{name: cart, port: 80}]}`
		on, off, other = "retryNonIdempotent: true,", "retryNonIdempotent: false,", "timeouts: {request: 1s},"
		gateway        = "{name: web}"
		whole          = "targetRefs: [{kind: HTTPRoute, name: cart}],"
	)
	rule := func(name string) string {
		return "targetRefs: [{kind: HTTPRoute, name: cart, sectionName: " + name + "}],"
	}
	for name, c := range map[string]struct {
		parent   string
		policies []string
		rules    string
		status   string // a pattern for that of the last policy
	}{
		"route":                        {"", []string{whole + on}, "a b", `^Service Accepted .*only retryNonIdempotent applies.*\n$`},
		"false":                        {"", []string{whole + off}, "", `^Service Accepted`},
		"rule":                         {"", []string{rule("b") + on}, "b", `^Service Accepted`},
		"missing rule":                 {"", []string{rule("x") + on}, "", `^Service TargetNotFound`},
		"rule without retry":           {"", []string{rule("c") + on}, "", `^Service Accepted .*no effect on section c`},
		"rule opts out":                {"", []string{whole + on, rule("a") + off}, "b", `^Service Accepted`},
		"binding":                      {"", []string{whole + off + "binding: true", rule("a") + on}, "", `overrides this policy's retryNonIdempotent`},
		"conflict":                     {"", []string{whole + off, whole + on}, "", `^Service Conflicted`},
		"other setting":                {"", []string{whole + on, rule("a") + other}, "a b", `^HTTPRoute Invalid .*applies only on Gateways\n$`},
		"both settings":                {"", []string{whole + on + other}, "", `^HTTPRoute Invalid .*no setting but retryNonIdempotent\n$`},
		"both settings with a Gateway": {gateway, []string{whole + on + other}, "a b", `^Gateway Accepted .*\nService Accepted .*\n$`},
		"rule replaces":                {gateway, []string{whole + on, rule("a") + other}, "b", `^Gateway Accepted .*\n$`},
		"rule merges":                  {gateway, []string{whole + on, rule("a") + other + "merge: true"}, "a b", `^Gateway Accepted .*\n$`},
		"policy of the Gateway":        {gateway, []string{"targetRefs: [{kind: Gateway, name: web}]," + on}, "", `^Gateway Accepted .*\n$`},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReplicaOf(t, serviceParentConfig())
			r.applyYAML(shopGateway)
			r.applyYAML(route, c.parent)
			before := r.describe()
			var deletions []object.Change
			var last object.Key
			for i, spec := range c.policies {
				last = r.applyYAML("{kind: TrafficPolicy, metadata: {namespace: shop, name: p%d}, spec: {%s}}", i, spec)[0].Key
				deletions = append(deletions, object.Change{Key: last})
			}
			requireEqual(t, c.rules, strings.Join(r.rulesRepeatingPOST(), " "))
			var status string
			for _, a := range r.statuses[last].Value.(*gatewayv1.PolicyStatus).Ancestors {
				status += fmt.Sprintln(*a.AncestorRef.Kind, a.Conditions[0].Reason, a.Conditions[0].Message)
			}
			if !regexp.MustCompile(c.status).MatchString(status) {
				t.Errorf("want a status that matches %s, got:\n%s", c.status, status)
			}
			r.apply(deletions...)
			requireEqual(t, before, r.describe())
		})
	}
}
