package envoygateway

import (
	"cmp"
	"math"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/model/slice"
)

const defaultRequestTimeout gatewayv1.Duration = "15s"

type trafficSpec struct {
	attachment `json:",inline"`

	Timeout struct {
		TCP struct {
			ConnectTimeout *metav1.Duration `json:"connectTimeout"`
		} `json:"tcp"`
		HTTP struct {
			RequestTimeout        *gatewayv1.Duration `json:"requestTimeout"`
			StreamIdleTimeout     *gatewayv1.Duration `json:"streamIdleTimeout"`
			ConnectionIdleTimeout *metav1.Duration    `json:"connectionIdleTimeout"`
			MaxConnectionDuration raw                 `json:"maxConnectionDuration" differs:"backend connections have no maximum age"`
			MaxStreamDuration     raw                 `json:"maxStreamDuration" differs:"only the request timeout and the idle timeout end a stream"`
		} `json:"http"`
	} `json:"timeout"`
	Retry            *retry             `json:"retry"`
	Compression      []compressor       `json:"compression"`
	Compressor       []compressor       `json:"compressor"`
	ResponseOverride []responseOverride `json:"responseOverride"`
	RateLimit        rateLimit          `json:"rateLimit"`
	RequestBuffer    struct {
		Limit *resource.Quantity `json:"limit"`
	} `json:"requestBuffer"`
	HTTPUpgrade []struct {
		Type string `json:"type"`
	} `json:"httpUpgrade"`
	LoadBalancer   *loadBalancer            `json:"loadBalancer"`
	CircuitBreaker circuitBreaker           `json:"circuitBreaker"`
	HealthCheck    healthCheck              `json:"healthCheck"`
	ProxyProtocol  *trafficv1.ProxyProtocol `json:"proxyProtocol"`
	TCPKeepalive   *keepalive               `json:"tcpKeepalive"`
	HTTP2          http2Settings            `json:"http2"`

	Connection        raw `json:"connection" ignored:"Aether sizes its own buffers and connection pools"`
	UseClientProtocol raw `json:"useClientProtocol" differs:"the appProtocol of the Service's port selects the protocol"`
	DNS               raw `json:"dns" differs:"names are resolved again when their TTL expires, and IPv4 is preferred"`
	RoutingType       raw `json:"routingType" differs:"Aether always connects to endpoints, not to cluster IPs"`
	Telemetry         raw `json:"telemetry" differs:"a MeshConfig configures telemetry for the Gateway's whole namespace"`
}

type retry struct {
	NumRetries *int64 `json:"numRetries"`
	RetryOn    *struct {
		Triggers []string `json:"triggers"`
		Codes    []int32  `json:"httpStatusCodes"`
	} `json:"retryOn"`
	PerRetry struct {
		Timeout *gatewayv1.Duration `json:"timeout"`
		BackOff struct {
			BaseInterval *gatewayv1.Duration `json:"baseInterval"`
			MaxInterval  raw                 `json:"maxInterval" differs:"the wait does not grow between retries"`
		} `json:"backOff"`
	} `json:"perRetry"`
}

type compressor struct {
	Type             trafficv1.CompressionAlgorithm `json:"type"`
	Gzip             *struct{}                      `json:"gzip"`
	Brotli           *struct{}                      `json:"brotli"`
	Zstd             *struct{}                      `json:"zstd"`
	MinContentLength *resource.Quantity             `json:"minContentLength"`
}

func (c *converter) placeTraffic(e effective, at site) {
	in := specOf[trafficSpec](e)
	for _, g := range at.gateways {
		g.adoptConnections(e, in)
	}
	var out trafficv1.TrafficPolicySpec
	if at.Kind == kindTCPRoute || at.Kind == kindTLSRoute {
		out = e.layer4Traffic(in)
	} else {
		out = c.httpTraffic(e, in, at)
	}
	if equal(out, trafficv1.TrafficPolicySpec{}) {
		return
	}
	shared := placement{e, at.Namespace, at.Kind}
	policy := c.trafficPolicies[shared]
	// The targets of a TrafficPolicy share its circuit breaker, and the Gateways can differ in their idle timeouts.
	if policy == nil || out.CircuitBreaker != nil || !equal(policy.Spec.Timeouts, out.Timeouts) || len(policy.Spec.TargetRefs) == maxTargets {
		policy = &trafficv1.TrafficPolicy{Spec: out}
		e.Add(kindTrafficPolicy, e.nameAt(at), policy)
		c.trafficPolicies[shared] = policy
	}
	policy.Spec.TargetRefs = append(policy.Spec.TargetRefs, at.ref())
}

