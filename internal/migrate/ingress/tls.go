package ingress

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/migrate/httpmatch"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
)

const tlsRouteKind object.Kind = "TLSRoute"

// maxListeners is the number of listeners that a ListenerSet can have.
const maxListeners = 64

// listener takes over the connections of a host from an HTTPS listener.
type listener struct {
	site       *site
	secret     string // empty for passthrough
	name       gatewayv1.SectionName
	set        *gatewayv1.ListenerSet
	namespaces []string // the further namespaces that serve its hosts
}

// planListeners gives each host with a certificate or with passthrough a listener, and each site its parents.
func (m *migration) planListeners() {
	for _, s := range m.sites() {
		if l := m.newListener(s); l != nil {
			m.addListener(l)
		}
	}
	for _, s := range m.sites() {
		m.attach(s)
		m.verifyClients(s)
	}
	for _, in := range m.sources {
		for _, l := range in.listeners {
			m.shareListener(l)
		}
	}
}

// checkListenerSets returns an error for a ListenerSet of an assumed Gateway. Whether that Gateway accepts it decides
// the parent of the routes.
func (m *migration) checkListenerSets() error {
	for _, k := range key.Sorted(m.objects, object.Key.Compare) {
		if set, is := m.objects[k].(*gatewayv1.ListenerSet); is {
			gw := key.Resolve(k.Namespace, set.Spec.ParentRef.Namespace, set.Spec.ParentRef.Name)
			if m.gateways[gw] != nil && m.translation.Stubs[gw.Object(object.Gateway)] {
				return fmt.Errorf("%s belongs to Gateway %s; add that Gateway to the input", k, gw)
			}
		}
	}
	return nil
}

// newListener returns the listener that a site needs, or nil.
func (m *migration) newListener(s *site) *listener {
	at, in := s.VirtualHost, s.ingress
	if !s.Listener.Secure || at.Host == s.Listener.Host || m.listeners[at] != nil {
		return nil
	}
	served, l := m.view.IngressTLS(at.Table, at.Host), &listener{site: s}
	i := slices.IndexFunc(s.TLS.Secrets, func(own expansion.Secret) bool { return slices.Contains(served.Secrets, own.Name.String()) })
	switch {
	case served.Passthrough.Route == in.key():
		if err := m.checkPort(s.TLS.Passthrough); err != nil {
			in.Note(migrate.Error, s.TLS.Passthrough.Field, "%v, so connections are not passed through", err)
			return nil
		}
	case i >= 0 && slices.Contains(served.SNI, at.Host):
		l.secret = s.TLS.Secrets[i].Name.Name
	default:
		return nil
	}
	parent := s.Listener.Parent()
	owner := parent.Object(parent.Kind)
	lost := m.policies[policyTarget{owner, s.Listener.Name}]
	if parent.Kind == object.ListenerSet {
		lost = slices.Concat(lost, m.policies[policyTarget{owner, ""}])
	}
	if len(lost) > 0 {
		in.Note(migrate.Error, "spec.tls", "host %s gets the certificate of listener %s, because a listener of its own would bypass %s; make that policy target the whole Gateway", at.Host, s.Listener.Name, lost[0])
		return nil
	}
	return l
}

// addListener adds a listener to a ListenerSet of its Ingress.
func (m *migration) addListener(l *listener) {
	in, at := l.site.ingress, l.site.VirtualHost
	if len(in.listeners)%maxListeners == 0 {
		gw := at.Table.Gateway
		set := &gatewayv1.ListenerSet{Spec: gatewayv1.ListenerSetSpec{ParentRef: gatewayv1.ParentGatewayReference{Name: gatewayv1.ObjectName(gw.Name), Namespace: in.namespaceOf(gw)}}}
		m.name(in, object.ListenerSet, in.name, set)
		in.sets = append(in.sets, set)
		m.checkAllowedListeners(in, gw, "spec.tls")
	}
	base := strings.Replace(at.Host, "*", "wildcard", 1)
	l.set, l.name = in.sets[len(in.sets)-1], gatewayv1.SectionName(base)
	for n := 2; slices.ContainsFunc(in.listeners, func(o *listener) bool { return o.name == l.name }); n++ {
		l.name = gatewayv1.SectionName(migrate.Numbered(base, n))
	}
	in.listeners, m.listeners[at] = append(in.listeners, l), l
}

