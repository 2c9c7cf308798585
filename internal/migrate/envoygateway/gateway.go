package envoygateway

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

// className is the GatewayClass that Aether's chart creates.
const className = "coxswain"

// gateway is a Gateway of the result. Its subject is the original.
type gateway struct {
	*migrate.Subject
	object     *gatewayv1.Gateway
	parameters *configv1.GatewayParameters
	parents    []*parent // The Gateway comes before its ListenerSets.
	merged     bool      // Some ListenerSets replace other Gateways.

	proxy        effective
	patchedPorts []patchedPort
}

// parent is a Gateway or ListenerSet of the result.
type parent struct {
	key, old, oldGateway object.Key
	gateway              *gateway
	listeners            []*listener
}

type listener struct {
	gatewayv1.Listener
	parent *parent
	closed bool // A check of its clients could not be converted.
}

func (g *gateway) listeners() (out []*listener) {
	for _, p := range g.parents {
		out = append(out, p.listeners...)
	}
	return out
}

func (g *gateway) allowExternalNames() {
	g.parameters.Spec.Backends.AllowExternalNames = new(true)
	g.Differs("", "the result sets backends.allowExternalNames, which lets every route of the Gateway use ExternalName Services")
}

func (p *parent) isGateway() bool { return p.key.Kind == object.Gateway }

func (l *listener) isHTTP() bool {
	return l.Protocol == gatewayv1.HTTPProtocolType || l.Protocol == gatewayv1.HTTPSProtocolType
}

func (l *listener) isTCP() bool { return l.Protocol != gatewayv1.UDPProtocolType }

func (l *listener) terminatesTLS() bool {
	return l.TLS != nil && ptr.Deref(l.TLS.Mode, gatewayv1.TLSModeTerminate) == gatewayv1.TLSModeTerminate
}

func (l *listener) site() site {
	return site{target: target{l.parent.key, string(l.Name)}, gateways: []*gateway{l.parent.gateway}}
}

func keyOf(kind object.Kind, o object.Object) object.Key {
	return object.Key{Kind: kind, Namespace: o.GetNamespace(), Name: o.GetName()}
}

func beside(k object.Key) key.Name { return key.Name{Namespace: k.Namespace, Name: k.Name + suffix} }

func (c *converter) convertGateways() {
	hosts := map[gatewayv1.ObjectName]*gateway{}
	for _, old := range c.servedGateways() {
		class := old.Spec.GatewayClassName
		proxy, _ := c.classProxy(old)
		merges := specOf[proxySpec](effective{source: proxy}).MergeGateways
		switch {
		case !merges:
			c.addGateway(old)
		case old.Spec.TLS != nil:
			g := c.addGateway(old)
			g.Differs("spec.tls", "would apply to all merged Gateways, so this one gets its own proxies and address")
		case hosts[class] == nil:
			hosts[class] = c.addGateway(old)
		default:
			k := keyOf(object.Gateway, old)
			hosts[class].merged = true
			c.addListenerSet(&parent{old: k, oldGateway: k, gateway: hosts[class]}, old.Spec.Listeners)
		}
	}
	for _, old := range migrate.All[*gatewayv1.ListenerSet](c.Conversion) {
		owner := c.parents[key.Resolve(old.Namespace, old.Spec.ParentRef.Namespace, old.Spec.ParentRef.Name).Object(object.Gateway)]
		if owner == nil {
			continue
		}
		k := keyOf(object.ListenerSet, old)
		if owner.gateway.merged && !c.allowsListeners(owner.old, old.Namespace) {
			c.Native(k).Differs("spec.parentRef", "is not converted, because the input does not show that %s allows it", owner.old)
			continue
		}
		var listeners []gatewayv1.Listener
		for _, l := range old.Spec.Listeners {
			listeners = append(listeners, gatewayv1.Listener(l))
		}
		c.addListenerSet(&parent{old: k, oldGateway: owner.old, gateway: owner.gateway}, listeners)
	}
	for _, g := range hosts {
		g.allowMergedListeners()
	}
	for _, g := range c.gateways {
		g.renamePorts()
	}
}

// servedGateways returns the Gateways of Envoy Gateway. Those in the namespace of their class's EnvoyProxy come
// first, so that the platform's Gateway hosts the merged Gateways of its tenants.
func (c *converter) servedGateways() []*gatewayv1.Gateway {
	var platform, others []*gatewayv1.Gateway
	for _, g := range migrate.All[*gatewayv1.Gateway](c.Conversion) {
		proxy, _ := c.classProxy(g)
		switch {
		case !c.serves(g):
		case proxy != nil && proxy.Key.Namespace == g.Namespace:
			platform = append(platform, g)
		default:
			others = append(others, g)
		}
	}
	return append(platform, others...)
}

func (c *converter) class(g *gatewayv1.Gateway) *gatewayv1.GatewayClass {
	class, _ := c.Objects[object.Key{Kind: object.GatewayClass, Name: string(g.Spec.GatewayClassName)}].(*gatewayv1.GatewayClass)
	return class
}

// serves reports whether a Gateway is Envoy Gateway's. Without its class, it relies on references and usual names.
func (c *converter) serves(g *gatewayv1.Gateway) bool {
	name, class := string(g.Spec.GatewayClassName), c.class(g)
	switch {
	case name == className:
		return false
	case ownProxyRef(g) != nil:
		return true
	case class != nil:
		return strings.HasPrefix(string(class.Spec.ControllerName), group+"/") || class.Spec.ParametersRef != nil && class.Spec.ParametersRef.Group == group
	}
	targets := slices.Concat(c.security.targets, c.traffic.targets, c.clients.targets, c.extensions.targets)
	return name == "eg" || strings.Contains(name, "envoy") || slices.ContainsFunc(targets, func(t target) bool { return t.Key == keyOf(object.Gateway, g) })
}

