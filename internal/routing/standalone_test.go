package routing

import (
	"strings"
	"testing"

	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// newStandalone returns a replica in which the shared proxies serve every Gateway.
func newStandalone(t *testing.T) *replica {
	t.Helper()
	config := testConfig()
	config.Standalone = true
	return newConfigured(t, config)
}

func (r *replica) listener() *resource.Resource {
	for n, res := range r.resources[scope.SharedPool()] {
		if n.TypeURL == "type.googleapis.com/envoy.config.listener.v3.Listener" {
			return res
		}
	}
	return nil
}

// wantAccepted checks the Accepted condition of a Gateway.
func (r *replica) wantAccepted(n key.Name, status, reason, message string) {
	r.t.Helper()
	for _, c := range gatewayStatus(r.t, r, n.Object(object.Gateway)).Conditions {
		if c.Type == "Accepted" && (string(c.Status) != status || c.Reason != reason || !strings.Contains(c.Message, message)) {
			r.t.Errorf("Accepted is %+v, want %s %s %q", c, status, reason, message)
		}
	}
}

func TestStandaloneServesDedicatedGatewayOnSharedProxy(t *testing.T) {
	r := newStandalone(t)
	r.apply(classOf("coxswain"), routeTo(web), gatewayOf(web, "coxswain", "p", 1),
		parametersOf("shop", "p", configv1.GatewayParametersSpec{Mode: ptr.To(configv1.GatewayModeDedicated)}))
	if r.listener() == nil || len(r.resources[ownScope(t, web)]) > 0 {
		t.Errorf("the Gateway is not served by the shared proxies only: %v", r.resources)
	}
	r.wantAccepted(web, "True", "Accepted", "mode Dedicated has no effect")
}

func TestStandaloneFallsBackToLastKnownGoodParameters(t *testing.T) {
	strict := configv1.GatewayParametersSpec{Clients: &configv1.ClientPolicy{
		TLS:           &configv1.ClientTLS{MinVersion: ptr.To(configv1.TLS13)},
		ProxyProtocol: &configv1.ProxyProtocol{Mode: ptr.To(configv1.ProxyProtocolRequire)},
	}}
	class, route, p, gw := classOf("coxswain"), routeTo(web), parametersOf("shop", "p", strict), gatewayOf(web, "coxswain", "p", 1)
	r := newStandalone(t)
	f := r.apply(class, route, p, gw).Infrastructure[web]
	before := r.listener()
	if f == nil || f.Keep || before == nil {
		t.Fatalf("wanted %+v, listener %v", f, before)
	}
	kept, err := infra.LastGoodChange(web, "coxswain", f.Parameters)
	if err != nil {
		t.Fatal(err)
	}
	asBefore := func(who string, r *replica) {
		t.Helper()
		if now := r.listener(); now == nil || now.Hash != before.Hash {
			t.Errorf("%s: the listener is %v, want %v", who, now, before)
		}
	}
	if r.apply(kept); len(r.resources) > 1 {
		t.Errorf("the saved parameters created a scope: %v", r.resources)
	}
	asBefore("on record", r)

	gone := object.Change{Key: p.Key}
	if f := r.apply(gone).Infrastructure[web]; f == nil || !f.Keep {
		t.Errorf("the saved parameters would be replaced: %+v", f)
	}
	asBefore("without its parameters", r)
	r.wantAccepted(web, "False", "InvalidParameters", "GatewayParameters shop/p does not exist; the Gateway is still served with its last known good parameters")

	late := newStandalone(t)
	late.apply(kept, class, route, gw)
	asBefore("after a restart", late)

	fresh := newStandalone(t)
	fresh.apply(class, route, gw)
	if fresh.listener() != nil {
		t.Error("a Gateway that was never served is served by defaults")
	}
	fresh.wantAccepted(web, "False", "InvalidParameters", "GatewayParameters shop/p does not exist")

	r.apply(object.Change{Key: class.Key})
	asBefore("without its class", r)
	other := gatewayOf(web, "another", "p", 1)
	if r.apply(other); r.listener() != nil {
		t.Error("the Gateway is still served after switching to a missing class")
	}
	r.apply(gw, class, p)
	asBefore("fixed", r)
	r.wantAccepted(web, "True", "Accepted", "every listener is valid")
}