func (m *migration) labelsOf(namespace string) labels.Set {
	set := labels.Set{corev1.LabelMetadataName: namespace}
	if o := m.objects[object.Key{Kind: object.Namespace, Name: namespace}]; o != nil {
		return labels.Merge(o.GetLabels(), set)
	}
	return set
}

func (m *migration) checkAllowedListeners(in *source, name key.Name, field string) {
	gw, _ := m.objects[name.Object(object.Gateway)].(*gatewayv1.Gateway)
	allowed := deref(deref(deref(gw).Spec.AllowedListeners).Namespaces)
	selector, err := metav1.LabelSelectorAsSelector(allowed.Selector)
	switch from := deref(allowed.From); {
	case gw == nil, m.translation.Stubs[name.Object(object.Gateway)], from == gatewayv1.NamespacesFromAll:
	case from == gatewayv1.NamespacesFromSame && name.Namespace == in.name.Namespace:
	case from == gatewayv1.NamespacesFromSelector && err == nil && selector.Matches(m.labelsOf(in.name.Namespace)):
	default:
		in.Note(migrate.Error, field, "Gateway %s does not accept the ListenerSet; allow namespace %s in its spec.allowedListeners", name, in.name.Namespace)
	}
}

// listenerFor returns the new listener that takes the connections of a virtual host, or nil.
func (m *migration) listenerFor(at key.Host) *listener {
	for _, pattern := range hostname.Patterns(at.Host) {
		if l := m.listeners[key.Host{Table: at.Table, Host: pattern}]; l != nil {
			return l
		}
	}
	return nil
}

func (in *source) parentRef(kind object.Kind, name key.Name, section gatewayv1.SectionName) gatewayv1.ParentReference {
	ref := gatewayv1.ParentReference{Name: gatewayv1.ObjectName(name.Name), Namespace: in.namespaceOf(name), SectionName: optional(section)}
	if kind != object.Gateway {
		ref.Kind = new(gatewayv1.Kind(kind))
	}
	return ref
}

// parentRef returns the reference to a listener. The hostnames of a route select the listener if they are exact.
func (l *listener) parentRef(from *site) gatewayv1.ParentReference {
	section := l.name
	if !hostname.IsWildcard(from.Name) && !slices.ContainsFunc(l.site.ingress.listeners, func(o *listener) bool {
		return o != l && hostname.Covers(o.site.VirtualHost.Host, from.Name)
	}) {
		section = ""
	}
	return from.ingress.parentRef(object.ListenerSet, key.Name{Namespace: l.set.Namespace, Name: l.set.Name}, section)
}

// attach sets the parent of a site. A site whose connections are passed through has none.
func (m *migration) attach(s *site) {
	in, at := s.ingress, s.VirtualHost
	if l := m.listenerFor(at); l != nil {
		if l.secret != "" {
			s.parents = append(s.parents, l.parentRef(s))
		}
		return
	}
	parent := s.Listener.Parent()
	s.parents = append(s.parents, in.parentRef(parent.Kind, parent.Name, gatewayv1.SectionName(s.Listener.Name)))
	if !s.Listener.Allows(in.name.Namespace, m.labelsOf) {
		in.Note(migrate.Error, s.Field, "listener %s of %s %s does not accept the routes; allow namespace %s in its allowedRoutes", s.Listener.Name, parent.Kind, parent.Name, in.name.Namespace)
	}
	if served := m.view.IngressTLS(at.Table, at.Host); s.Listener.Secure && len(served.Secrets) > 0 && s.TLS.Clients.CA == (key.Name{}) {
		in.Note(migrate.Warning, s.Field, "another Ingress supplies the certificate of host %s; when that one moves, add its ListenerSet to the parentRefs of these routes", at.Host)
	}
}

