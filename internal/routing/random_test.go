package routing

import (
	"fmt"
	"math/rand/v2"
	"slices"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/intstr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	gatewayv1beta1 "sigs.k8s.io/gateway-api/apis/v1beta1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/certs"
)

// generator creates random objects from a small set of names, to produce valid references, dangling
// references and conflicts.
type generator struct {
	*rand.Rand
	generation int64
	services   bool // routes also attach to Services
}

func pick[T any](g *generator, list ...T) T { return list[g.IntN(len(list))] }

func maybe[T any](g *generator, v T) *T {
	if g.IntN(2) == 0 {
		return nil
	}
	return &v
}

func (g *generator) namespace() string { return pick(g, "a", "b", "aether-system") }

func (g *generator) host() gatewayv1.Hostname {
	return gatewayv1.Hostname(pick(g, "x.example.com", "y.example.com", "*.example.com", "*.x.example.com", "Z.Example.com", "example.net", "*.net"))
}

func (g *generator) meta(namespace, name string) metav1.ObjectMeta {
	g.generation++
	return metav1.ObjectMeta{
		Namespace: namespace, Name: name, Generation: g.generation,
		CreationTimestamp: metav1.Unix(1700000000+int64(g.IntN(4)), 0),
	}
}

// change returns a random creation or update, or occasionally a deletion.
func (g *generator) change() object.Change {
	kind := pick(g, append(kindNames(), "GRPCRoute", object.HTTPRoute, object.HTTPRoute, object.HTTPRoute, object.Gateway, object.ListenerSet, object.ListenerSet, object.Service, object.EndpointSlice, object.BackendTLSPolicy)...)
	n := pick(g, "one", "two", "three")
	key := object.Key{Kind: kind, Namespace: g.namespace(), Name: n}
	switch kind {
	case object.GatewayClass:
		key.Namespace, key.Name = "", pick(g, "ours", "theirs", "other-ours")
	case object.IngressClass:
		key.Namespace = ""
	case object.Namespace:
		key.Namespace, key.Name = "", g.namespace()
	case object.MeshConfig:
		key.Name = pick(g, "default", "default", "other")
	default:
	}
	c := object.Change{Key: key}
	if g.IntN(5) > 0 {
		c.Object = g.object(key)
	}
	if g.IntN(6) == 0 {
		c.Rejection = "is odd"
	}
	return c
}

