package route

import (
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/labels"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/store"
)

// IngressSite is a virtual host that serves an Ingress.
type IngressSite struct {
	Host     key.Host
	Listener gateway.Section
	// Of holds the Ingress's hosts that the virtual host serves. A listener's hostname can be within several.
	Of []expansion.Host
}

// sites returns the virtual hosts for the hosts of an Ingress, sorted. It reports the hosts that have none.
func (x *ingressCompiler) sites(hosts []expansion.Host) []IngressSite {
	if !x.parent.Served {
		return nil
	}
	found := map[key.Host]IngressSite{}
	for _, h := range hosts {
		served, secure := false, false
		for _, s := range x.listeners(h.Name) {
			name, _ := hostname.Intersect(h.Name, s.Host)
			at := key.Host{Table: s.Table, Host: name}
			found[at], served, secure = IngressSite{at, s, append(found[at].Of, h)}, true, secure || s.Secure
		}
		switch {
		case !served:
			x.report(condition.Problemf(report.ReasonBehaviorDiffers, "host %s is not served, because no HTTP or HTTPS listener of Gateway %s accepts it", h.Name, x.gateway).At("%s", h.Field))
		case !secure && len(h.TLS.Secrets) > 0:
			x.report(condition.Problemf(report.ReasonBehaviorDiffers, "the certificate of host %s is not served, because no HTTPS listener of Gateway %s accepts the host", h.Name, x.gateway).At("%s", h.Field))
		}
	}
	var list []IngressSite
	for _, at := range key.Sorted(found, key.Host.Compare) {
		list = append(list, found[at])
	}
	return list
}

// listeners returns the HTTP and HTTPS listeners that receive requests for a host of an Ingress.
func (x *ingressCompiler) listeners(host string) (list []gateway.Section) {
	if !hostname.Valid(host) {
		return nil
	}
	var ports []key.Port
	for _, s := range x.parent.Sections {
		if s.Layer4() || !s.Accepted() {
			continue
		}
		if !slices.Contains(ports, s.Table.Port) {
			ports = append(ports, s.Table.Port)
			if own, exists := x.section(x.config.Listener(x.node, s.Table.Port, host)); exists {
				list = append(list, own)
			}
		}
		if s.Host != host && (host == hostname.Any || expansion.Covers(host, s.Host)) && !x.excluded(s.Host, host) {
			list = append(list, s)
		}
	}
	return list
}

// excluded reports whether Ingresses for a listener's hostname keep its requests from a broader host.
func (x *ingressCompiler) excluded(listener, broader string) bool {
	_, domain, _ := strings.Cut(listener, ".")
	return x.config.Ingresses.Excludes(x.node, x.gateway, listener) || broader == hostname.Any && x.config.Ingresses.Excludes(x.node, x.gateway, "*."+domain)
}

// section returns the listener with an ID, if it can serve the Ingress. The class cannot override the allowedRoutes
// of a ListenerSet, which may have another owner.
func (x *ingressCompiler) section(id string) (gateway.Section, bool) {
	sections := x.parent.Sections
	if part := strings.Split(id, "/"); len(part) == 3 {
		sections = x.config.Parent(x.node, key.Parent{Kind: object.ListenerSet, Name: key.Name{Namespace: part[0], Name: part[1]}}).Sections
	}
	i := slices.IndexFunc(sections, func(s gateway.Section) bool { return s.ID() == id })
	if i < 0 || sections[i].Layer4() {
		return gateway.Section{}, false
	}
	labelsOf := func(namespace string) labels.Set { return x.config.Entries.NamespaceLabels(x.node, namespace) }
	return sections[i], sections[i].Set == key.Name{} || sections[i].Allows(x.key.Namespace, labelsOf)
}

// rules expands the hosts of a site.
func (x *ingressCompiler) rules(site IngressSite, h expansion.Host, portable bool) []expansion.Rule {
	const httpsPort = 443
	forwarded := x.parent.HTTP.Distrust() == "" || x.parent.HTTP.DestinationPort && !site.Listener.Secure
	return x.expander.Rules(expansion.Site{
		Host: h.Name, Secure: site.Listener.Secure, Forwarded: forwarded, ReplaceHost: x.parent.HTTP.Proxies.ReplaceHost && !portable, Portable: portable,
		Offloaded: !site.Listener.Secure && site.Host.Table.Port.Port == httpsPort && x.parent.ProxyProtocol,
	})
}

// Expansion is an Ingress as rules that the Gateway API can express where possible. See [expansion.Site].
type Expansion struct {
	Class *expansion.Class
	Sites []ExpandedSite
}

// ExpandedSite holds the rules of one host of an Ingress on one listener. Their backends have port numbers, unless
// the Service lacks the port.
type ExpandedSite struct {
	expansion.Host
	VirtualHost key.Host
	Listener    gateway.Section
	Rules       []expansion.Rule
}

// Expand returns the expansion of an Ingress, or false if it belongs to another controller.
func (r *Routes) Expand(c *incremental.Node, n key.Name) (Expansion, bool) {
	o, _, exists := store.Lookup[*networkingv1.Ingress](r.config.Entries, c, n.Object(object.Ingress))
	out := Expansion{Class: r.config.Ingresses.Class(c, n)}
	if !exists || out.Class == nil || out.Class.Invalid != "" || !r.config.Ingresses.Rejection(c, n).IsZero() {
		return out, out.Class != nil
	}
	gw := out.Class.Gateway()
	x := r.ingresses.newCompiler(c, o, gw, r.config.Parent(c, key.Parent{Kind: object.Gateway, Name: gw}))
	for _, site := range x.sites(x.expander.Hosts()) {
		for _, h := range site.Of {
			list := x.rules(site, h, true)
			for i := range list {
				list[i].Upstream = x.effectiveUpstream(&list[i])
				list[i].Backends = slices.Clone(list[i].Backends)
				for j := range list[i].Backends {
					list[i].Backends[j].Port, _ = x.port(list[i].Backends[j])
				}
			}
			if h.TLS.Passthrough != (expansion.Backend{}) {
				h.TLS.Passthrough.Port, _ = x.port(h.TLS.Passthrough)
			}
			out.Sites = append(out.Sites, ExpandedSite{h, site.Host, site.Listener, list})
		}
	}
	return out, true
}
