package route

import (
	"slices"
	"unique"

	"k8s.io/apimachinery/pkg/labels"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy/footprint"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/quota"
	"aether.io/aether/internal/routing/routepolicy"
)

// gatewayParents attaches routes to the listeners of Gateways and ListenerSets.
type gatewayParents struct {
	*Routes
	quota namespaceQuota
}

func newGatewayParents(r *Routes) *gatewayParents {
	return &gatewayParents{Routes: r, quota: newQuota(r.config.SharedMemory, "shared proxy",
		"use fewer hostnames, matches, regular expressions, backends or backend CA certificates, delete unused routes in the namespace, or attach the route to a Gateway with dedicated proxies")}
}

func (p *gatewayParents) bind(c *incremental.Node, from *source, b *binding) bool {
	parent := p.config.Parent(c, b.Parent)
	if !parent.Managed {
		return false
	}
	b.Gateway, b.Scopes = parent.Gateway, parent.Scopes
	id := key.Parent{Kind: object.Gateway} // for all Gateways that use only shared clusters
	if !p.config.Clusters.SharesAll(c, b.Gateway) {
		id.Name = b.Gateway
	}
	p.setRules(c, b, parent, from.compile(c, p, b, id))
	p.attachToListeners(c, parent, from, b)
	p.applyPolicies(c, from, b, parent)
	b.pack()
	return true
}

// setRules adapts compiled rules to the binding's Gateway.
func (p *gatewayParents) setRules(c *incremental.Node, b *binding, parent Parent, compiled rules) {
	compiled.Set = compiled.OnGateway(parent.HTTP, func(k key.Service) bool { return p.config.Clusters.HasEndpoints(c, k) })
	*b.Compiled = compiled
}

// attachToListeners finds the listeners and hosts that serve a binding.
func (p *gatewayParents) attachToListeners(c *incremental.Node, parent Parent, from *source, b *binding) {
	b.Attachment = gateway.Attach(parent.Sections, b.Parent, gateway.Route{Key: from.key, Hostnames: from.spec.Hostnames}, b.Ref,
		func(namespace string) labels.Set { return p.config.Entries.NamespaceLabels(c, namespace) },
		func(port key.Port, host string) string { return p.config.Listener(c, port, host) })
	if !parent.Served {
		b.withdraw()
	}
}

func (p *gatewayParents) resolve(c *incremental.Node, k object.Key, b *binding, ref *gatewayv1.BackendRef, use backend.Use) (key.Service, condition.Problem) {
	service, problem := p.servicePort(c, k, ref, k.Namespace)
	if !problem.IsZero() {
		return service, problem
	}
	if use.Forward && slices.Contains(b.Unverified, use.Rule) {
		service = p.config.Clusters.Unverified(c, service)
	}
	return p.config.Clusters.Select(c, service, b.Gateway, use)
}

func (p *gatewayParents) claim(c *incremental.Node, from *source, compiled route) {
	if p.quota.enabled() {
		p.requestQuota(c, from.key, compiled)
	}
}

func (b *binding) usesSharedProxies() bool {
	return len(b.Hosts) > 0 && slices.ContainsFunc(b.Scopes, scope.Scope.IsSharedPool)
}

// requestQuota requests memory for a route's clusters and for its matches in each virtual host.
func (p *gatewayParents) requestQuota(c *incremental.Node, k object.Key, compiled route) {
	request := quota.Request[quotaItem]{Age: compiled.Created}
	hosts, clusters := map[key.Host]none{}, map[key.Service]none{}
	extras := map[resource.Name]int64{}
	for _, b := range compiled.Parents {
		if !b.usesSharedProxies() {
			continue
		}
		if b.Ingress != nil {
			for _, h := range b.Ingress.TLS {
				request.Own += h.footprint()
			}
		}
		for served := range b.byListener() {
			size := footprint.Host + served.size()
			if b.Layer4 != nil {
				size = b.Layer4.footprint()
			}
			for _, h := range served.Hosts {
				if _, counted := hosts[h]; !counted {
					hosts[h] = none{}
					request.Own += size
				}
			}
			for _, service := range served.Backends {
				clusters[service] = none{}
			}
			for _, r := range served.Resources {
				extras[r.Name] = routepolicy.ResourceFootprint(r)
			}
		}
	}
	if len(hosts) == 0 {
		return
	}
	for _, s := range key.Sorted(clusters, key.Service.Compare) {
		request.Items = append(request.Items, unique.Make(sharedCluster{service: s, size: p.config.Clusters.Footprint(c, s)}))
	}
	for _, n := range key.Sorted(extras, resource.Name.Compare) {
		request.Items = append(request.Items, unique.Make(sharedCluster{extra: n, size: extras[n]}))
	}
	p.quota.tracker.Put(c, k.Namespace, k, request)
}

func (p *gatewayParents) displaced(c *incremental.Node, k object.Key, b *binding) condition.Problem {
	if b.usesSharedProxies() {
		return p.quota.check(c, k)
	}
	return condition.Problem{}
}

func (p *gatewayParents) publish(c *incremental.Node, k object.Key, b *binding) {
	p.register(c, k, b)
	for served := range b.byListener() {
		for _, h := range served.Hosts {
			p.config.Serve(c, h, k, served.Packed, served.Final)
		}
	}
}

// register adds the binding to its listeners and requests its clusters.
func (p *gatewayParents) register(c *incremental.Node, k object.Key, b *binding) {
	if b.Rejected.IsZero() {
		for _, s := range b.Sections {
			p.Attached.Add(c, key.Section{Parent: b.Parent, Section: s})
		}
		for _, s := range b.rules().Referenced {
			p.Uses.Add(c, Use{Gateway: b.Gateway, Service: s})
		}
	}
	for served := range b.byListener() {
		for _, s := range served.Referenced {
			p.Uses.Add(c, Use{Gateway: b.Gateway, Service: s})
		}
		for _, s := range b.Scopes {
			for _, service := range served.Backends {
				p.Backends.Add(c, key.Scoped[key.Service]{Scope: s, Of: service})
			}
			for _, r := range served.Resources {
				p.PolicyResources.Put(c, key.Scoped[resource.Name]{Scope: s, Of: r.Name}, k, r)
			}
		}
	}
}

func (p *gatewayParents) requiredResources(c *incremental.Node, b *binding) []resource.Name {
	var names []resource.Name
	for _, h := range b.Hosts {
		names = append(names, p.config.RouteScope(c, h)...)
	}
	return p.withClusters(c, b, names)
}

// withClusters adds the resources of a binding's clusters to those that hold its routes, if there are any.
func (p *gatewayParents) withClusters(c *incremental.Node, b *binding, names []resource.Name) []resource.Name {
	if len(names) == 0 {
		return nil
	}
	for served := range b.byListener() {
		for _, service := range served.Backends {
			names = append(names, resource.NamesOf(p.config.Clusters.Resources(c, service)...)...)
		}
		names = append(names, resource.NamesOf(served.Resources...)...)
	}
	return names
}

func (p *gatewayParents) missing(c *incremental.Node, k key.Service) backend.Missing {
	return p.config.Clusters.Get(c, k).Missing
}