func (c *converter) addGateway(old *gatewayv1.Gateway) *gateway {
	k := keyOf(object.Gateway, old)
	g := &gateway{Subject: c.Native(k), object: &gatewayv1.Gateway{Spec: *old.Spec.DeepCopy()}, parameters: &configv1.GatewayParameters{}}
	g.object.ObjectMeta = parentMetadata(g.Subject, old)
	g.keepDNSTarget(old)
	g.Add(object.GatewayParameters, beside(k), g.parameters)
	g.Add(object.Gateway, beside(k), g.object)

	spec := &g.object.Spec
	spec.GatewayClassName = className
	if len(spec.Addresses) > 0 {
		g.Differs("spec.addresses", "the old Gateway keeps its addresses; after you delete it, Aether can request one as loadBalancerIP, but not as externalIPs")
		spec.Addresses = nil
	}
	spec.Infrastructure = cmp.Or(spec.Infrastructure, &gatewayv1.GatewayInfrastructure{})
	dropAddressClaims(g.Subject, "spec.infrastructure.annotations", spec.Infrastructure.Annotations)
	spec.Infrastructure.ParametersRef = &gatewayv1.LocalParametersReference{
		Group: configv1.GroupName, Kind: gatewayv1.Kind(object.GatewayParameters), Name: g.parameters.Name,
	}
	p := &parent{key: keyOf(object.Gateway, g.object), old: k, oldGateway: k, gateway: g}
	spec.Listeners = c.addParent(p, old.Spec.Listeners)
	c.gateways = append(c.gateways, g)
	c.convertProxy(g, old)
	g.parameters.Spec.Backends = gatewayConnections(c.traffic.ofParent(p))
	return g
}

// addParent registers a parent, and returns the listeners for its object.
func (c *converter) addParent(p *parent, old []gatewayv1.Listener) (out []gatewayv1.Listener) {
	for _, original := range old {
		l := *original.DeepCopy()
		isTCPRoute := func(k gatewayv1.RouteGroupKind) bool { return object.Kind(k.Kind) == kindTCPRoute }
		if l.Protocol == gatewayv1.TLSProtocolType && l.AllowedRoutes != nil && slices.ContainsFunc(l.AllowedRoutes.Kinds, isTCPRoute) {
			l.AllowedRoutes.Kinds = nil // Its TCPRoutes become TLSRoutes.
		}
		p.listeners = append(p.listeners, &listener{Listener: original, parent: p})
		out = append(out, l)
	}
	c.parents[p.old] = p
	p.gateway.parents = append(p.gateway.parents, p)
	return out
}

func (c *converter) addListenerSet(p *parent, old []gatewayv1.Listener) {
	s, host := c.Native(p.old), p.gateway.object
	set := &gatewayv1.ListenerSet{ObjectMeta: parentMetadata(s, c.Objects[p.old])}
	set.Spec.ParentRef = gatewayv1.ParentGatewayReference{Name: gatewayv1.ObjectName(host.Name), Namespace: new(gatewayv1.Namespace(host.Namespace))}
	s.Add(object.ListenerSet, beside(p.old), set)
	p.key = keyOf(object.ListenerSet, set)
	listeners := c.addParent(p, old)
	for _, l := range listeners {
		set.Spec.Listeners = append(set.Spec.Listeners, gatewayv1.ListenerEntry(l))
		for _, ref := range ptr.Deref(l.TLS, gatewayv1.ListenerTLSConfig{}).CertificateRefs {
			secret := key.Resolve(set.Namespace, ref.Namespace, ref.Name).Object(object.Secret)
			if c.granted(p.old, secret) && !c.granted(p.key, secret) {
				s.Grant(object.ListenerSet, set.Namespace, secret)
			}
		}
	}
	if p.old.Kind == object.Gateway {
		s.Differs("", "mergeGateways makes it a ListenerSet of Gateway %s/%s, whose address and infrastructure it shares", host.Namespace, host.Name)
	}
}

func (c *converter) allowsListeners(k object.Key, namespace string) bool {
	g, _ := c.Objects[k].(*gatewayv1.Gateway)
	if g.Spec.AllowedListeners == nil || g.Spec.AllowedListeners.Namespaces == nil {
		return false
	}
	allowed := g.Spec.AllowedListeners.Namespaces
	from := ptr.Deref(allowed.From, gatewayv1.NamespacesFromNone)
	return from == gatewayv1.NamespacesFromAll || from == gatewayv1.NamespacesFromSame && namespace == g.Namespace ||
		from == gatewayv1.NamespacesFromSelector && matches(allowed.Selector, c.namespaceLabels(namespace))
}

func (g *gateway) allowMergedListeners() {
	if !g.merged {
		return
	}
	names := metav1.LabelSelectorRequirement{Key: corev1.LabelMetadataName, Operator: metav1.LabelSelectorOpIn}
	for _, p := range g.parents[1:] {
		names.Values = slice.AppendNew(names.Values, p.key.Namespace)
	}
	g.object.Spec.AllowedListeners = &gatewayv1.AllowedListeners{Namespaces: &gatewayv1.ListenerNamespaces{
		From:     new(gatewayv1.NamespacesFromSelector),
		Selector: &metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{names}},
	}}
}
