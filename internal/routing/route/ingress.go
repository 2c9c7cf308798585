package route

import (
	"slices"

	networkingv1 "k8s.io/api/networking/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy/footprint"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// ingressParents attaches Ingresses to the Gateways of their classes. An Ingress shares its hosts with routes of all
// kinds, and its namespace's quota with them.
type ingressParents struct{ *gatewayParents }

// ingressBinding holds what only the binding of an Ingress has. Its rules are in WithPolicies.
type ingressBinding struct {
	Publishes bool           // the status gets addresses
	Addresses []string       // replace those of the Gateway, unless empty
	Causes    []report.Cause // those that do not depend on other routes or on endpoints
	Fields    []string       // for each of Compiled.Weighted
	Called    []key.Service  // the Service ports that its own policies call
	TLS       []HostTLS
}

// HostTLS is the request of an Ingress for the TLS connections of a host.
type HostTLS struct {
	expansion.TLS
	Host    key.Host
	Created int64       // Unix seconds
	Stream  key.Service // the cluster for Passthrough; zero if that is invalid
}

// footprint estimates the bytes of Envoy memory for the host's own filter chain.
func (h HostTLS) footprint() int64 {
	if len(h.Secrets) == 0 && h.Clients.CA == (key.Name{}) && h.Passthrough == (expansion.Backend{}) {
		return 0
	}
	return footprint.HTTPSChain
}

// attach expands an Ingress, and requests its quota.
func (p ingressParents) attach(c *incremental.Node, k object.Key, o *networkingv1.Ingress) route {
	class := p.config.Ingresses.Class(c, key.NameOf(k))
	if class == nil {
		return route{}
	}
	b := binding{Compiled: &rules{}, Ingress: &ingressBinding{}}
	if class.Invalid != "" {
		b.Ref = parentRef(networkingv1.GroupName, object.Key{Kind: object.IngressClass, Name: class.Name})
		b.Rejected = condition.Problemf(report.ReasonInvalidClass, "%s", class.Invalid)
	} else {
		p.bindIngress(c, o, class, &b)
	}
	out := route{Generation: o.Generation, Created: o.CreationTimestamp.Unix(), Parents: []binding{b}}
	if p.quota.enabled() {
		p.requestQuota(c, k, out)
	}
	return out
}

// attachDefaultBackend serves the default backend of IngressParameters on the listeners without a hostname.
func (p ingressParents) attachDefaultBackend(c *incremental.Node, k object.Key, created int64) route {
	class := p.config.Ingresses.DefaultBackendClass(c, key.NameOf(k))
	if class == nil {
		return route{}
	}
	gw := key.Parent{Kind: object.Gateway, Name: class.Gateway()}
	parent := p.config.Parent(c, gw)
	b := binding{Parent: gw, Gateway: gw.Name, Scopes: parent.Scopes, Compiled: &rules{}, Ingress: &ingressBinding{}}
	x := &ingressCompiler{Routes: p.Routes, node: c, key: k, created: created, gateway: gw.Name, parent: parent, reported: map[report.Cause]bool{}}
	x.expander = nginx.UnknownHosts(class, x.env())
	for _, site := range x.sites(x.expander.Hosts()) {
		if site.Host.Host == hostname.Any {
			b.Hosts = append(b.Hosts, site.Host)
			b.WithPolicies = append(b.WithPolicies, x.compile(site, &b))
		}
	}
	out := route{Created: created, Parents: []binding{b}}
	if p.quota.enabled() {
		p.requestQuota(c, k, out)
	}
	return out
}

func parentRef(group gatewayv1.Group, to object.Key) *gatewayv1.ParentReference {
	ref := &gatewayv1.ParentReference{Group: &group, Kind: new(gatewayv1.Kind(to.Kind)), Name: gatewayv1.ObjectName(to.Name)}
	if to.Namespace != "" {
		ref.Namespace = new(gatewayv1.Namespace(to.Namespace))
	}
	return ref
}

func (p ingressParents) bindIngress(c *incremental.Node, o *networkingv1.Ingress, class *expansion.Class, b *binding) {
	b.Gateway, b.Parent = class.Gateway(), key.Parent{Kind: object.Gateway, Name: class.Gateway()}
	b.Ref = parentRef(gatewayv1.GroupName, b.Gateway.Object(object.Gateway))
	parent := p.config.Parent(c, b.Parent)
	if !parent.Managed {
		b.Rejected = condition.Problemf(report.ReasonInvalidClass, "IngressClass %s: IngressParameters %s: spec.gatewayRef: Gateway %s does not exist, or belongs to another controller",
			class.Name, class.Parameters, b.Gateway)
		return
	}
	b.Rejected = p.config.Ingresses.Rejection(c, key.Name{Namespace: o.Namespace, Name: o.Name})
	if !b.Rejected.IsZero() {
		return
	}
	b.Ingress.Addresses = class.Spec.PublishAddresses
	b.Scopes, b.Ingress.Publishes = parent.Scopes, class.Spec.PublishStatus == nil || *class.Spec.PublishStatus
	x := p.newCompiler(c, o, b.Gateway, parent)
	hosts := x.expander.Hosts()
	for _, site := range x.sites(hosts) {
		if site.Listener.Parent() == b.Parent && !slices.Contains(b.Sections, site.Listener.Name) {
			b.Sections = append(b.Sections, site.Listener.Name)
		}
		b.Hosts, b.WithPolicies = append(b.Hosts, site.Host), append(b.WithPolicies, x.compile(site, b))
	}
	if len(hosts) > 0 && len(b.Hosts) == 0 && parent.Served {
		b.Rejected = condition.Problemf(gatewayv1.RouteReasonNoMatchingListenerHostname, "Gateway %s has no HTTP or HTTPS listener for the hosts of the Ingress", b.Gateway)
	}
	for _, finding := range x.expander.Findings() {
		x.report(finding)
	}
	b.Ingress.Causes, b.Ingress.Called = x.causes, x.called
}

func (p ingressParents) publish(c *incremental.Node, k object.Key, b *binding) {
	p.register(c, k, b)
	for served := range b.byListener() {
		p.config.Serve(c, served.Hosts[0], k, served.Packed, served.Final)
	}
	for _, h := range b.Ingress.TLS {
		if b.served() && h.Host.Host != hostname.Any {
			p.TLS.Put(c, h.Host, k, h)
		}
	}
}