func (g *generator) object(k object.Key) object.Object {
	m := g.meta(k.Namespace, k.Name)
	switch k.Kind {
	case object.GatewayClass:
		o := &gatewayv1.GatewayClass{ObjectMeta: m}
		o.Spec.ControllerName = gatewayv1.GatewayController(pick(g, testConfig().ControllerName, testConfig().ControllerName, "example.com/other"))
		if k.Name == "theirs" {
			o.Spec.ControllerName = "example.com/other"
		}
		if g.IntN(4) == 0 {
			o.Spec.ParametersRef = &gatewayv1.ParametersReference{
				Group: pick[gatewayv1.Group](g, configv1.GroupName, configv1.GroupName, "example.com"), Kind: "GatewayParameters",
				Name: "one", Namespace: maybe(g, gatewayv1.Namespace(g.namespace())),
			}
		}
		return o
	case object.Gateway:
		return g.gateway(m)
	case object.ListenerSet:
		return g.listenerSet(m)
	case object.HTTPRoute:
		return g.route(m)
	case object.Ingress:
		return g.ingress(m)
	case object.IngressClass:
		return classFor(m, g.namespace(), pick(g, "one", "two"))
	case object.IngressParameters:
		return g.ingressParameters(m)
	case "GRPCRoute":
		return g.grpcRoute(m)
	case "TLSRoute", "TCPRoute", "UDPRoute":
		return g.layer4Route(k.Kind, m)
	case object.ReferenceGrant:
		return g.grant(m)
	case object.Namespace:
		m.Labels = map[string]string{"team": pick(g, "red", "blue")}
		if g.services && g.IntN(5) > 0 {
			m.Labels[mesh.ManagedLabel] = "true"
		}
		return &corev1.Namespace{ObjectMeta: m}
	case object.Service:
		return g.service(m)
	case object.EndpointSlice:
		return g.slice(m)
	case object.Secret:
		p := pairs()
		data := map[string][]byte{certs.BundleKey: p[0].cert, corev1.TLSCertKey: pick(g, p[0].cert, p[1].cert), corev1.TLSPrivateKeyKey: pick(g, p[0].key, p[0].key, p[1].key, []byte("garbage"))}
		return &corev1.Secret{ObjectMeta: m, Type: pick(g, corev1.SecretTypeTLS, corev1.SecretTypeTLS, corev1.SecretTypeOpaque), Data: data}
	case object.MeshConfig:
		o := &configv1.MeshConfig{ObjectMeta: m, Spec: &configv1.MeshConfigSpec{Proxy: &configv1.ProxyConfig{
			AccessLogsEnabled: maybe(g, g.IntN(2) == 0), AccessLogSuccessSampleRate: maybe(g, uint32(g.IntN(101))),
		}}}
		if g.IntN(3) == 0 {
			o.UnknownFields = []string{"proxy.new"}
		}
		return o
	case object.GatewayParameters:
		return &configv1.GatewayParameters{ObjectMeta: m, Spec: configv1.GatewayParametersSpec{
			Mode:        maybe(g, pick(g, configv1.GatewayModeShared, configv1.GatewayModeDedicated)),
			RouteScopes: maybe(g, pick(g, configv1.RouteScopesAuto, configv1.RouteScopesSingle, configv1.RouteScopesPerHost)),
			Clients:     maybe(g, g.clients()),
			AccessLogs:  maybe(g, configv1.GatewayAccessLogs{RequestHeaders: []configv1.LoggedHeaderName{"Referer"}}),
			Backends:    maybe(g, configv1.BackendPolicy{AllowExternalNames: maybe(g, g.IntN(4) > 0), AllowUnverifiedTLS: maybe(g, true)}),
		}}
	case object.AuthPolicy:
		return g.authPolicy(m)
	case object.InspectionPolicy:
		return g.inspectionPolicy(m)
	case object.AccessPolicy:
		return &configv1.AccessPolicy{ObjectMeta: m, Spec: configv1.AccessPolicySpec{Allow: []configv1.AccessRule{{
			From: []configv1.AccessSource{{Namespace: pick(g, g.namespace(), "other")}},
		}}}}
	case object.EgressPolicy:
		return &configv1.EgressPolicy{ObjectMeta: m, Spec: configv1.EgressPolicySpec{
			Mode: pick(g, "", configv1.PolicyModeAudit), Allow: []configv1.EgressRule{{CIDRs: []configv1.CIDR{pick[configv1.CIDR](g, "192.0.2.0/24", "not valid")}}},
		}}
	case configv1.KindTrafficPolicy:
		return g.trafficPolicy(m)
	case object.BackendTLSPolicy:
		return g.policy(m)
	case object.ConfigMap:
	}
	p := pairs()
	return &corev1.ConfigMap{ObjectMeta: m, Data: map[string]string{pick(g, certs.BundleKey, certs.BundleKey, "other"): pick(g, string(p[0].cert), string(p[1].cert), "garbage")}}
}

func (g *generator) clients() configv1.ClientPolicy {
	return configv1.ClientPolicy{
		TrustedHops: maybe(g, int32(g.IntN(2))), ConnectionLimit: maybe(g, int32(g.IntN(3))),
		TLS: maybe(g, configv1.ClientTLS{MinVersion: maybe(g, pick(g, configv1.TLS12, configv1.TLS13)), ClientCertificates: g.verifiedHosts()}),
		TrustedProxies: maybe(g, configv1.TrustedProxies{
			CIDRs: pick(g, nil, []configv1.CIDR{"10.1.0.0/16", "::/0"}), AddressHeader: pick[configv1.ClientHeaderName](g, "", "X-Real-IP"),
		}),
		UDPIdleTimeoutSeconds: maybe(g, int32(60)),
		HTTP3:                 maybe(g, configv1.HTTP3{Enabled: maybe(g, true)}),
		ProxyProtocol: maybe(g, configv1.ProxyProtocol{
			Mode:         maybe(g, pick(g, configv1.ProxyProtocolOff, configv1.ProxyProtocolAccept, configv1.ProxyProtocolRequire)),
			TrustedCIDRs: pick(g, nil, []configv1.CIDR{"10.0.0.0/8"}, []configv1.CIDR{"10.0.0.0/8", "fd00::/8"}),
		}),
	}
}