func (c *converter) httpTraffic(e effective, in trafficSpec, at site) trafficv1.TrafficPolicySpec {
	out := trafficv1.TrafficPolicySpec{
		Timeouts:          &trafficv1.Timeouts{Request: cmp.Or(in.Timeout.HTTP.RequestTimeout, new(defaultRequestTimeout)), Idle: in.Timeout.HTTP.StreamIdleTimeout},
		Compression:       e.compression(in),
		RateLimits:        e.rateLimits(in.RateLimit),
		LoadBalancer:      e.loadBalancer(in.LoadBalancer),
		CircuitBreaker:    e.circuitBreaker(in.CircuitBreaker),
		HealthCheck:       e.healthCheck(in.HealthCheck.Active),
		ErrorPages:        c.errorPages(e, in.ResponseOverride, at),
		MaxRequestBodyKiB: e.kibibytes("spec.requestBuffer.limit", in.RequestBuffer.Limit, bounds{1, math.MaxInt32}),
	}
	if out.Timeouts.Idle == nil && extendsIdleTimeout(in.Timeout.HTTP.RequestTimeout, at.gateways) {
		out.Timeouts.Idle = new(gatewayv1.Duration("1h"))
	}
	if out.MaxRequestBodyKiB != nil {
		out.RequestBuffering = trafficv1.BufferingFull
		e.Differs("spec.requestBuffer.limit", "every larger body gets 413, whereas Envoy Gateway can accept one that exceeds the limit with its last part")
	}
	if in.Retry != nil {
		e.convertRetry(in.Retry, &out)
	}
	if in.ProxyProtocol != nil {
		e.Unsupported("spec.proxyProtocol", "Aether sends the PROXY protocol only to the backends of TCPRoutes and TLSRoutes")
	}
	return out
}

// extendsIdleTimeout reports whether an explicit request timeout makes Envoy Gateway raise the idle timeout to an hour.
func extendsIdleTimeout(request *gatewayv1.Duration, gateways []*gateway) bool {
	d, _ := time.ParseDuration(string(ptr.Deref(request, "")))
	hasOwn := func(g *gateway) bool { return g.parameters.Spec.Clients.StreamIdleTimeoutSeconds != nil }
	return d > 0 && d < time.Hour && !slices.ContainsFunc(gateways, hasOwn)
}

func (s *source) convertRetry(in *retry, out *trafficv1.TrafficPolicySpec) {
	const field = "spec.retry.retryOn"
	out.Retry = &trafficv1.Retry{Attempts: s.count("spec.retry.numRetries", in.NumRetries, bounds{0, 20}), Backoff: in.PerRetry.BackOff.BaseInterval}
	out.Timeouts.BackendRequest = in.PerRetry.Timeout
	if in.RetryOn == nil {
		out.Retry.Codes = []int32{503}
		return
	}
	triggers := in.RetryOn.Triggers
	if len(triggers) == 0 {
		triggers = []string{"retriable-status-codes"}
	}
	for _, trigger := range triggers {
		var codes []int32
		switch trigger {
		case "connect-failure", "refused-stream", "reset-before-request", "reset":
		case "retriable-status-codes":
			codes = in.RetryOn.Codes
		case "retriable-4xx":
			codes = []int32{409}
		case "gateway-error":
			codes = []int32{502, 503, 504}
		case "5xx":
			codes = []int32{500, 501, 502, 503, 504}
			s.Differs(field, "5xx becomes the statuses 500 to 504")
		default:
			s.Differs(field, "the trigger %s is dropped; on a GRPCRoute, retry.codes also stand for gRPC statuses", trigger)
		}
		out.Retry.Codes = slice.AppendNew(out.Retry.Codes, codes...)
		if trigger == "reset" || trigger == "gateway-error" || trigger == "5xx" {
			out.RetryNonIdempotent = new(true)
		}
	}
}

func (s *source) compression(in trafficSpec) *trafficv1.Compression {
	entries, field := in.Compression, "spec.compression"
	if len(in.Compressor) > 0 {
		// In this list, an entry without the member for its type turns the algorithm off.
		entries = slices.DeleteFunc(in.Compressor, func(c compressor) bool { return cmp.Or(c.Gzip, c.Brotli, c.Zstd) == nil })
		field = "spec.compressor"
	}
	if len(entries) == 0 {
		return nil
	}
	s.Differs(field, "Aether has its own list of media types and one minimum size, and uses Zstd only for responses with a Content-Length")
	s.Differs(field, "backends get Accept-Encoding, a strong ETag becomes weak instead of being removed, and the proxy's own responses differ in Vary")
	out := &trafficv1.Compression{MinBytes: new(int32(30))}
	if size := entries[0].MinContentLength; size != nil {
		out.MinBytes = s.count(field, new(size.Value()), bounds{0, math.MaxInt32})
	}
	for _, entry := range entries {
		out.Algorithms = slice.AppendNew(out.Algorithms, entry.Type)
	}
	return out
}