// shareListener keeps the routes and Ingresses that served the hosts of a new listener on its predecessor.
func (m *migration) shareListener(l *listener) {
	in, at := l.site.ingress, l.site.VirtualHost
	for _, name := range m.hostsWithin(at.Host) {
		if m.listenerFor(key.Host{Table: at.Table, Host: name}) != l || l.secret == "" {
			continue
		}
		final := false // a converted rule takes all requests, whatever the number of labels in their host
		for _, e := range m.view.Lookup(at.Table, name).Entries {
			own, moves := hostname.Covers(at.Host, e.Host.Name), m.selected[e.Origin]
			final = final || own && moves != nil && httpmatch.Expression(e.Path) == httpmatch.AnyPath && slices.Equal(e.Headers, expansion.OneLabel(e.Host.Name))
			switch {
			case e.Origin.Kind == "" || e.Origin.Kind == object.IngressParameters || final && !own:
				continue
			case e.Origin.Kind != object.Ingress:
				in.Note(migrate.Error, "spec.tls", "ListenerSet %s takes the TLS connections of host %s from %s; add it to the parentRefs of that route", l.set.Name, name, e.Origin)
			case own:
			case moves == nil:
				in.Note(migrate.Warning, "spec.tls", "over TLS, the requests for host %s no longer reach the rules of %s for broader hosts; move it at the same time", name, e.Origin)
				continue
			default:
				for _, s := range moves.sites {
					if s.VirtualHost == (key.Host{Table: at.Table, Host: e.Host.Name}) {
						s.parents = slice.AppendNew(s.parents, l.parentRef(s))
					}
				}
			}
			l.namespaces = slice.AppendNew(l.namespaces, e.Origin.Namespace)
		}
	}
}