func (g *generator) verifiedHosts() (list []configv1.HostClientCertificates) {
	for _, host := range []string{"x.example.com", "*.example.com", "example.net"} {
		if g.IntN(2) == 0 {
			ca := configv1.CACertificateRef{Kind: pick(g, "ConfigMap", "ConfigMap", "Secret"), Name: pick(g, "one", "two"), Namespace: pick(g, "", g.namespace())}
			list = append(list, configv1.HostClientCertificates{
				Hostname: host, Mode: maybe(g, configv1.ClientCertificateOptional), CACertificateRefs: []configv1.CACertificateRef{ca},
			})
		}
	}
	return list
}

// validation returns random client certificate settings.
func (g *generator) validation() gatewayv1.TLSConfig {
	if g.IntN(3) == 0 {
		return gatewayv1.TLSConfig{}
	}
	v := &gatewayv1.FrontendTLSValidation{Mode: pick(g, gatewayv1.AllowValidOnly, gatewayv1.AllowInsecureFallback, "")}
	for range 1 + g.IntN(2) {
		v.CACertificateRefs = append(v.CACertificateRefs, gatewayv1.ObjectReference{
			Kind: pick[gatewayv1.Kind](g, "ConfigMap", "ConfigMap", "ConfigMap", "Secret"), Name: pick[gatewayv1.ObjectName](g, "one", "two"), Namespace: maybe(g, gatewayv1.Namespace(g.namespace())),
		})
	}
	return gatewayv1.TLSConfig{Validation: v}
}

func (g *generator) policy(m metav1.ObjectMeta) *gatewayv1.BackendTLSPolicy {
	o := &gatewayv1.BackendTLSPolicy{ObjectMeta: m}
	for range 1 + g.IntN(8)/7 {
		o.Spec.TargetRefs = append(o.Spec.TargetRefs, gatewayv1.LocalPolicyTargetReferenceWithSectionName{
			LocalPolicyTargetReference: gatewayv1.LocalPolicyTargetReference{
				Kind: pick[gatewayv1.Kind](g, "Service", "Service", "Service", "Bucket"), Name: pick[gatewayv1.ObjectName](g, "one", "two", "three"),
			},
			SectionName: maybe(g, pick[gatewayv1.SectionName](g, "http", "web", "nowhere")),
		})
	}
	v := &o.Spec.Validation
	v.Hostname = pick[gatewayv1.PreciseHostname](g, "a.example.com", "b.example.com", "10.0.0.1")
	if g.IntN(3) == 0 {
		v.WellKnownCACertificates = maybe(g, pick(g, gatewayv1.WellKnownCACertificatesSystem, "example.com/ours"))
	} else {
		for range 1 + g.IntN(2) {
			v.CACertificateRefs = append(v.CACertificateRefs, gatewayv1.LocalObjectReference{
				Kind: pick[gatewayv1.Kind](g, "ConfigMap", "ConfigMap", "Secret", "Bucket"), Name: pick[gatewayv1.ObjectName](g, "one", "two"),
			})
		}
	}
	for range g.IntN(3) {
		v.SubjectAltNames = append(v.SubjectAltNames, pick(
			g,
			gatewayv1.SubjectAltName{Type: gatewayv1.HostnameSubjectAltNameType, Hostname: "*.example.com"},
			gatewayv1.SubjectAltName{Type: gatewayv1.URISubjectAltNameType, URI: "spiffe://example.com/a"},
			gatewayv1.SubjectAltName{Type: "Address"},
		))
	}
	return o
}

