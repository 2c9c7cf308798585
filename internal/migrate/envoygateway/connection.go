package envoygateway

import (
	"cmp"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/model/slice"
)

type loadBalancer struct {
	Type           trafficv1.LoadBalancerType `json:"type"`
	ConsistentHash struct {
		Type        string      `json:"type"`
		Header      hashInput   `json:"header"`
		Headers     []hashInput `json:"headers"`
		QueryParams []hashInput `json:"queryParams"`
		Cookie      struct {
			Name       trafficv1.KeyName `json:"name"`
			TTL        *metav1.Duration  `json:"ttl"`
			Attributes raw               `json:"attributes" differs:"the cookie lacks these attributes; sessionCookie of a TrafficPolicy has them"`
		} `json:"cookie"`
		TableSize raw `json:"tableSize" ignored:"Aether sizes the table itself"`
	} `json:"consistentHash"`
}

type hashInput struct {
	Name trafficv1.KeyName `json:"name"`
}

type circuitBreaker struct {
	MaxConnections      *int64 `json:"maxConnections"`
	MaxPendingRequests  *int64 `json:"maxPendingRequests"`
	MaxParallelRequests *int64 `json:"maxParallelRequests"`

	MaxParallelRetries       raw `json:"maxParallelRetries" differs:"Aether has no setting for concurrent retries"`
	MaxRequestsPerConnection raw `json:"maxRequestsPerConnection" differs:"a backend connection carries any number of requests"`
}

type healthCheck struct {
	Active         *activeCheck `json:"active"`
	Passive        raw          `json:"passive" differs:"endpoints are ejected after failed connections and timeouts, with fixed thresholds; 5xx responses do not count"`
	PanicThreshold raw          `json:"panicThreshold" differs:"the threshold is 1% with an active check, and otherwise 50%"`
}

type activeCheck struct {
	Type               string                    `json:"type"`
	Timeout            *metav1.Duration          `json:"timeout"`
	Interval           *metav1.Duration          `json:"interval"`
	UnhealthyThreshold *int64                    `json:"unhealthyThreshold"`
	HealthyThreshold   *int64                    `json:"healthyThreshold"`
	GRPC               trafficv1.GRPCHealthCheck `json:"grpc"`
	HTTP               struct {
		Hostname         *string `json:"hostname"`
		Path             string  `json:"path"`
		Method           raw     `json:"method" differs:"a probe always uses GET"`
		ExpectedStatuses raw     `json:"expectedStatuses" differs:"the statuses that pass are fixed"`
	} `json:"http"`
}

func (s *source) connections(in trafficSpec) configv1.BackendPolicy {
	return configv1.BackendPolicy{
		ConnectTimeoutMilliseconds: s.milliseconds("spec.timeout.tcp.connectTimeout", in.Timeout.TCP.ConnectTimeout, bounds{10, 120000}),
		IdleTimeoutSeconds:         s.seconds("spec.timeout.http.connectionIdleTimeout", in.Timeout.HTTP.ConnectionIdleTimeout, bounds{0, weekSeconds}),
		TCPKeepalive:               s.keepalive(in.TCPKeepalive),
		HTTP2:                      s.windows(in.HTTP2),
	}
}

// gatewayConnections returns the settings of a Gateway's own BackendTrafficPolicy that belong in its parameters.
func gatewayConnections(e effective) *configv1.BackendPolicy {
	out := e.connections(specOf[trafficSpec](e))
	out.ConnectTimeoutMilliseconds = cmp.Or(out.ConnectTimeoutMilliseconds, new(int32(10000)))
	return &out
}

// adoptConnections gives a Gateway the buffer and the upgrades that a policy needs, and reports the settings that
// cannot differ between its routes.
func (g *gateway) adoptConnections(e effective, in trafficSpec) {
	have, want := g.parameters.Spec.Backends, e.connections(in)
	reportShared(e, "spec.timeout.tcp.connectTimeout", have.ConnectTimeoutMilliseconds, want.ConnectTimeoutMilliseconds)
	reportShared(e, "spec.timeout.http.connectionIdleTimeout", have.IdleTimeoutSeconds, want.IdleTimeoutSeconds)
	reportShared(e, "spec.tcpKeepalive", have.TCPKeepalive, want.TCPKeepalive)
	reportShared(e, "spec.http2", have.HTTP2, want.HTTP2)

	if limit := in.RequestBuffer.Limit; limit != nil && limit.Value() > 1024*int64(ptr.Deref(have.RequestBufferKiB, 1024)) {
		have.RequestBufferKiB = e.kibibytes("spec.requestBuffer", limit, bounds{32, 131072})
	}
	clients := g.parameters.Spec.Clients
	for _, upgrade := range in.HTTPUpgrade {
		e.Differs("spec.httpUpgrade", "every route of the Gateway allows these protocols, and WebSocket")
		switch protocol := strings.ToLower(upgrade.Type); protocol {
		case "websocket":
		case "connect", "connect-udp", "h2c":
			e.Unsupported("spec.httpUpgrade", "%s would let clients bypass routes", upgrade.Type)
		default:
			clients.Upgrades = slice.AppendNew(clients.Upgrades, protocol)
		}
	}
}

