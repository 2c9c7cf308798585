package gateway

import (
	"encoding/json"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/infra"
)

// Parameters holds GatewayParameters before defaults are applied.
type Parameters struct {
	spec   configv1.GatewayParametersSpec
	drains bool // drainSeconds is set explicitly
	// noExternalNames means that the class sets allowExternalNames to false.
	noExternalNames bool
}

// ReadParameters returns the parameters in o.
func ReadParameters(o *configv1.GatewayParameters) Parameters {
	return Parameters{spec: qualified(o), drains: o.Spec.DrainSeconds != nil}
}

// Or fills unset fields from the class's parameters, then from the defaults.
func (p Parameters) Or(class Parameters) Parameters {
	b := class.spec.Backends
	out := Parameters{
		spec: *configv1.EffectiveGatewayParameters(&class.spec, &p.spec), drains: p.drains || class.drains,
		noExternalNames: b != nil && b.AllowExternalNames != nil && !*b.AllowExternalNames,
	}
	if p.unverifiedTLS() == nil && class.unverifiedTLS() == nil { // for Ingresses, the default differs from false
		out.spec.Backends.AllowUnverifiedTLS = nil
	}
	return out
}

// unverifiedTLS returns backends.allowUnverifiedTLS, or nil if it is unset.
func (p Parameters) unverifiedTLS() *bool {
	if p.spec.Backends == nil {
		return nil
	}
	return p.spec.Backends.AllowUnverifiedTLS
}

// Dedicated reports whether the parameters select dedicated proxies.
func (p Parameters) Dedicated() bool {
	return p.spec.Mode != nil && *p.spec.Mode == configv1.GatewayModeDedicated
}

// encode returns, as JSON, the parameters needed to keep serving a Gateway on its existing
// infrastructure.
func (p Parameters) encode() string {
	text, err := json.Marshal(configv1.GatewayParametersSpec{
		Mode: p.spec.Mode, RouteScopes: p.spec.RouteScopes, Clients: p.spec.Clients, Backends: p.spec.Backends, AccessLogs: p.spec.AccessLogs,
	})
	if err != nil { // not expected: every field can be encoded
		return ""
	}
	return string(text)
}

// lastGood returns the last known good parameters. The Gateway's owner can edit its dedicated Service, so
// the parameters stored there never apply to the shared proxies.
func (s Exposure) lastGood() (p Parameters, known bool) {
	if p, known = decodeParameters(s.Shared); known || s.Shared.Exists {
		return p, known
	}
	if p, known = decodeParameters(s.Dedicated); known {
		p.spec.Mode = new(configv1.GatewayModeDedicated)
	}
	return p, known
}

func decodeParameters(from infra.State) (p Parameters, known bool) {
	if json.Unmarshal([]byte(from.Parameters), &p.spec) != nil {
		return Parameters{}, false
	}
	return p, true
}

// orLastGood replaces unusable parameters. The current class can still forbid external names.
func (p Parameters) orLastGood(s Exposure) (Parameters, bool) {
	stored, known := s.lastGood()
	if p.noExternalNames && stored.spec.Backends != nil {
		stored.spec.Backends.AllowExternalNames = new(false)
	}
	return stored, known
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
	g.Clients.HTTP.Logged = readLogged(e.AccessLogs)
	g.Backends = readBackends(e)
	g.Backends.NoUnverifiedTLS = p.unverifiedTLS() != nil && !*p.unverifiedTLS()
	g.RetryBuffer = uint64(*e.Backends.RetryBufferKiB) << 10
	return *e.Mode == configv1.GatewayModeDedicated
}
