package table

import (
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// layout describes how a table is split into route scopes, and which proxies receive it.
type layout struct {
	InUse   bool
	PerHost bool
	Scopes  []scope.Scope

	RetryBuffer uint64
}

func (t *Tables) computeLayout(c *incremental.Node, k key.Table) layout {
	r := t.usage(c, k)
	if !r.InUse {
		return layout{}
	}
	out := layout{InUse: true, Scopes: r.Scopes, RetryBuffer: r.RetryBuffer}
	switch r.RouteScopes {
	case configv1.RouteScopesPerHost:
		out.PerHost = true
	case configv1.RouteScopesSingle:
	case configv1.RouteScopesAuto:
		out.PerHost = t.hosts.Len(c, k) > maxSingleHosts
	}
	return out
}

// computeDefaultScope publishes the default route scope, for hosts without their own. It exists whenever the
// table is in use, so that a listener never waits for it.
func (t *Tables) computeDefaultScope(c *incremental.Node, k key.Table) []resource.Name {
	how := t.layout.Get(c, k)
	if !how.InUse {
		return nil
	}
	in := &t.hosts
	if how.PerHost {
		in = &t.wildcards
	}
	m := envoy.Scope{Table: k.Name, Host: hostname.Any, PerHost: how.PerHost, Origin: []object.Key{k.Gateway.Object(object.Gateway)}}
	own := t.hostSet(c, k, in.All(c, k))
	m.Merged = own.tooManyCopies()
	for _, name := range t.MisdirectedHosts.All(c, k)[struct{}{}] {
		if _, is := own[name]; !is {
			m.MisdirectedHosts = append(m.MisdirectedHosts, name)
		}
	}
	for _, name := range key.Sorted(own, strings.Compare) {
		v := own[name].model(k)
		v.Fallback = own.fallback(name)
		m.VirtualHosts = append(m.VirtualHosts, v)
		m.Origin = append(m.Origin, own[name].Origin...)
	}
	return t.serve(c, how, m)
}

// computeScope returns the route scope of a host, and publishes it if the host has its own.
func (t *Tables) computeScope(c *incremental.Node, k key.Host) []resource.Name {
	how := t.layout.Get(c, k.Table)
	switch {
	case !how.InUse:
		return nil
	case !how.PerHost || hostname.IsWildcard(k.Host):
		return t.defaultScope.Get(c, k.Table)
	}
	h := t.host.Get(c, k)
	if h.Name == "" {
		return nil
	}
	v := h.model(k.Table)
	if !h.Final && t.fallsBack(c, k) {
		v.Fallback = hostname.Any
	}
	return t.serve(c, how, envoy.Scope{
		Table: k.Table.Name, Host: k.Host, PerHost: true, VirtualHosts: []envoy.VirtualHost{v}, Origin: h.Origin,
	})
}

// serve publishes a route scope. Its routes are already validated. If encoding still fails, only this
// scope is omitted, and its requests get 404.
func (t *Tables) serve(c *incremental.Node, how layout, m envoy.Scope) []resource.Name {
	m.RetryBuffer = how.RetryBuffer
	r, err := m.Resource()
	if err != nil {
		return nil
	}
	for _, s := range how.Scopes {
		t.put(c, s, r)
	}
	return []resource.Name{r.Name}
}