func reportShared[T any](e effective, field string, have, want *T) {
	if want != nil && !equal(have, want) {
		e.Differs(field, "is dropped, because all routes of a Gateway share this setting; see backends in its GatewayParameters")
	}
}

func (s *source) layer4Traffic(in trafficSpec) trafficv1.TrafficPolicySpec {
	out := trafficv1.TrafficPolicySpec{
		ProxyProtocol:  in.ProxyProtocol,
		LoadBalancer:   s.loadBalancer(in.LoadBalancer),
		CircuitBreaker: s.circuitBreaker(circuitBreaker{MaxConnections: in.CircuitBreaker.MaxConnections}),
	}
	if b := out.LoadBalancer; b != nil && b.Hash != nil && b.Hash.Source != trafficv1.HashClientAddress {
		out.LoadBalancer = nil // A connection has no headers to hash.
	}
	if in.HealthCheck.Active != nil {
		s.Unsupported("spec.healthCheck.active", "the backends of layer 4 routes are not probed; use readiness probes")
	}
	return out
}

func (s *source) loadBalancer(in *loadBalancer) *trafficv1.LoadBalancer {
	const field = "spec.loadBalancer.consistentHash"
	if in == nil {
		return nil
	}
	switch in.Type {
	case trafficv1.LoadBalancerLeastRequest:
		return nil
	case trafficv1.LoadBalancerRoundRobin, trafficv1.LoadBalancerRandom:
		return &trafficv1.LoadBalancer{Type: in.Type}
	case trafficv1.LoadBalancerConsistentHash:
	default:
		s.Unsupported("spec.loadBalancer.type", "Aether has no load balancer %q", in.Type)
		return nil
	}
	var hash trafficv1.HashKey
	switch h := in.ConsistentHash; {
	case h.Type == "SourceIP":
		hash.Source = trafficv1.HashClientAddress
	case h.Type == "Header":
		hash = trafficv1.HashKey{Source: trafficv1.HashHeader, Name: &h.Header.Name}
	case h.Type == "Headers" && len(h.Headers) == 1:
		hash = trafficv1.HashKey{Source: trafficv1.HashHeader, Name: &h.Headers[0].Name}
	case h.Type == "QueryParams" && len(h.QueryParams) == 1:
		hash = trafficv1.HashKey{Source: trafficv1.HashQueryParameter, Name: &h.QueryParams[0].Name}
	case h.Type == "Cookie":
		hash = trafficv1.HashKey{Source: trafficv1.HashCookie, Name: &h.Cookie.Name}
		if h.Cookie.TTL != nil {
			age := s.seconds(field+".cookie.ttl", h.Cookie.TTL, bounds{0, 34560000})
			hash.GenerateCookie = &trafficv1.GeneratedCookie{MaxAgeSeconds: unlessZero(*age)}
		}
	default:
		s.Unsupported(field, "Aether hashes the client's address, or one header, cookie or query parameter")
		return nil
	}
	s.Differs(field, "a client may reach another endpoint than it does through Envoy Gateway")
	return &trafficv1.LoadBalancer{Type: in.Type, Hash: &hash}
}

func (s *source) circuitBreaker(in circuitBreaker) *trafficv1.CircuitBreaker {
	const field = "spec.circuitBreaker"
	limits := bounds{1, 65536}
	out := unlessZero(trafficv1.CircuitBreaker{
		MaxConnections:     s.count(field+".maxConnections", in.MaxConnections, limits),
		MaxPendingRequests: s.count(field+".maxPendingRequests", in.MaxPendingRequests, limits),
		MaxRequests:        s.count(field+".maxParallelRequests", in.MaxParallelRequests, limits),
	})
	if out != nil {
		s.Differs(field, "the limits count per backend instead of per rule")
	}
	return out
}

func (s *source) healthCheck(in *activeCheck) *trafficv1.HealthCheck {
	const field = "spec.healthCheck.active."
	if in == nil {
		return nil
	}
	out := &trafficv1.HealthCheck{
		Host:             in.HTTP.Hostname,
		IntervalSeconds:  s.seconds(field+"interval", in.Interval, bounds{1, 3600}),
		TimeoutSeconds:   s.seconds(field+"timeout", in.Timeout, bounds{1, 5}),
		FailureThreshold: s.count(field+"unhealthyThreshold", in.UnhealthyThreshold, bounds{1, 100}),
		SuccessThreshold: s.count(field+"healthyThreshold", in.HealthyThreshold, bounds{1, 100}),
	}
	switch in.Type {
	case "HTTP":
		out.HTTP = &trafficv1.HTTPHealthCheck{Path: in.HTTP.Path}
		s.Differs(field+"http", "the statuses 200 to 399 pass, and the default Host is the Service's name")
	case "GRPC":
		out.GRPC = &in.GRPC
	default:
		s.Unsupported(field+"type", "Aether probes only with HTTP and gRPC")
		return nil
	}
	return out
}
