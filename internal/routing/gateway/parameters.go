package gateway

import (
	"encoding/json"
	"slices"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/infra"
)

// Parameters holds GatewayParameters before defaults are applied.
type Parameters struct {
	spec   configv1.GatewayParametersSpec
	drains bool // drainSeconds is set explicitly
}

// ReadParameters returns the parameters in o.
func ReadParameters(o *configv1.GatewayParameters) Parameters {
	return Parameters{spec: o.Spec, drains: o.Spec.DrainSeconds != nil}
}

// Or fills unset fields from the class's parameters, then from the defaults.
func (p Parameters) Or(class Parameters) Parameters {
	return Parameters{*configv1.EffectiveGatewayParameters(&class.spec, &p.spec), p.drains || class.drains}
}

// Dedicated reports whether the parameters select dedicated proxies.
func (p Parameters) Dedicated() bool {
	return p.spec.Mode != nil && *p.spec.Mode == configv1.GatewayModeDedicated
}

// encode returns, as JSON, the parameters needed to keep serving a Gateway on its existing
// infrastructure.
func (p Parameters) encode() string {
	text, err := json.Marshal(configv1.GatewayParametersSpec{Mode: p.spec.Mode, RouteScopes: p.spec.RouteScopes, Clients: p.spec.Clients, Backends: p.spec.Backends})
	if err != nil { // not expected: every field can be encoded
		return ""
	}
	return string(text)
}

// lastGood returns the last known good parameters, preferring those on the active Service.
func (s Exposure) lastGood() (p Parameters, known bool) {
	list := []infra.State{s.Shared, s.Dedicated}
	if s.Shared.Superseded {
		slices.Reverse(list)
	}
	for _, state := range list {
		if state.Parameters == "" {
			continue
		}
		if err := json.Unmarshal([]byte(state.Parameters), &p.spec); err == nil {
			return p, true
		}
		p = Parameters{}
	}
	return p, false
}

// HasLastGood reports whether last known good parameters exist, which shows that this controller has served
// the Gateway before.
func (s Exposure) HasLastGood() bool {
	_, known := s.lastGood()
	return known
}

// set applies the parameters to g, and reports whether they select dedicated proxies.
func (p Parameters) set(g *Gateway) (dedicated bool) {
	e := configv1.EffectiveGatewayParameters(nil, &p.spec)
	g.RouteScopes = *e.RouteScopes
	g.Clients = readClients(e.Clients)
	g.Backends = readBackends(e)
	g.RetryBuffer = uint64(*e.Backends.RetryBufferKiB) << 10
	return *e.Mode == configv1.GatewayModeDedicated
}