// hostsWithin returns a host, and the hosts of all routes and Ingresses that it covers.
func (m *migration) hostsWithin(host string) []string {
	list := []string{host}
	if !hostname.IsWildcard(host) {
		return list
	}
	for k, o := range m.objects {
		var names []gatewayv1.Hostname
		switch o := o.(type) {
		case *gatewayv1.HTTPRoute:
			names = o.Spec.Hostnames
		case *gatewayv1.GRPCRoute:
			names = o.Spec.Hostnames
		}
		for _, s := range m.expansions[k].Sites {
			names = append(slices.Clip(names), gatewayv1.Hostname(s.Name))
		}
		for _, name := range names {
			if hostname.Covers(host, string(name)) {
				list = append(list, string(name))
			}
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// listenerObjects returns the ListenerSets and TLSRoutes of an Ingress.
func (m *migration) listenerObjects(in *source) (list []object.Object) {
	for _, set := range in.sets {
		set.Spec.Listeners, list = nil, append(list, set)
	}
	for _, l := range in.listeners {
		at := l.site.VirtualHost
		entry := gatewayv1.ListenerEntry{
			Name: l.name, Hostname: new(gatewayv1.Hostname(at.Host)), Port: gatewayv1.PortNumber(at.Table.Port.Port), Protocol: gatewayv1.HTTPSProtocolType,
			TLS: &gatewayv1.ListenerTLSConfig{CertificateRefs: []gatewayv1.SecretObjectReference{{Name: gatewayv1.ObjectName(l.secret)}}},
		}
		if namespaces := slice.AppendNew(l.namespaces, in.name.Namespace); len(namespaces) > 1 {
			listed := metav1.LabelSelectorRequirement{Key: corev1.LabelMetadataName, Operator: metav1.LabelSelectorOpIn, Values: slices.Sorted(slices.Values(namespaces))}
			entry.AllowedRoutes = &gatewayv1.AllowedRoutes{Namespaces: &gatewayv1.RouteNamespaces{
				From: new(gatewayv1.NamespacesFromSelector), Selector: &metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{listed}},
			}}
		}
		if l.secret == "" {
			entry.Protocol, entry.TLS = gatewayv1.TLSProtocolType, &gatewayv1.ListenerTLSConfig{Mode: new(gatewayv1.TLSModePassthrough)}
			list = append(list, m.tlsRoute(l)...)
		} else {
			m.checkSecret(in, l.secret)
		}
		l.set.Spec.Listeners = append(l.set.Spec.Listeners, entry)
	}
	return list
}

func (m *migration) checkSecret(in *source, name string) {
	s, _ := m.objects[object.Key{Kind: object.Secret, Namespace: in.name.Namespace, Name: name}].(*corev1.Secret)
	if kind := cmp.Or(deref(s).Type, corev1.SecretTypeOpaque); kind != corev1.SecretTypeTLS {
		in.Note(migrate.Error, "spec.tls", "a listener needs a Secret of type %s, but Secret %s has the type %s; create it again", corev1.SecretTypeTLS, name, kind)
	}
	for annotation := range in.object.Annotations {
		if strings.HasPrefix(annotation, "cert-manager.io/") || annotation == "kubernetes.io/tls-acme" {
			in.Note(migrate.Warning, annotations, "cert-manager deletes the Certificates of an Ingress with it; create a Certificate for Secret %s, so that it is renewed", name)
		}
	}
}

// tlsRoute returns the route for a passthrough listener, unless the Ingress must serve nothing.
func (m *migration) tlsRoute(l *listener) []object.Object {
	s := l.site
	if s.ingress.closed {
		return nil
	}
	o := &gatewayv1.TLSRoute{Spec: gatewayv1.TLSRouteSpec{
		CommonRouteSpec: gatewayv1.CommonRouteSpec{ParentRefs: []gatewayv1.ParentReference{l.parentRef(s)}},
		Hostnames:       []gatewayv1.Hostname{gatewayv1.Hostname(s.VirtualHost.Host)},
		Rules:           []gatewayv1.TLSRouteRule{{BackendRefs: []gatewayv1.BackendRef{{BackendObjectReference: s.ingress.serviceRef(tlsRouteKind, s.TLS.Passthrough)}}}},
	}}
	m.name(s.ingress, tlsRouteKind, s.ingress.name, o)
	m.copyMetadata(s.ingress, o)
	return []object.Object{o}
}

// verifyClients records the client certificate settings of a site. Its rules read headers that any client can send
// unless the Gateway has those settings, so they stay closed until the user confirms that it does.
func (m *migration) verifyClients(s *site) {
	c, in := s.TLS.Clients, s.ingress
	if c.CA == (key.Name{}) || !s.Listener.Secure {
		return
	}
	mode := configv1.ClientCertificateRequired
	for _, h := range c.Headers {
		in.needs.headers = slice.AppendNew(in.needs.headers, configv1.ClientCertificateHeader{Name: configv1.ClientHeaderName(h.Name), From: configv1.ClientCertificateDetail(h.Detail)})
		needsCertificate := func(own route.HeaderMatch) bool {
			return own.Name == h.Name && !m.languages.Matches(httpmatch.Values(own), "NONE")
		}
		if h.Detail == "Result" && slices.ContainsFunc(s.Rules, func(r expansion.Rule) bool {
			return len(r.Backends) > 0 && !slices.ContainsFunc(r.Headers, needsCertificate)
		}) {
			mode = configv1.ClientCertificateOptional
		}
	}
	if !slices.ContainsFunc(in.needs.clients, func(o configv1.HostClientCertificates) bool { return o.Hostname == s.Name }) {
		in.needs.clients = append(in.needs.clients, configv1.HostClientCertificates{
			Hostname: s.Name, Mode: &mode, CACertificateRefs: []configv1.CACertificateRef{{Kind: string(object.Secret), Namespace: c.CA.Namespace, Name: c.CA.Name}},
		})
	}
	in.grant(object.Gateway, s.VirtualHost.Table.Gateway.Namespace, c.CA.Object(object.Secret))
	in.Note(migrate.Warning, c.Field, "on host %s, an unacceptable client certificate fails the handshake, and the length of its chain is not limited", s.Name)
	if s.closed = !m.config.ParametersMerged; s.closed {
		in.Note(migrate.Error, c.Field, "only GatewayParameters can ask for client certificates, so host %s answers 503; merge the printed settings, and run the command with --parameters-merged", s.Name)
	}
}
