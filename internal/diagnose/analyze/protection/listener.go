package protection

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/route"
)

// listener is a listener of any controller. If its parent is not in the input, it has at most a name.
type listener struct {
	gatewayv1.Listener
	parent, gateway object.Key
	class           string

	// Only the servers of Istio's own Gateways have these fields.
	pods   []Pod
	checks []routeCheck
}

func (l listener) host() string { return string(ptr.Deref(l.Hostname, hostname.Any)) }

// commonHosts returns the hostnames that the listener shares with a route.
func (l listener) commonHosts(hosts []gatewayv1.Hostname) (common []string) {
	if len(hosts) == 0 {
		return []string{l.host()}
	}
	for _, h := range hosts {
		if both, overlaps := hostname.Intersect(string(h), l.host()); overlaps {
			common = append(common, both)
		}
	}
	return common
}

func overlaps(hosts []string, other string) bool {
	return slices.ContainsFunc(hosts, func(h string) bool { return hostname.Covers(h, other) || hostname.Covers(other, h) })
}

func (l listener) mayTerminateTLS() bool {
	return l.Protocol == "" || l.TLS != nil && ptr.Deref(l.TLS.Mode, "") != gatewayv1.TLSModePassthrough
}

// listenersOf returns the listeners of a Gateway or ListenerSet in the input.
func (f *finder) listenersOf(parent object.Key) (list []listener) {
	switch o := f.Objects[parent].(type) {
	case *gatewayv1.Gateway:
		for _, l := range o.Spec.Listeners {
			list = append(list, listener{Listener: l, parent: parent, gateway: parent, class: string(o.Spec.GatewayClassName)})
		}
	case *gatewayv1.ListenerSet:
		k := key.Resolve(o.Namespace, o.Spec.ParentRef.Namespace, o.Spec.ParentRef.Name).Object(object.Gateway)
		gw, _ := f.Objects[k].(*gatewayv1.Gateway)
		class := string(cmp.Or(gw, &gatewayv1.Gateway{}).Spec.GatewayClassName)
		for _, l := range o.Spec.Listeners {
			list = append(list, listener{Listener: gatewayv1.Listener(l), parent: parent, gateway: k, class: class})
		}
	}
	return list
}

// specOf returns the zero value unless the key names a route in the input.
func (f *finder) specOf(k object.Key) route.Spec {
	if kind, is := routing.RouteKinds().Find(k.Kind); is && f.Objects[k] != nil {
		return kind.Spec(f.Objects[k])
	}
	return route.Spec{}
}

// attachments returns the listeners to which a route may attach. The routing graph knows only those of Aether.
func (f *finder) attachments(k object.Key) (list []listener) {
	spec := f.specOf(k)
	for _, ref := range spec.Parents {
		p, supported := route.ParentOf(k.Namespace, &ref)
		parent := p.Object(p.Kind)
		if !supported || p.Kind == object.Service {
			continue
		}
		if f.Objects[parent] == nil {
			list = append(list, listener{Listener: gatewayv1.Listener{Name: ptr.Deref(ref.SectionName, "")}, parent: parent, gateway: parent})
		}
		list = append(list, slice.Where(f.listenersOf(parent), func(l listener) bool {
			named := ptr.Deref(ref.SectionName, l.Name) == l.Name && ptr.Deref(ref.Port, l.Port) == l.Port
			return named && carries(l.Protocol, k.Kind) && f.mayAllow(l, k.Namespace) && len(l.commonHosts(spec.Hostnames)) > 0
		})...)
	}
	return list
}

func isHTTP(kind object.Kind) bool { return kind == object.HTTPRoute || kind == object.GRPCRoute }

func carries(p gatewayv1.ProtocolType, kind object.Kind) bool {
	if p == gatewayv1.HTTPProtocolType || p == gatewayv1.HTTPSProtocolType {
		return isHTTP(kind)
	}
	return string(kind) == string(p)+"Route" || p == gatewayv1.TLSProtocolType && kind == "TCPRoute"
}

