package istio

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/key"
)

var httpProtocols = []string{"HTTP", "HTTP2", "GRPC", "GRPC-WEB"}

type serverSpec struct {
	Name  string    `json:"name"`
	Port  port      `json:"port"`
	Hosts []string  `json:"hosts"`
	TLS   serverTLS `json:"tls"`
}

type serverTLS struct {
	Redirect       bool                   `json:"httpsRedirect"`
	Mode           string                 `json:"mode"`
	CredentialName string                 `json:"credentialName"`
	MinVersion     string                 `json:"minProtocolVersion"`
	MaxVersion     string                 `json:"maxProtocolVersion"`
	CipherSuites   []configv1.CipherSuite `json:"cipherSuites"`
}

// server is one host of a server of Istio's Gateway.
type server struct {
	gateway   key.Name
	host      string
	namespace string // The VirtualServices of this namespace can attach, or all for "*".
}

// listener is a port and a host. It has no servers if their settings are not converted, and then serves nothing.
type listener struct {
	gatewayv1.Listener
	host     string
	servers  []server
	redirect bool
	parent   gatewayv1.ParentReference
}

func (l *listener) isHTTP() bool {
	return l.Protocol == gatewayv1.HTTPProtocolType || l.Protocol == gatewayv1.HTTPSProtocolType
}

// template returns a listener without a host, or false if the server needs a setting that Aether lacks.
func (spec serverSpec) template() (l gatewayv1.Listener, supported bool) {
	l.Port = spec.Port.Number
	protocol := strings.ToUpper(spec.Port.Protocol)
	switch {
	case slices.Contains(httpProtocols, protocol):
		l.Protocol = gatewayv1.HTTPProtocolType
		return l, spec.TLS.Mode == ""
	case protocol != "HTTPS" && protocol != "TLS":
		l.Protocol = gatewayv1.TCPProtocolType
		return l, spec.TLS.Mode == "" && slices.Contains([]string{"TCP", "MONGO", "MYSQL", "REDIS"}, protocol)
	case spec.TLS.CredentialName == "" || !slices.Contains([]string{"SIMPLE", "MUTUAL", "OPTIONAL_MUTUAL"}, spec.TLS.Mode):
		l.Protocol, l.TLS = gatewayv1.TLSProtocolType, &gatewayv1.ListenerTLSConfig{Mode: new(gatewayv1.TLSModePassthrough)}
		return l, cmp.Or(spec.TLS.Mode, "PASSTHROUGH") == "PASSTHROUGH"
	}
	l.Protocol = gatewayv1.ProtocolType(protocol)
	l.TLS = &gatewayv1.ListenerTLSConfig{CertificateRefs: []gatewayv1.SecretObjectReference{{Name: gatewayv1.ObjectName(spec.TLS.CredentialName)}}}
	return l, true
}

func (g *gateway) addServer(s *migrate.Subject, field string, raw json.RawMessage) {
	var spec serverSpec
	valid := s.DecodeAt(field, raw, &spec)
	template, supported := spec.template()
	if !valid || !supported {
		s.Unsupported(field, "the protocol or a TLS setting has no equivalent, so the listener gets no routes")
	}
	switch {
	case g.service == nil || g.targetPort(template.Port) != 0:
	case cmp.Or(g.service.Spec.Type, corev1.ServiceTypeClusterIP) != corev1.ServiceTypeClusterIP:
		valid = false
		s.Unsupported(field+".port", "Service %s does not expose port %d, but the new Gateway would, so the listener gets no routes", g.service.Name, template.Port)
	default:
		s.Differs(field+".port", "Service %s does not expose port %d, but the new Gateway does", g.service.Name, template.Port)
	}
	g.limitTLS(s, field+".tls", spec.TLS)
	for _, text := range spec.Hosts {
		namespace, host := splitHost(text, s.Key.Namespace)
		l := g.listenerFor(template, host)
		if l.Protocol != template.Protocol || !reflect.DeepEqual(l.TLS, template.TLS) {
			s.Unsupported(field, "an earlier server has %s on port %d with other settings, so this one gets no routes", host, l.Port)
			continue
		}
		l.redirect = l.redirect || spec.TLS.Redirect && l.Protocol == gatewayv1.HTTPProtocolType
		if !valid || !supported {
			continue
		}
		l.servers = append(l.servers, server{key.NameOf(s.Key), l.host, namespace})
		if strings.HasSuffix(spec.TLS.Mode, "MUTUAL") {
			g.verifyClients(s, field+".tls", l, spec.TLS)
		}
	}
}