func (g *generator) gateway(m metav1.ObjectMeta) *gatewayv1.Gateway {
	o := &gatewayv1.Gateway{ObjectMeta: m}
	o.Spec.GatewayClassName = pick[gatewayv1.ObjectName](g, "ours", "ours", "ours", "theirs", "other-ours")
	if g.IntN(3) == 0 {
		o.Spec.Infrastructure = &gatewayv1.GatewayInfrastructure{ParametersRef: &gatewayv1.LocalParametersReference{Group: configv1.GroupName, Kind: "GatewayParameters", Name: pick(g, "one", "two")}}
	}
	if g.IntN(8) == 0 {
		o.Spec.Addresses = []gatewayv1.GatewaySpecAddress{{Value: pick(g, "127.0.0.1", "192.0.2.1", "")}}
	}
	if g.IntN(3) == 0 {
		o.Spec.TLS = &gatewayv1.GatewayTLSConfig{Backend: &gatewayv1.GatewayBackendTLS{ClientCertificateRef: &gatewayv1.SecretObjectReference{
			Name: pick[gatewayv1.ObjectName](g, "one", "two"), Namespace: maybe(g, gatewayv1.Namespace(g.namespace())), Kind: maybe(g, pick[gatewayv1.Kind](g, "Secret", "Secret", "Bucket")),
		}}}
	}
	if g.IntN(3) == 0 {
		o.Spec.TLS = &gatewayv1.GatewayTLSConfig{Frontend: &gatewayv1.FrontendTLSConfig{Default: g.validation()}}
		for _, port := range []int32{80, 443} {
			if g.IntN(3) == 0 {
				o.Spec.TLS.Frontend.PerPort = append(o.Spec.TLS.Frontend.PerPort, gatewayv1.TLSPortConfig{Port: port, TLS: g.validation()})
			}
		}
	}
	if g.IntN(2) == 0 {
		o.Spec.AllowedListeners = &gatewayv1.AllowedListeners{Namespaces: maybe(g, gatewayv1.ListenerNamespaces{
			From:     maybe(g, pick(g, gatewayv1.NamespacesFromAll, gatewayv1.NamespacesFromAll, gatewayv1.NamespacesFromSame, gatewayv1.NamespacesFromSelector, gatewayv1.NamespacesFromNone)),
			Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"team": "red"}},
		})}
	}
	o.Spec.Listeners = g.listeners()
	return o
}

func (g *generator) listenerSet(m metav1.ObjectMeta) *gatewayv1.ListenerSet {
	o := &gatewayv1.ListenerSet{ObjectMeta: m}
	o.Spec.ParentRef = gatewayv1.ParentGatewayReference{
		Name: pick[gatewayv1.ObjectName](g, "one", "two", "three"), Namespace: maybe(g, gatewayv1.Namespace(g.namespace())),
		Kind: maybe(g, pick[gatewayv1.Kind](g, "Gateway", "Gateway", "Gateway", "Bucket")),
	}
	for _, l := range g.listeners() {
		o.Spec.Listeners = append(o.Spec.Listeners, gatewayv1.ListenerEntry(l))
	}
	return o
}

