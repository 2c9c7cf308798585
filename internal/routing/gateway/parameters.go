package gateway

import (
	"encoding/json"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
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

// encode returns, as JSON, the parameters needed to keep serving a Gateway on its existing
// infrastructure.
func (p Parameters) encode() string {
	text, err := json.Marshal(configv1.GatewayParametersSpec{Mode: p.spec.Mode, RouteScopes: p.spec.RouteScopes, Clients: p.spec.Clients})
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

// Clients holds a Gateway's settings for downstream connections.
type Clients struct {
	TrustedHops   uint32
	ProxyProtocol envoy.ProxyProtocol
	Connections   uint32 // maximum concurrent connections per listener; zero means no limit
	MinTLS13      bool
}

func (p Parameters) set(g *Gateway) (dedicated bool) {
	e := configv1.EffectiveGatewayParameters(nil, &p.spec)
	g.RouteScopes = *e.RouteScopes
	g.Clients = Clients{
		TrustedHops: uint32(max(*e.Clients.TrustedHops, 0)),
		Connections: uint32(max(*e.Clients.ConnectionLimit, 0)),
		MinTLS13:    *e.Clients.TLS.MinVersion == configv1.TLS13,
	}
	switch *e.Clients.ProxyProtocol.Mode {
	case configv1.ProxyProtocolAccept:
		g.Clients.ProxyProtocol.Mode = envoy.ProxyAccept
	case configv1.ProxyProtocolRequire:
		g.Clients.ProxyProtocol.Mode = envoy.ProxyRequire
	case configv1.ProxyProtocolOff:
		return *e.Mode == configv1.GatewayModeDedicated
	}
	for _, cidr := range e.Clients.ProxyProtocol.TrustedCIDRs {
		g.Clients.ProxyProtocol.Trusted = append(g.Clients.ProxyProtocol.Trusted, string(cidr))
	}
	return *e.Mode == configv1.GatewayModeDedicated
}

// infrastructure returns the desired infrastructure of a Gateway.
func (p Parameters) infrastructure(gw *gatewayv1.Gateway, g Gateway) infra.Spec {
	e := configv1.EffectiveGatewayParameters(nil, &p.spec)
	out := infra.Spec{
		Gateway: key.Name{Namespace: gw.Namespace, Name: gw.Name}, Class: string(gw.Spec.GatewayClassName), UID: gw.UID,
		Dedicated: *e.Mode == configv1.GatewayModeDedicated, Parameters: p.encode(),
		Type: corev1.ServiceType(*e.Service.Type), ExternalTrafficPolicy: corev1.ServiceExternalTrafficPolicy(*e.Service.ExternalTrafficPolicy),
		LoadBalancerClass: *e.Service.LoadBalancerClass, Labels: map[string]string{}, Annotations: map[string]string{},
		ServiceAnnotations: maps.Clone(e.Service.Annotations),
	}
	if in := gw.Spec.Infrastructure; in != nil {
		for k, v := range in.Labels {
			out.Labels[string(k)] = string(v)
		}
		for k, v := range in.Annotations {
			out.Annotations[string(k)] = string(v)
		}
	}
	for _, a := range gw.Spec.Addresses {
		if a.Value != "" && out.Address == "" {
			out.Address = a.Value
		}
	}
	for _, s := range g.Sections {
		if s.Accepted() {
			out.Ports = append(out.Ports, s.Table.Port.Port)
		}
	}
	slices.Sort(out.Ports)
	out.Ports = slices.Compact(out.Ports)
	if out.Dedicated {
		out.Proxies = proxies(e)
	}
	return out
}

// proxies returns the workload settings for dedicated proxies.
func proxies(e *configv1.GatewayParametersSpec) infra.Proxies {
	pod, dropped := infra.FilterPodTemplate(*e.Dedicated.PodTemplate)
	return infra.Proxies{
		Replicas: e.Dedicated.Replicas, Autoscaling: e.Dedicated.Autoscaling, Pod: pod,
		DrainSeconds: max(*e.DrainSeconds, 0), Dropped: dropped,
	}
}