// targetPort returns the port of Istio's pods for a port of the gateway, or 0 if it is unknown.
func (g *gateway) targetPort(port int32) int32 {
	for _, p := range cmp.Or(g.service, &corev1.Service{}).Spec.Ports {
		if targets := targetPorts(&p, []*corev1.Pod{g.pod}); p.Port == port && len(targets) > 0 {
			return targets[0]
		}
	}
	return 0
}

func (g *gateway) listenerFor(template gatewayv1.Listener, host string) *listener {
	if template.Protocol == gatewayv1.TCPProtocolType {
		host = hostname.Any
	}
	if found := slice.Where(g.listeners, func(l *listener) bool { return l.Port == template.Port && l.host == host }); len(found) > 0 {
		return found[0]
	}
	l := &listener{Listener: template, host: host}
	name := fmt.Sprintf("%s-%d", strings.ToLower(string(l.Protocol)), l.Port)
	if host != hostname.Any {
		l.Hostname = new(gatewayv1.Hostname(host))
		name += strings.Replace("."+host, ".*", "-wildcard", 1)
	}
	l.Name = gatewayv1.SectionName(name)
	g.listeners = append(g.listeners, l)
	return l
}

func (g *gateway) clientTLS() *configv1.ClientTLS {
	clients := g.parameters.Spec.Clients
	clients.TLS = cmp.Or(clients.TLS, &configv1.ClientTLS{})
	return clients.TLS
}

// limitTLS keeps the strictest settings of all servers.
func (g *gateway) limitTLS(s *migrate.Subject, field string, t serverTLS) {
	if t.MinVersion+t.MaxVersion == "" && len(t.CipherSuites) == 0 {
		return
	}
	s.Differs(field, "the strictest versions and cipher suites of all servers apply to the whole Gateway, and TLS 1.2 is the minimum")
	out := g.clientTLS()
	if t.MinVersion == "TLSV1_3" {
		out.MinVersion, out.MaxVersion = new(configv1.TLS13), nil
	}
	if t.MaxVersion == "TLSV1_2" && out.MinVersion == nil {
		out.MaxVersion = new(configv1.TLS12)
	}
	shared := slice.Where(t.CipherSuites, func(suite configv1.CipherSuite) bool {
		return slices.Contains(configv1.CipherSuites(), suite) && (out.CipherSuites == nil || slices.Contains(out.CipherSuites, suite))
	})
	if len(shared) > 0 {
		out.CipherSuites = shared
	} else if len(t.CipherSuites) > 0 {
		s.Unsupported(field+".cipherSuites", "has no suite that Aether and the earlier servers support")
	}
}

