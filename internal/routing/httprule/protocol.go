package httprule

import (
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
)

// Protocol is the application protocol of a route's clients.
type Protocol uint8

// The supported protocols.
const (
	HTTP Protocol = iota
	GRPC
)

// Upstream returns the minimum HTTP version for connections to backends.
func (p Protocol) Upstream() envoy.Protocol {
	if p == GRPC {
		return envoy.HTTP2
	}
	return envoy.HTTP1
}

func (p Protocol) mirrorUse() backend.Use { return backend.Use{Protocol: p.Upstream()} }

func (p Protocol) backendUse(r *Rule, index int) backend.Use {
	return backend.Use{Protocol: p.Upstream(), RouteRetry: hasBackoff(r.Retry), Forward: true, Rule: index, Pause: allowedPause(r.Timeouts)}
}

// InvalidStatus names the status that a client receives from an invalid rule or backend.
func (p Protocol) InvalidStatus() string { return p.choose("500", "UNAVAILABLE") }

// UnavailableStatus names the status that a client receives from a backend without endpoints.
func (p Protocol) UnavailableStatus() string { return p.choose("503", "UNAVAILABLE") }

// NotFoundStatus names the status that a client receives if no rule matches.
func (p Protocol) NotFoundStatus() string { return p.choose("404", "UNIMPLEMENTED") }

// kind returns the kind in the names of the protocol's Envoy routes.
func (p Protocol) kind() object.Kind {
	if p == GRPC {
		return object.GRPCRoute
	}
	return object.HTTPRoute
}

func (p Protocol) choose(http, grpc string) string {
	if p == GRPC {
		return grpc
	}
	return http
}
