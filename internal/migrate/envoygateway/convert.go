// Package envoygateway converts the objects of Envoy Gateway v1.9 to those of Aether. Each Gateway gets a new one
// beside it, and the result changes nothing that Envoy Gateway serves. The package declares its own types for the
// fields that it knows. docs/reference/envoy-gateway.md lists them.
package envoygateway

import (
	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

const (
	group = "gateway.envoyproxy.io"

	// suffix ends the name of an object that stands beside its original.
	suffix = "-aether"

	kindTCPRoute      object.Kind = "TCPRoute"
	kindTLSRoute      object.Kind = "TLSRoute"
	kindUDPRoute      object.Kind = "UDPRoute"
	kindTrafficPolicy object.Kind = "TrafficPolicy"
)

// converter holds the state of one call to Convert.
type converter struct {
	*migrate.Conversion

	security, traffic, clients, extensions *policies

	proxies, backends, filters map[key.Name]*source

	gateways        []*gateway
	parents         map[object.Key]*parent // The keys are those of the originals.
	services        map[key.Name]*service  // The keys are the names of Backends.
	authPolicies    map[placement]*configv1.AuthPolicy
	trafficPolicies map[placement]*trafficv1.TrafficPolicy
	meshConfigs     map[string]*configv1.MeshConfig
}

// Convert adds the replacements of Envoy Gateway's objects to a conversion.
func Convert(conversion *migrate.Conversion) {
	c := &converter{
		Conversion:      conversion,
		parents:         map[object.Key]*parent{},
		services:        map[key.Name]*service{},
		authPolicies:    map[placement]*configv1.AuthPolicy{},
		trafficPolicies: map[placement]*trafficv1.TrafficPolicy{},
		meshConfigs:     map[string]*configv1.MeshConfig{},
	}
	c.proxies = byName(decodeAll[proxySpec](c, "EnvoyProxy"))
	c.backends = byName(decodeAll[backendSpec](c, "Backend"))
	c.filters = byName(decodeAll[filterSpec](c, "HTTPRouteFilter"))
	c.security = c.attach(decodeAll[securitySpec](c, "SecurityPolicy"))
	c.traffic = c.attach(decodeAll[trafficSpec](c, "BackendTrafficPolicy"))
	c.clients = c.attach(decodeAll[clientSpec](c, "ClientTrafficPolicy"))
	c.extensions = c.attach(decodeAll[extensionSpec](c, "EnvoyExtensionPolicy"))
	for _, s := range c.Subjects("EnvoyPatchPolicy") {
		s.Unsupported("spec.jsonPatches", "Aether does not patch Envoy's configuration; check whether a patch restricts access before you move traffic")
	}

	c.convertGateways()
	for _, g := range c.gateways {
		c.convertClients(g)
		for _, p := range g.parents {
			c.placeParentPolicies(p)
		}
	}
	c.convertRoutes()
	c.convertDetachedPolicies()
	c.reportUnused()
	if len(c.gateways) > 0 {
		c.reportDefaults()
	}
}

func (c *converter) reportUnused() {
	for _, sources := range []map[key.Name]*source{c.proxies, c.backends, c.filters} {
		for _, s := range sources {
			if !s.used {
				s.Differs("", "is not converted, because no converted object uses it; add its Gateways and routes to the input")
			}
		}
	}
}

// reportDefaults names the differences that the result leaves in place.
func (c *converter) reportDefaults() {
	if c.Config.Gateway != (key.Name{}) {
		c.Note(migrate.Warning, "--gateway does not apply to Envoy Gateway, because each of its Gateways gets a new one")
	}
	c.Note(migrate.Warning, "Envoy Gateway's own configuration file is not read, so its extension server and its default EnvoyProxy are unknown")
	c.Note(migrate.Warning, "backends get a client's X-Forwarded-*, Forwarded and X-Real-IP only from trusted proxies, and no x-envoy-* headers")
	c.Note(migrate.Warning, "backends always get X-Forwarded-Host, X-Forwarded-Port, the peer in X-Forwarded-For, and a new X-Request-Id")
	c.Note(migrate.Warning, "Aether retries failed connections, repeats idempotent requests after a lost connection, ejects failing endpoints, and has no default limit of 1,024 requests per backend")
	c.Note(migrate.Warning, "Aether accepts HTTP/1.0, unregistered methods, a final dot in Host, an unknown Upgrade, and Basic or Bearer in lower case; Envoy Gateway rejects them")
	c.Note(migrate.Warning, "a repeated header matches if any of its values does")
	c.Note(migrate.Warning, "the bodies and headers of the proxy's own errors differ, and other spellings of a protected path, such as /Admin or an exact path with a final slash, get 404")
}
