package envoygateway

import (
	"cmp"
	"math"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

type clientSpec struct {
	attachment `json:",inline"`

	TCPKeepalive        *keepalive `json:"tcpKeepalive"`
	EnableProxyProtocol bool       `json:"enableProxyProtocol"`
	ProxyProtocol       *struct {
		Optional bool `json:"optional"`
	} `json:"proxyProtocol"`
	ClientIPDetection addressDetection `json:"clientIPDetection"`
	TLS               clientTLS        `json:"tls"`
	Path              struct {
		EscapedSlashesAction string `json:"escapedSlashesAction"`
		DisableMergeSlashes  bool   `json:"disableMergeSlashes"`
	} `json:"path"`
	Headers struct {
		WithUnderscoresAction   string `json:"withUnderscoresAction"`
		EnableEnvoyHeaders      raw    `json:"enableEnvoyHeaders" differs:"Aether sends no x-envoy-* headers"`
		DisableRateLimitHeaders raw    `json:"disableRateLimitHeaders" ignored:"Aether sends no X-RateLimit-* headers"`
		PreserveXRequestID      raw    `json:"preserveXRequestID" differs:"Aether has no setting for X-Request-Id"`
		RequestID               raw    `json:"requestID" differs:"Aether has no setting for X-Request-Id"`
		XForwardedClientCert    raw    `json:"xForwardedClientCert" unsupported:"Aether drops this header; use clients.tls.clientCertificateHeaders"`
		EarlyRequestHeaders     raw    `json:"earlyRequestHeaders" unsupported:"add a RequestHeaderModifier filter to each route"`
		LateResponseHeaders     raw    `json:"lateResponseHeaders" unsupported:"add a ResponseHeaderModifier filter to each route"`
	} `json:"headers"`
	Timeout struct {
		TCP  raw `json:"tcp" differs:"Aether has no settings for the timeouts of TCP connections"`
		HTTP struct {
			IdleTimeout       *metav1.Duration `json:"idleTimeout"`
			StreamIdleTimeout *metav1.Duration `json:"streamIdleTimeout"`
			Request           raw              `json:"requestReceivedTimeout" differs:"headers must arrive within 10 s, and a body has only the idle timeout"`
			RequestHeaders    raw              `json:"requestHeadersReceivedTimeout" differs:"headers must arrive within 10 s"`
		} `json:"http"`
	} `json:"timeout"`
	Connection struct {
		Limit struct {
			Value      *int64 `json:"value"`
			CloseDelay raw    `json:"closeDelay" differs:"excess connections are closed at once"`
		} `json:"connectionLimit"`
		BufferLimit raw `json:"bufferLimit" ignored:"Aether sizes its own buffers"`
		MaxAccept   raw `json:"maxAcceptPerSocketEvent" ignored:"it does not affect requests"`
	} `json:"connection"`
	HTTP1 struct {
		EnableTrailers raw `json:"enableTrailers" ignored:"Aether always forwards trailers"`
		HTTP10         raw `json:"http10" differs:"HTTP/1.0 is always accepted, but has no default host"`
	} `json:"http1"`
	HTTP2 struct {
		http2Settings `json:",inline"`

		OnInvalidMessage *configv1.InvalidMessageAction `json:"onInvalidMessage"`
	} `json:"http2"`
	HTTP3 *struct{} `json:"http3"`
	GRPC  struct {
		EnableWeb *bool `json:"enableWeb"`
	} `json:"grpc"`
	HealthCheck struct {
		Path string `json:"path"`
	} `json:"healthCheck"`
}

type addressDetection struct {
	XForwardedFor struct {
		NumTrustedHops *int32          `json:"numTrustedHops"`
		TrustedCIDRs   []configv1.CIDR `json:"trustedCIDRs"`
	} `json:"xForwardedFor"`
	CustomHeader *struct {
		Name       configv1.ClientHeaderName `json:"name"`
		FailClosed bool                      `json:"failClosed"`
	} `json:"customHeader"`
	DirectSourceIP *struct{} `json:"directSourceIP"`
}

// listenerClients is a listener with the settings that it would have if it were alone.
type listenerClients struct {
	*listener
	policy   effective
	settings *configv1.ClientPolicy
}

// close denies the requests of a listener. A layer 4 listener gets no routes.
func (l *listener) close(e effective, field, reason string) {
	e.Unsupported(field, "%s, so listener %s of %s serves no client", reason, l.Name, l.parent.key)
	if l.isHTTP() && !l.closed {
		deny(e, l.site())
	}
	l.closed = true
}

// convertClients combines the ClientTrafficPolicies of all listeners, because Aether's settings apply to a Gateway.
func (c *converter) convertClients(g *gateway) {
	var all []listenerClients
	for _, l := range g.listeners() {
		e := c.clients.ofListener(l)
		e.share(g.parameters)
		all = append(all, listenerClients{l, e, l.clientSettings(e)})
	}
	type settings = configv1.ClientPolicy
	http, tcp, tls := (*listener).isHTTP, (*listener).isTCP, (*listener).terminatesTLS
	g.parameters.Spec.Clients = &settings{
		ProxyProtocol:            require(all, tcp, "spec.proxyProtocol", func(s *settings) *configv1.ProxyProtocol { return s.ProxyProtocol }),
		TrustedHops:              require(all, http, "spec.clientIPDetection", func(s *settings) *int32 { return s.TrustedHops }),
		TrustedProxies:           require(all, http, "spec.clientIPDetection", func(s *settings) *configv1.TrustedProxies { return s.TrustedProxies }),
		TLS:                      prefer(all, tls, "spec.tls", func(s *settings) *configv1.ClientTLS { return s.TLS }),
		HTTP3:                    prefer(all, tls, "spec.http3", func(s *settings) *configv1.HTTP3 { return s.HTTP3 }),
		TCPKeepalive:             prefer(all, tcp, "spec.tcpKeepalive", func(s *settings) *configv1.TCPKeepalive { return s.TCPKeepalive }),
		ConnectionLimit:          prefer(all, tcp, "spec.connection", func(s *settings) *int32 { return s.ConnectionLimit }),
		MergeSlashes:             prefer(all, http, "spec.path", func(s *settings) *bool { return s.MergeSlashes }),
		HeadersWithUnderscores:   prefer(all, http, "spec.headers", func(s *settings) *configv1.UnderscoreAction { return s.HeadersWithUnderscores }),
		IdleTimeoutSeconds:       prefer(all, http, "spec.timeout", func(s *settings) *int32 { return s.IdleTimeoutSeconds }),
		StreamIdleTimeoutSeconds: prefer(all, http, "spec.timeout", func(s *settings) *int32 { return s.StreamIdleTimeoutSeconds }),
		HTTP2:                    prefer(all, http, "spec.http2", func(s *settings) *configv1.HTTP2Windows { return s.HTTP2 }),
		OnInvalidMessage:         prefer(all, http, "spec.http2", func(s *settings) *configv1.InvalidMessageAction { return s.OnInvalidMessage }),
	}
	for _, l := range all {
		if l.terminatesTLS() && l.settings.TLS != nil && !equal(l.settings.TLS, g.parameters.Spec.Clients.TLS) {
			l.policy.Unsupported("spec.tls", "listener %s loses its versions, ciphers and curves; give it a separate Gateway", l.Name)
		}
	}
	for _, l := range all {
		c.convertClientValidation(l, all)
	}
	g.keepDefaultCurves()
	for _, p := range g.parents {
		c.convertHealthChecks(p)
	}
}

// choose returns the first value that a relevant listener sets, and the listeners that have another. Each of those
// has the policy to report on.
func choose[T any](all []listenerClients, relevant func(*listener) bool, get func(*configv1.ClientPolicy) *T) (value *T, others []listenerClients) {
	first := slices.IndexFunc(all, func(l listenerClients) bool { return relevant(l.listener) && get(l.settings) != nil })
	if first < 0 {
		return nil, nil
	}
	value = get(all[first].settings)
	for _, l := range all {
		if relevant(l.listener) && !equal(get(l.settings), value) {
			l.policy = cmp.Or(l.policy, all[first].policy)
			others = append(others, l)
		}
	}
	return value, others
}

// prefer chooses a setting, and reports the listeners that had another value.
func prefer[T any](all []listenerClients, relevant func(*listener) bool, field string, get func(*configv1.ClientPolicy) *T) *T {
	value, others := choose(all, relevant, get)
	for _, l := range others {
		l.policy.Differs(field, "the listeners of %s have different values, and now all get the first; check the GatewayParameters", l.parent.gateway.Key)
	}
	return value
}

// require is like prefer for a setting that decides the client's address, which clients could forge with another value.
func require[T any](all []listenerClients, relevant func(*listener) bool, field string, get func(*configv1.ClientPolicy) *T) *T {
	value, others := choose(all, relevant, get)
	for _, l := range others {
		l.close(l.policy, field, "listeners with different values need separate Gateways")
	}
	return value
}

func (l *listener) clientSettings(e effective) *configv1.ClientPolicy {
	in, err := parse[clientSpec](e)
	if err != nil {
		l.close(e, "spec", "a field is malformed")
	}
	out := &configv1.ClientPolicy{
		TCPKeepalive:             e.keepalive(in.TCPKeepalive),
		TLS:                      e.tlsSettings(in.TLS),
		MergeSlashes:             unlessZero(!in.Path.DisableMergeSlashes),
		HeadersWithUnderscores:   new(configv1.UnderscoresReject),
		ConnectionLimit:          e.count("spec.connection.connectionLimit.value", in.Connection.Limit.Value, bounds{1, math.MaxInt32}),
		IdleTimeoutSeconds:       e.seconds("spec.timeout.http.idleTimeout", in.Timeout.HTTP.IdleTimeout, bounds{0, weekSeconds}),
		StreamIdleTimeoutSeconds: e.seconds("spec.timeout.http.streamIdleTimeout", in.Timeout.HTTP.StreamIdleTimeout, bounds{0, weekSeconds}),
		HTTP2:                    e.windows(in.HTTP2.http2Settings),
		OnInvalidMessage:         in.HTTP2.OnInvalidMessage,
	}
	switch in.Headers.WithUnderscoresAction {
	case "Allow":
		out.HeadersWithUnderscores = new(configv1.UnderscoresAllow)
	case "DropHeader":
		out.HeadersWithUnderscores = new(configv1.UnderscoresDrop)
	}
	switch {
	case in.ProxyProtocol != nil && in.ProxyProtocol.Optional:
		out.ProxyProtocol = &configv1.ProxyProtocol{Mode: new(configv1.ProxyProtocolAccept)}
	case in.ProxyProtocol != nil, in.EnableProxyProtocol:
		out.ProxyProtocol = &configv1.ProxyProtocol{Mode: new(configv1.ProxyProtocolRequire)}
	}
	if in.HTTP3 != nil {
		out.HTTP3 = &configv1.HTTP3{Enabled: new(true)}
	}
	if !l.isHTTP() {
		return out
	}
	switch in.Path.EscapedSlashesAction {
	case "KeepUnchanged":
	case "", "UnescapeAndRedirect":
		l.parent.gateway.Differs("", "a path with %%2F or %%5C is routed as it is, without a redirect to the decoded path")
	default:
		e.Unsupported("spec.path.escapedSlashesAction", "a path with %%2F or %%5C is routed as it is")
	}
	out.TrustedHops = in.ClientIPDetection.XForwardedFor.NumTrustedHops
	out.TrustedProxies = l.trustedProxies(e, in.ClientIPDetection)
	return out
}

func (l *listener) trustedProxies(e effective, in addressDetection) *configv1.TrustedProxies {
	const field = "spec.clientIPDetection.customHeader"
	if in.CustomHeader == nil {
		return unlessZero(configv1.TrustedProxies{CIDRs: in.XForwardedFor.TrustedCIDRs})
	}
	if in.CustomHeader.FailClosed {
		l.close(e, field+".failClosed", "Aether cannot require the header")
	}
	e.Differs(field, "every peer may still set this header; narrow clients.trustedProxies.cidrs to your proxies")
	return &configv1.TrustedProxies{CIDRs: migrate.AllAddresses(), AddressHeader: in.CustomHeader.Name}
}

// convertHealthChecks adds a public route for the path on which Envoy Gateway answers a load balancer's probes.
func (c *converter) convertHealthChecks(p *parent) {
	routes := map[effective]*gatewayv1.HTTPRoute{}
	for _, l := range p.listeners {
		e := c.clients.ofListener(l)
		path := specOf[clientSpec](e).HealthCheck.Path
		if path == "" || !l.isHTTP() {
			continue
		}
		if routes[e] == nil {
			routes[e] = e.addHealthRoute(key.Name{Namespace: p.key.Namespace, Name: p.key.Name + "-health"}, path)
		}
		routes[e].Spec.ParentRefs = append(routes[e].Spec.ParentRefs, p.ref(gatewayv1.ParentReference{SectionName: &l.Name}))
	}
}

func (s *source) addHealthRoute(name key.Name, path string) *gatewayv1.HTTPRoute {
	s.Differs("spec.healthCheck", "becomes a route, which needs a matching listener hostname, yields to routes with hostnames, and does not fail while a proxy drains; prefer a TCP probe")
	match := gatewayv1.HTTPRouteMatch{Path: &gatewayv1.HTTPPathMatch{Type: new(gatewayv1.PathMatchExact), Value: &path}}
	r := &gatewayv1.HTTPRoute{Spec: gatewayv1.HTTPRouteSpec{Rules: []gatewayv1.HTTPRouteRule{{Matches: []gatewayv1.HTTPRouteMatch{match}}}}}
	refs := addFixedResponse(s.Subject, name, r, 200)
	s.Add(object.AuthPolicy, name, &configv1.AuthPolicy{Spec: configv1.AuthPolicySpec{TargetRefs: refs, Public: true}})
	return r
}
