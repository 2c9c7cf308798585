package mesh_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/mesh"
)

func TestHTTPModeOf(t *testing.T) {
	if got := mesh.HTTPModeOf(managed); got != "" {
		t.Errorf("without the label: got %q, want no mode", got)
	}
	for value, c := range map[string]struct {
		want  mesh.HTTPMode
		valid bool
	}{
		"declared": {mesh.HTTPDeclared, true}, "on-demand": {mesh.HTTPOnDemand, true},
		"": {mesh.HTTPDeclared, false}, "On-Demand": {mesh.HTTPDeclared, false},
	} {
		got, valid := mesh.HTTPModeOf(map[string]string{mesh.HTTPLabel: value}), mesh.HTTPMode(value).IsValid()
		if got != c.want || valid != c.valid {
			t.Errorf("%q: got %q and valid=%t, want %v", value, got, valid, c)
		}
	}
}

func TestCarriage(t *testing.T) {
	for name, c := range map[string]struct {
		use  mesh.PortUse
		want mesh.Carriage
		http bool
	}{
		"an undeclared port is TCP":               {mesh.PortUse{}, mesh.TCPUndeclared, false},
		"telemetry needs a declaration":           {mesh.PortUse{OnDemand: true, Observed: true}, mesh.TCPUndeclared, false},
		"a route needs no declaration":            {mesh.PortUse{Routed: true}, mesh.HTTPForRoute, true},
		"a declaration suffices by default":       {mesh.PortUse{Declared: true, Observed: true}, mesh.HTTPByDeclaration, true},
		"an unused port on demand is TCP":         {mesh.PortUse{Declared: true, OnDemand: true}, mesh.TCPOnDemand, false},
		"telemetry demands HTTP":                  {mesh.PortUse{Declared: true, OnDemand: true, Observed: true}, mesh.HTTPForTelemetry, true},
		"a route takes precedence over telemetry": {mesh.PortUse{Declared: true, OnDemand: true, Observed: true, Routed: true}, mesh.HTTPForRoute, true},
	} {
		if got := c.use.Carriage(); got != c.want || got.IsHTTP() != c.http {
			t.Errorf("%s: got %s and http=%t, want %s and %t", name, got, got.IsHTTP(), c.want, c.http)
		}
	}
}

func TestDeclaresOpaque(t *testing.T) {
	for _, c := range []struct {
		name, appProtocol string
		protocol          corev1.Protocol
		want              bool
	}{
		{name: "tcp", want: true},
		{name: "tcp-db", appProtocol: "", protocol: corev1.ProtocolTCP, want: true},
		{name: "http", appProtocol: "MySQL", want: true},
		{name: ""},
		{name: "redis"},
		{name: "https"},
		{name: "tcp", appProtocol: "http"},
		{name: "tcp", appProtocol: "TLS"},
		{name: "tcp", appProtocol: "kubernetes.io/wss"},
		{name: "tcp", appProtocol: "dns", protocol: corev1.ProtocolUDP},
	} {
		if got := mesh.DeclaresOpaque(&corev1.ServicePort{Name: c.name, AppProtocol: &c.appProtocol, Protocol: c.protocol}); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
