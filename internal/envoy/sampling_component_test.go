//go:build component

package envoy_test

import (
	"net/http"
	"testing"

	rbacconfigv3 "github.com/envoyproxy/go-control-plane/envoy/config/rbac/v3"
	rbacv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/rbac/v3"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/test/framework/collector"
	"aether.io/aether/test/framework/wait"
)

// Sampling sets traceparent and selects the route again, after Envoy has built the request's filter chain.
func TestSampledRequestPassesThePoliciesOfItsFinalRoute(t *testing.T) {
	denyAll, err := stage.New(stage.Address, &rbacv3.RBAC{Rules: &rbacconfigv3.RBAC{Action: rbacconfigv3.RBAC_ALLOW}})
	if err != nil {
		t.Fatal(err)
	}
	denyAll.Name = "deny"
	r := newRig(t)
	destination, _ := target(collector.Start(t, collector.Config{}))
	port := telemetry(t, r, destination)
	r.serve(t, scopes(telemetryTable, false, []envoy.VirtualHost{{Host: "a.example", Routes: []envoy.Route{
		{
			Name: "shop/traced/0/0", Path: prefix("/b"), Backends: to("shop/cart/80"), Chains: []stage.Chain{denyAll},
			Headers: []envoy.HeaderMatch{{Name: "traceparent", Value: ".+", Regex: true}},
		},
		{Name: "shop/open/0/0", Path: prefix("/b"), Backends: to("shop/cart/80")},
	}}})...)
	status := func(want int) func() bool { return func() bool { return fetch(t, port, 4, "/b")[want] == 4 } }
	routes := func() string { return r.get("/config_dump?resource=dynamic_scoped_route_configs") }
	wait.Until(t, "the open route serves unsampled requests", status(http.StatusOK), wait.Dump(routes))
	r.runtime(t, layer(false, 100, 1))
	wait.Until(t, "the policy denies sampled requests", status(http.StatusForbidden), wait.Dump(routes))
}