func (f *finder) mayAllow(l listener, namespace string) bool {
	allowed := ptr.Deref(ptr.Deref(l.AllowedRoutes, gatewayv1.AllowedRoutes{}).Namespaces, gatewayv1.RouteNamespaces{})
	switch ptr.Deref(allowed.From, gatewayv1.NamespacesFromSame) {
	case gatewayv1.NamespacesFromSame:
		return namespace == l.parent.Namespace
	case gatewayv1.NamespacesFromSelector:
		return f.maySelectNamespace(allowed.Selector, namespace)
	default:
		return true
	}
}

func (f *finder) maySelectNamespace(s *metav1.LabelSelector, name string) bool {
	o := f.Objects[object.Key{Kind: object.Namespace, Name: name}]
	return o == nil || selectorOf(s).Matches(labels.Merge(o.GetLabels(), labels.Set{corev1.LabelMetadataName: name}))
}

// selectorOf takes an absent or malformed selector to select everything.
func selectorOf(s *metav1.LabelSelector) labels.Selector {
	selector, err := metav1.LabelSelectorAsSelector(s)
	if err != nil || s == nil {
		return labels.Everything()
	}
	return selector
}

func (f *finder) originsOf(k object.Key) []foreign.Origin {
	if f.Objects[k] == nil {
		return nil
	}
	return foreign.Origins(f.Objects[k])
}

// predecessors returns the listeners whose checks the requests of a site have passed so far. A converted Gateway names
// its original. Otherwise they are the closest of the route's other listeners, and the site's own.
func (f *finder) predecessors(s site) []listener {
	var named []listener
	for _, origin := range f.originsOf(s.parent) {
		named = append(named, f.listenersOf(origin.Key)...)
	}
	for _, origin := range f.originsOf(s.gateway) {
		named = append(named, f.istioGateways[origin.Key]...)
	}
	named = s.closest(prefer(named, func(l listener) bool { return l.Name == s.Name }))
	others := slice.Where(f.attachments(s.original), func(l listener) bool { return l.gateway != s.gateway && (!f.Served[l.gateway] || l.class == "") })
	if len(named) > 0 {
		if slices.ContainsFunc(others, func(l listener) bool { return l.gateway == named[0].gateway }) {
			return named
		}
		return append(named, s.closest(others)...)
	}
	if len(others) == 0 {
		others = append(f.istioListeners(s.hosts), f.listenersForHosts(s.hosts)...)
	}
	return append(s.closest(others), s.listener)
}

// closest prefers the listeners with the site's hosts, protocol and port. Beside a listener with the same hostname, it
// keeps only the narrower ones whose requests the site receives too.
func (s site) closest(list []listener) []listener {
	list = prefer(list, func(l listener) bool { return overlaps(s.hosts, l.host()) })
	list = prefer(list, func(l listener) bool { return l.Protocol == s.Protocol || l.Protocol == "" })
	list = prefer(list, func(l listener) bool { return l.Port == s.Port || l.Port == 0 })
	return slice.Where(list, func(l listener) bool {
		same := slices.ContainsFunc(list, func(other listener) bool { return other.gateway == l.gateway && other.host() == s.host() })
		return !same || l.host() == s.host() || hostname.Covers(s.host(), l.host()) && !slices.Contains(s.siblings, l.host())
	})
}

// listenersForHosts returns the listeners of other controllers that name one of the hosts exactly. They still identify
// the former place of a route whose parent was replaced.
func (f *finder) listenersForHosts(hosts []string) []listener {
	return slice.Where(f.unserved, func(l listener) bool { return !hostname.IsWildcard(l.host()) && slices.Contains(hosts, l.host()) })
}

// possiblePredecessors returns the listeners of other controllers that would accept the route. It may have come from
// one of them, or be new.
func (f *finder) possiblePredecessors(s site) []listener {
	return s.closest(slice.Where(f.unserved, func(l listener) bool {
		return overlaps(s.hosts, l.host()) && carries(l.Protocol, s.route.Kind) && f.mayAllow(l, s.route.Namespace)
	}))
}
