package route

import (
	"cmp"
	"math"
	"unique"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy/footprint"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/meshroute"
	"aether.io/aether/internal/routing/quota"
)

// Estimated memory in a node's Envoy, in bytes.
const (
	callerMatchSize = 500    // the condition on the caller's namespace, per match of a consumer route
	meshClusterSize = 62_000 // a cluster with mutual TLS, excluding endpoints
)

// serviceParents attaches routes to the ports of Services, for the mesh.
type serviceParents struct {
	*Routes
	mesh  *Mesh
	quota namespaceQuota // separate from that of Gateways, because other proxies hold the routes
	joint namespaceQuota // also counts the namespace's Services, which come first
	// claims holds the routes of each port and group of callers. Only one kind can serve them.
	claims incremental.Group[callerPort, object.Key, none]
	// winner shields the routes of a port from changes to the others, until the winning kind changes.
	winner *incremental.Collection[callerPort, object.Kind]
}

// callerPort is a Service port as the callers in one namespace see it, or as all others do.
type callerPort struct {
	port    key.Service
	callers string
}

func newServiceParents(s *incremental.Graph, r *Routes) *serviceParents {
	const proxy, fix = "node's mesh proxy", "use fewer matches, regular expressions, backends or Service ports, or delete unused routes in the namespace"
	p := &serviceParents{
		Routes: r, mesh: r.config.Mesh, quota: newQuota(r.config.SharedMemory, proxy, fix),
		joint: newQuota(r.config.Mesh.Memory, proxy, "the namespace's Services also count; "+fix+", or raise the Helm value mesh.memoryPerNamespace"),
	}
	if p.joint.enabled() {
		r.config.Entries.Root(object.Service, incremental.NewCollection(s, p.chargeService))
	}
	p.winner = incremental.NewCollection(s, p.computeWinner)
	return p
}

func (p *serviceParents) chargeService(c *incremental.Node, n key.Name) none {
	if size := p.mesh.Services.Used(c, n); size > 0 {
		p.joint.tracker.Put(c, n.Namespace, n.Object(object.Service), quota.Request[quotaItem]{Age: math.MinInt64, Own: size})
	}
	return none{}
}

func (p *serviceParents) bind(c *incremental.Node, from *source, b *binding) bool {
	a := p.mesh.Services.Attach(c, from.key.Namespace, b.Parent.Name, b.Ref)
	b.Rejected, b.Ports, b.Addresses, b.Scopes = a.Rejected, a.Ports, a.Addresses, []scope.Scope{scope.Mesh()}
	*b.Compiled = from.compile(c, p, b, key.Parent{Kind: object.Service, Name: key.Name{Namespace: b.Parent.Namespace}})
	b.Compiled.Set = p.config.Policies.ApplyOnService(c, from.key, onlyServices(from.key.Namespace, from.spec.Parents), b.Compiled.OnService())
	return true
}

// resolve needs no ReferenceGrant for the parent's namespace, because the route's callers reach the Services
// there without it. It ignores the HTTP version, which the mesh preserves.
func (p *serviceParents) resolve(c *incremental.Node, k object.Key, b *binding, ref *gatewayv1.BackendRef, _ backend.Use) (key.Service, condition.Problem) {
	service, problem := p.servicePort(c, k, ref, b.Parent.Namespace)
	if !problem.IsZero() {
		return service, problem
	}
	return service, p.mesh.Services.CheckBackend(c, service)
}

func (p *serviceParents) claim(c *incremental.Node, from *source, compiled route) {
	request := quota.Request[quotaItem]{Age: compiled.Created}
	ports, clusters := map[key.Service]none{}, map[key.Service]none{}
	for _, b := range compiled.Parents {
		if len(b.Ports) == 0 {
			continue
		}
		callers, size := meshroute.Callers(from.key, b.Parent.Name), footprint.Host+b.Compiled.footprint()
		if callers != "" {
			size += callerMatchSize * int64(len(b.Compiled.Matches))
		}
		for _, port := range b.Ports {
			p.claims.Put(c, callerPort{port, callers}, from.key, none{})
			if _, counted := ports[port]; !counted {
				ports[port] = none{}
				request.Own += size * int64(b.Addresses)
			}
		}
		for _, service := range b.Compiled.Backends {
			clusters[service] = none{}
		}
	}
	if len(ports) == 0 {
		return
	}
	joint := request
	for _, s := range key.Sorted(clusters, key.Service.Compare) {
		item := unique.Make(sharedCluster{service: s, size: meshClusterSize})
		if request.Items = append(request.Items, item); !p.mesh.Services.HasHTTPCluster(c, s) {
			joint.Items = append(joint.Items, item)
		}
	}
	if p.quota.enabled() {
		p.quota.tracker.Put(c, from.key.Namespace, from.key, request)
	}
	if p.joint.enabled() {
		p.joint.tracker.Put(c, from.key.Namespace, from.key, joint)
	}
}

// computeWinner returns the kind with the highest precedence among the routes of a port (GEP-1294).
func (p *serviceParents) computeWinner(c *incremental.Node, at callerPort) object.Kind {
	claimed := map[object.Kind]bool{}
	for k := range p.claims.All(c, at) {
		claimed[k.Kind] = true
	}
	var winner Kind
	for _, kind := range p.config.Kinds {
		if claimed[kind.Kind] && (winner.Kind == "" || kind.ServicePrecedence > winner.ServicePrecedence) {
			winner = kind
		}
	}
	return winner.Kind
}

func (p *serviceParents) displaced(c *incremental.Node, k object.Key, b *binding) condition.Problem {
	if len(b.Ports) == 0 {
		return condition.Problem{}
	}
	if why := p.mesh.Services.OverQuota(c, b.Parent.Name); why != "" {
		return condition.Problemf(ReasonQuotaExceeded, "%s", why)
	}
	var conflict condition.Problem
	for _, port := range b.Ports {
		if winner := p.winner.Get(c, callerPort{port, meshroute.Callers(k, port.Service)}); winner != k.Kind {
			conflict = condition.Problemf(ReasonConflicted,
				"a %s in namespace %s is also attached to Service %s port %d, and takes precedence; select a different port in one of the parentRefs, or use one route kind for the port",
				winner, k.Namespace, port.Service, port.Port)
			break
		}
	}
	return cmp.Or(conflict, p.quota.check(c, k), p.joint.check(c, k))
}

func (p *serviceParents) publish(c *incremental.Node, k object.Key, b *binding) {
	for _, port := range b.Ports {
		p.mesh.Serve(c, port, k, meshroute.Contribution{Matches: b.Compiled.Matches, Backends: b.Compiled.Backends})
	}
}

func (p *serviceParents) requiredResources(c *incremental.Node, b *binding) []resource.Name {
	var names []resource.Name
	for _, port := range b.Ports {
		names = append(names, p.mesh.Resources(c, port)...)
	}
	return names
}

func (p *serviceParents) missing(c *incremental.Node, k key.Service) backend.Missing {
	return p.mesh.Services.Missing(c, k)
}