func (g *generator) listeners() []gatewayv1.Listener {
	var list []gatewayv1.Listener
	for i := range 1 + g.IntN(4) {
		l := gatewayv1.Listener{
			Name: gatewayv1.SectionName(pick(g, "web", "tls", "80", "extra") + fmt.Sprint(i)), Port: pick[int32](g, 80, 443, 8080),
			Protocol: pick[gatewayv1.ProtocolType](g, "HTTP", "HTTP", "HTTP", "HTTP", "HTTPS", "HTTPS", "TLS", "TLS", "TCP", "UDP", "example.com/sctp"),
		}
		if l.Protocol != gatewayv1.TCPProtocolType && l.Protocol != gatewayv1.UDPProtocolType || g.IntN(8) == 0 {
			l.Hostname = maybe(g, g.host())
		}
		if i == 0 {
			l.Name = "web"
		}
		if l.Protocol == gatewayv1.HTTPSProtocolType || l.Protocol == gatewayv1.TLSProtocolType {
			l.TLS = &gatewayv1.ListenerTLSConfig{}
			if l.Protocol == gatewayv1.TLSProtocolType {
				l.TLS.Mode = maybe(g, gatewayv1.TLSModePassthrough)
			}
			for range 1 + g.IntN(2) {
				l.TLS.CertificateRefs = append(l.TLS.CertificateRefs, gatewayv1.SecretObjectReference{Name: pick[gatewayv1.ObjectName](g, "one", "two"), Namespace: maybe(g, gatewayv1.Namespace(g.namespace()))})
			}
		}
		if g.IntN(2) == 0 {
			l.AllowedRoutes = &gatewayv1.AllowedRoutes{Namespaces: &gatewayv1.RouteNamespaces{
				From:     maybe(g, pick(g, gatewayv1.NamespacesFromAll, gatewayv1.NamespacesFromSame, gatewayv1.NamespacesFromSelector)),
				Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"team": "red"}},
			}}
			if g.IntN(4) == 0 {
				l.AllowedRoutes.Kinds = []gatewayv1.RouteGroupKind{{Kind: pick[gatewayv1.Kind](g, "HTTPRoute", "GRPCRoute", "TCPRoute")}}
			}
		}
		list = append(list, l)
	}
	return list
}

func (g *generator) route(m metav1.ObjectMeta) *gatewayv1.HTTPRoute {
	o := &gatewayv1.HTTPRoute{ObjectMeta: m}
	for range 1 + g.IntN(2) {
		ref := gatewayv1.ParentReference{Name: pick[gatewayv1.ObjectName](g, "one", "two", "three"), Namespace: maybe(g, gatewayv1.Namespace(g.namespace()))}
		if g.IntN(3) == 0 {
			ref.Kind = maybe(g, gatewayv1.Kind("ListenerSet"))
		}
		if g.IntN(4) == 0 {
			ref.SectionName = maybe(g, pick[gatewayv1.SectionName](g, "web", "tls1"))
			ref.Port = maybe(g, pick[int32](g, 80, 443))
		}
		if g.services && g.IntN(3) > 0 {
			ref.Group, ref.Kind = new(pick[gatewayv1.Group](g, "", "core")), new(gatewayv1.Kind("Service"))
			ref.Port = maybe(g, pick[int32](g, 80, 8080))
		}
		o.Spec.ParentRefs = append(o.Spec.ParentRefs, ref)
	}
	for range g.IntN(3) {
		o.Spec.Hostnames = append(o.Spec.Hostnames, g.host())
	}
	for range 1 + g.IntN(3) {
		var rule gatewayv1.HTTPRouteRule
		for range g.IntN(3) {
			rule.Matches = append(rule.Matches, g.match())
		}
		for range g.IntN(3) {
			rule.BackendRefs = append(rule.BackendRefs, gatewayv1.HTTPBackendRef{
				BackendRef: gatewayv1.BackendRef{BackendObjectReference: g.backend(), Weight: maybe(g, int32(g.IntN(3)))},
				Filters:    g.filters(8),
			})
		}
		rule.Filters = g.filters(3)
		rule.Name = maybe(g, pick[gatewayv1.SectionName](g, "first", "second", "1"))
		if g.IntN(4) == 0 {
			rule.Timeouts = &gatewayv1.HTTPRouteTimeouts{Request: maybe(g, pick[gatewayv1.Duration](g, "1s", "0s", "1h30m")), BackendRequest: maybe(g, pick[gatewayv1.Duration](g, "500ms", "0s", "soon"))}
		}
		if g.IntN(4) == 0 {
			rule.Retry = maybe(g, gatewayv1.HTTPRouteRetry{Backoff: maybe(g, pick[gatewayv1.Duration](g, "10ms", "0s"))})
			rule.SessionPersistence = maybe(g, gatewayv1.SessionPersistence{})
		}
		o.Spec.Rules = append(o.Spec.Rules, rule)
	}
	return o
}