func (g *gateway) verifyClients(s *migrate.Subject, field string, l *listener, t serverTLS) {
	s.Differs(field, "the CA must be in ca.crt of Secret %s, no revocation list is read, and backends get no X-Forwarded-Client-Cert; see clients.tls.clientCertificateHeaders", t.CredentialName)
	if l.host == hostname.Any || !l.isHTTP() {
		s.Differs(field, "all hosts on port %d require a client certificate", l.Port)
		validation := &gatewayv1.FrontendTLSValidation{CACertificateRefs: []gatewayv1.ObjectReference{{Kind: gatewayv1.Kind(object.Secret), Name: gatewayv1.ObjectName(t.CredentialName)}}}
		g.Spec.TLS = cmp.Or(g.Spec.TLS, &gatewayv1.GatewayTLSConfig{Frontend: &gatewayv1.FrontendTLSConfig{}})
		g.Spec.TLS.Frontend.PerPort = slice.AppendNew(g.Spec.TLS.Frontend.PerPort, gatewayv1.TLSPortConfig{Port: l.Port, TLS: gatewayv1.TLSConfig{Validation: validation}})
		return
	}
	entry := configv1.HostClientCertificates{Hostname: l.host, CACertificateRefs: []configv1.CACertificateRef{{Kind: string(object.Secret), Name: t.CredentialName}}}
	if t.Mode == "OPTIONAL_MUTUAL" {
		entry.Mode = new(configv1.ClientCertificateOptional)
	}
	out := g.clientTLS()
	out.ClientCertificates = slice.AppendNew(out.ClientCertificates, entry)
}

// serversOf returns the servers whose routes a listener serves. Without TLS, Istio merges the servers of a port.
func (g *gateway) serversOf(l *listener) (list []server) {
	if l.Protocol != gatewayv1.HTTPProtocolType || len(l.servers) == 0 {
		return l.servers
	}
	for _, other := range g.listeners {
		if other.Port == l.Port && hostname.Covers(other.host, l.host) && !other.redirect {
			list = append(list, other.servers...)
		}
	}
	return list
}

func (g *gateway) allowedRoutes(l *listener) *gatewayv1.AllowedRoutes {
	namespaces := []string{g.Namespace}
	for _, s := range slice.Where(g.serversOf(l), func(s server) bool { return s.namespace != "~" && !l.redirect }) {
		namespaces = append(namespaces, s.namespace)
	}
	switch {
	case len(distinct(namespaces)) == 1:
		return nil
	case slices.Contains(namespaces, "*"):
		return &gatewayv1.AllowedRoutes{Namespaces: &gatewayv1.RouteNamespaces{From: new(gatewayv1.NamespacesFromAll)}}
	}
	byName := []metav1.LabelSelectorRequirement{{Key: corev1.LabelMetadataName, Operator: metav1.LabelSelectorOpIn, Values: distinct(namespaces)}}
	return &gatewayv1.AllowedRoutes{Namespaces: &gatewayv1.RouteNamespaces{From: new(gatewayv1.NamespacesFromSelector), Selector: &metav1.LabelSelector{MatchExpressions: byName}}}
}

// placeListeners fills the Gateway, and then ListenerSets.
func (g *gateway) placeListeners() {
	const maxListeners = 64
	var set *gatewayv1.ListenerSet
	for i, l := range g.listeners {
		l.AllowedRoutes = g.allowedRoutes(l)
		l.parent = gatewayv1.ParentReference{Namespace: new(gatewayv1.Namespace(g.Namespace)), Name: gatewayv1.ObjectName(g.Name), SectionName: &l.Name}
		if i < maxListeners {
			g.Spec.Listeners = append(g.Spec.Listeners, l.Listener)
			continue
		}
		if i%maxListeners == 0 {
			g.Spec.AllowedListeners = &gatewayv1.AllowedListeners{Namespaces: &gatewayv1.ListenerNamespaces{From: new(gatewayv1.NamespacesFromSame)}}
			set = &gatewayv1.ListenerSet{Spec: gatewayv1.ListenerSetSpec{ParentRef: gatewayv1.ParentGatewayReference{Name: l.parent.Name}}}
			g.subject.Add(object.ListenerSet, nameOf(g), set)
		}
		set.Spec.Listeners = append(set.Spec.Listeners, gatewayv1.ListenerEntry(l.Listener))
		l.parent.Kind, l.parent.Name = new(gatewayv1.Kind(object.ListenerSet)), gatewayv1.ObjectName(set.Name)
	}
}