func (g *generator) backend() gatewayv1.BackendObjectReference {
	return gatewayv1.BackendObjectReference{
		Name: pick[gatewayv1.ObjectName](g, "one", "two", "three"), Namespace: maybe(g, gatewayv1.Namespace(g.namespace())),
		Port: maybe(g, pick[int32](g, 80, 8080)), Kind: maybe(g, pick[gatewayv1.Kind](g, "Service", "Service", "Bucket")),
	}
}

// filters returns random filters with probability 1/rarity. They may be invalid or incompatible.
func (g *generator) filters(rarity int) (list []gatewayv1.HTTPRouteFilter) {
	if g.IntN(rarity) > 0 {
		return nil
	}
	headers := func() *gatewayv1.HTTPHeaderFilter {
		name := func() gatewayv1.HTTPHeaderName {
			return pick[gatewayv1.HTTPHeaderName](g, "X-One", "x-two", "X-Three", "Host", "Via", "Connection")
		}
		return &gatewayv1.HTTPHeaderFilter{
			Set: []gatewayv1.HTTPHeader{{Name: name(), Value: pick(g, "1", "%", "%REQ(HOST)%")}},
			Add: []gatewayv1.HTTPHeader{{Name: name(), Value: "2"}}, Remove: []string{pick(g, "X-Four", "x-five", "no header")},
		}
	}
	path := func() *gatewayv1.HTTPPathModifier {
		value := pick(g, "/", "", "/xyz", "/xyz/", "nonsense")
		if g.IntN(2) == 0 {
			return &gatewayv1.HTTPPathModifier{Type: gatewayv1.FullPathHTTPPathModifier, ReplaceFullPath: &value}
		}
		return &gatewayv1.HTTPPathModifier{Type: gatewayv1.PrefixMatchHTTPPathModifier, ReplacePrefixMatch: &value}
	}
	host := func() *gatewayv1.PreciseHostname {
		return maybe(g, pick[gatewayv1.PreciseHostname](g, "a.example", "b.example"))
	}
	for range 1 + g.IntN(2) {
		f := gatewayv1.HTTPRouteFilter{Type: pick[gatewayv1.HTTPRouteFilterType](g, "RequestHeaderModifier", "ResponseHeaderModifier", "RequestRedirect", "URLRewrite", "RequestMirror", "RequestMirror", "CORS", "ExtensionRef", "Unheard")}
		if g.IntN(8) == 0 {
			return append(list, f)
		}
		switch f.Type {
		case gatewayv1.HTTPRouteFilterRequestHeaderModifier:
			f.RequestHeaderModifier = headers()
		case gatewayv1.HTTPRouteFilterResponseHeaderModifier:
			f.ResponseHeaderModifier = headers()
		case gatewayv1.HTTPRouteFilterRequestRedirect:
			f.RequestRedirect = &gatewayv1.HTTPRequestRedirectFilter{Scheme: maybe(g, pick(g, "http", "https", "ftp")), Hostname: host(), Path: path(), Port: maybe(g, pick[int32](g, 80, 443, 8080)), StatusCode: maybe(g, pick(g, 301, 308, 999))}
		case gatewayv1.HTTPRouteFilterURLRewrite:
			f.URLRewrite = &gatewayv1.HTTPURLRewriteFilter{Hostname: host(), Path: path()}
		case gatewayv1.HTTPRouteFilterRequestMirror:
			f.RequestMirror = &gatewayv1.HTTPRequestMirrorFilter{BackendRef: g.backend(), Percent: maybe(g, int32(g.IntN(101)))}
		case gatewayv1.HTTPRouteFilterCORS:
			f.CORS = &gatewayv1.HTTPCORSFilter{
				AllowOrigins: []gatewayv1.CORSOrigin{pick[gatewayv1.CORSOrigin](g, "*", "https://a.example", "http://*.example:81", "https://*", "nonsense")},
				AllowMethods: []gatewayv1.HTTPMethodWithWildcard{pick[gatewayv1.HTTPMethodWithWildcard](g, "*", "GET")}, AllowCredentials: maybe(g, true),
			}
		case gatewayv1.HTTPRouteFilterExtensionRef:
			f.ExtensionRef = &gatewayv1.LocalObjectReference{Group: "example.com", Kind: "Auth", Name: "one"}
		default:
		}
		list = append(list, f)
	}
	return list
}

func (g *generator) match() gatewayv1.HTTPRouteMatch {
	m := gatewayv1.HTTPRouteMatch{Method: maybe(g, gatewayv1.HTTPMethodGet)}
	if g.IntN(3) > 0 {
		m.Path = &gatewayv1.HTTPPathMatch{
			Type:  maybe(g, pick(g, gatewayv1.PathMatchExact, gatewayv1.PathMatchPathPrefix, gatewayv1.PathMatchRegularExpression, "Unknown")),
			Value: maybe(g, pick(g, "/", "/foo", "/foo/", "/foo/bar", "/(")),
		}
	}
	for range g.IntN(3) {
		m.Headers = append(m.Headers, gatewayv1.HTTPHeaderMatch{Name: pick[gatewayv1.HTTPHeaderName](g, "Version", "version", "color"), Value: pick(g, "1", "2"), Type: maybe(g, gatewayv1.HeaderMatchRegularExpression)})
	}
	if g.IntN(4) == 0 {
		m.QueryParams = []gatewayv1.HTTPQueryParamMatch{{Name: "q", Value: "1"}}
	}
	return m
}

func (g *generator) grant(m metav1.ObjectMeta) object.Object {
	spec := gatewayv1.ReferenceGrantSpec{
		From: []gatewayv1.ReferenceGrantFrom{{Group: gatewayv1.GroupName, Kind: pick[gatewayv1.Kind](g, "HTTPRoute", "GRPCRoute", "TLSRoute", "TCPRoute", "UDPRoute", "Gateway", "ListenerSet"), Namespace: gatewayv1.Namespace(g.namespace())}},
		To:   []gatewayv1.ReferenceGrantTo{{Kind: pick[gatewayv1.Kind](g, "Service", "Secret", "ConfigMap"), Name: maybe(g, pick[gatewayv1.ObjectName](g, "one", "two"))}},
	}
	if g.IntN(2) == 0 {
		return &gatewayv1beta1.ReferenceGrant{ObjectMeta: m, Spec: spec}
	}
	return &gatewayv1.ReferenceGrant{ObjectMeta: m, Spec: spec}
}

func (g *generator) service(m metav1.ObjectMeta) *corev1.Service {
	o := &corev1.Service{ObjectMeta: m}
	for _, p := range []int32{80, 8080} {
		if g.IntN(4) > 0 {
			o.Spec.Ports = append(o.Spec.Ports, corev1.ServicePort{
				Name: pick(g, "http", "web", ""), Port: p, TargetPort: intstr.FromInt32(p), Protocol: pick(g, "", corev1.ProtocolTCP, corev1.ProtocolTCP, corev1.ProtocolUDP),
				AppProtocol: maybe(g, pick(g, "http", "kubernetes.io/h2c", "kubernetes.io/wss", "HTTPS", "mysql")),
			})
		}
	}
	if g.services { // few addresses, so that Services share some
		o.Spec.ClusterIP, o.Spec.Selector = fmt.Sprintf("10.96.0.%d", g.IntN(8)), map[string]string{"app": m.Name}
	}
	if g.IntN(10) == 0 {
		o.Spec.Type, o.Spec.ExternalName = corev1.ServiceTypeExternalName, pick(g, "a.example", "b.example.", "")
	}
	if g.IntN(5) == 0 {
		o.Spec.ClusterIP = corev1.ClusterIPNone
	}
	return o
}

func (g *generator) slice(m metav1.ObjectMeta) *discoveryv1.EndpointSlice {
	m.Labels = map[string]string{discoveryv1.LabelServiceName: pick(g, "one", "two", "three", "")}
	o := &discoveryv1.EndpointSlice{ObjectMeta: m}
	for _, n := range []string{"http", "web", ""} {
		if g.IntN(2) == 0 {
			o.Ports = append(o.Ports, discoveryv1.EndpointPort{Name: maybe(g, n), Port: maybe(g, int32(9000+g.IntN(2))), Protocol: maybe(g, pick(g, corev1.ProtocolTCP, corev1.ProtocolUDP))})
		}
	}
	for range g.IntN(3) {
		o.Endpoints = append(o.Endpoints, discoveryv1.Endpoint{
			Addresses:  []string{pick(g, "10.0.0.1", "10.0.0.2", "fd00::1", "nonsense")},
			Conditions: discoveryv1.EndpointConditions{Ready: maybe(g, g.IntN(2) == 0), Serving: maybe(g, g.IntN(2) == 0), Terminating: maybe(g, g.IntN(2) == 0)},
		})
	}
	return o
}

// copyOf returns a deep copy.
func copyOf(o object.Object) object.Object {
	var c runtime.Object = o.DeepCopyObject()
	return c.(object.Object)
}

func shuffled[T any](g *generator, list []T) []T {
	list = slices.Clone(list)
	g.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return list
}

func kindNames() []object.Kind {
	var names []object.Kind
	for _, d := range Kinds() {
		names = append(names, d.Kind)
	}
	return names
}

// grpcRoute takes its parents, hostnames and backends from a random HTTPRoute.
func (g *generator) grpcRoute(m metav1.ObjectMeta) *gatewayv1.GRPCRoute {
	spec := g.route(m).Spec
	o := &gatewayv1.GRPCRoute{ObjectMeta: m, Spec: gatewayv1.GRPCRouteSpec{CommonRouteSpec: spec.CommonRouteSpec, Hostnames: spec.Hostnames}}
	for _, in := range spec.Rules {
		rule := gatewayv1.GRPCRouteRule{Matches: []gatewayv1.GRPCRouteMatch{{Method: maybe(g, gatewayv1.GRPCMethodMatch{
			Type: maybe(g, gatewayv1.GRPCMethodMatchRegularExpression), Service: maybe(g, pick(g, "a.B", "(")), Method: maybe(g, "Get"),
		})}}}
		for _, b := range in.BackendRefs {
			rule.BackendRefs = append(rule.BackendRefs, gatewayv1.GRPCBackendRef{BackendRef: b.BackendRef})
		}
		o.Spec.Rules = append(o.Spec.Rules, rule)
	}
	return o
}

// layer4Route takes its parents, hostnames and backends from a random HTTPRoute.
func (g *generator) layer4Route(kind object.Kind, m metav1.ObjectMeta) object.Object {
	spec := g.route(m).Spec
	tls := &gatewayv1.TLSRoute{ObjectMeta: m, Spec: gatewayv1.TLSRouteSpec{CommonRouteSpec: spec.CommonRouteSpec, Hostnames: spec.Hostnames}}
	tcp := &gatewayv1.TCPRoute{ObjectMeta: m, Spec: gatewayv1.TCPRouteSpec{CommonRouteSpec: spec.CommonRouteSpec}}
	udp := &gatewayv1.UDPRoute{ObjectMeta: m, Spec: gatewayv1.UDPRouteSpec{CommonRouteSpec: spec.CommonRouteSpec}}
	for _, rule := range spec.Rules {
		var refs []gatewayv1.BackendRef
		for _, b := range rule.BackendRefs {
			refs = append(refs, b.BackendRef)
		}
		tls.Spec.Rules = append(tls.Spec.Rules, gatewayv1.TLSRouteRule{BackendRefs: refs})
		tcp.Spec.Rules = append(tcp.Spec.Rules, gatewayv1.TCPRouteRule{BackendRefs: refs})
		udp.Spec.Rules = append(udp.Spec.Rules, gatewayv1.UDPRouteRule{BackendRefs: refs})
	}
	return map[object.Kind]object.Object{"TLSRoute": tls, "TCPRoute": tcp, "UDPRoute": udp}[kind]
}
