package route

import (
	"cmp"
	"slices"

	networkingv1 "k8s.io/api/networking/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/cluster"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/credential"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/meshroute"
	"aether.io/aether/internal/routing/routepolicy"
	"aether.io/aether/internal/routing/store"
)

// Config connects routes to the rest of the routing graph. Its functions may read only collections
// that were added to the graph before [New], except for those that only [Routes.Status] calls.
type Config struct {
	Kinds          Kinds
	ControllerName string
	// SharedMemory is the quota of each namespace on a shared proxy, and on a node's mesh proxy, in
	// bytes. Zero means no quota.
	SharedMemory int64

	Entries  *store.Entries
	Clusters *cluster.Clusters
	Policies *routepolicy.Policies

	Ingresses   *ingress.Ingresses
	Credentials *credential.Credentials

	// Parent looks up the Gateway or ListenerSet that a parentRef names.
	Parent func(*incremental.Node, key.Parent) Parent
	// Listener returns the ID of the listener that receives a port's requests for a host, or "".
	Listener func(c *incremental.Node, port key.Port, host string) string
	// Serve adds the matches of a route to a virtual host. final keeps its unmatched requests from broader hosts.
	Serve func(c *incremental.Node, h key.Host, k object.Key, matches []httprule.PackedMatch, final bool)
	// RouteScope returns the name of the route scope that holds a virtual host, for status.
	RouteScope func(*incremental.Node, key.Host) []resource.Name
	// Forward makes a layer 4 route the only one of a host, with the given backends.
	Forward func(*incremental.Node, key.Host, object.Key, []Target)
	// ForwardResources returns the names of the resources that serve a layer 4 route in a table, for status.
	ForwardResources func(*incremental.Node, key.Table, object.Key) []resource.Name

	// Mesh is nil if the mesh is disabled. Service parents are then ignored: another mesh may own them.
	Mesh *Mesh
}

// Mesh connects routes to Service parents.
type Mesh struct {
	Services *meshroute.Services
	// Memory is the quota that the routes of a namespace share with its Services, in bytes. Zero means no quota.
	Memory int64
	// Serve adds a route to a Service port.
	Serve func(*incremental.Node, key.Service, object.Key, meshroute.Contribution)
	// Resources returns the names of the resources that hold the routes of a Service port, for status.
	Resources func(*incremental.Node, key.Service) []resource.Name
}

// Parent is a Gateway or ListenerSet as its routes see it. It holds only that object's own
// listeners, so adding a ListenerSet does not recompute the routes of the Gateway's other parents.
type Parent struct {
	Managed  bool          // this controller manages the Gateway
	Served   bool          // proxies receive configuration for the Gateway
	Scopes   []scope.Scope // the active scope is first
	Gateway  key.Name
	Sections []gateway.Section
	HTTP     hcm.Config // the settings that all of the Gateway's route tables share

	ProxyProtocol bool // connections may start with a PROXY header
}

// Use records that a Gateway sends requests to a Service port.
type Use struct {
	Gateway key.Name
	Service key.Service
}

// Routes computes the routes of all kinds in two steps. The first step attaches and compiles each
// route in isolation. The second admits it, depending on the other routes.
type Routes struct {
	// Attached counts the accepted routes of each listener.
	Attached incremental.Counter[key.Section]
	// Backends counts the routes that need each cluster in each scope.
	Backends incremental.Counter[key.Scoped[key.Service]]
	// Uses counts the accepted routes that reference each Service port, even if the port is invalid.
	Uses incremental.Counter[Use]
	// PolicyResources holds the other resources that the policies of routes need in each scope.
	PolicyResources incremental.Group[key.Scoped[resource.Name], object.Key, *resource.Resource]
	// TLS holds the requests of the admitted Ingresses for each host of an HTTPS listener.
	TLS incremental.Group[key.Host, object.Key, HostTLS]

	config    Config
	packer    httprule.Packer
	gateways  *gatewayParents
	layer4    *layer4Parents
	ingresses ingressParents
	services  parentKind // nil if the mesh is disabled
	shared    *sharedHosts
	compiled  *incremental.Collection[object.Key, route]
	admitted  *incremental.Collection[object.Key, route]
}

type none = struct{}

// route is the computed state of one route.
type route struct {
	Generation int64
	Created    int64     // Unix seconds
	Parents    []binding // only the parents that this controller manages
}

// binding is the result of one parentRef.
type binding struct {
	Ref    *gatewayv1.ParentReference
	Parent key.Parent
	Scopes []scope.Scope // the active scope is first
	// Compiled holds the rules, unless pack has replaced it with Plain. Read both through rules.
	Compiled *rules
	Plain    plainRules

	// The listeners of a Gateway or ListenerSet. Rejected applies to every kind of parent.
	gateway.Attachment
	Gateway key.Name
	Layer4  *forwarding     // nil for an HTTP-based kind
	Ingress *ingressBinding // nil for a Gateway API route
	// Packed replaces Compiled.Matches on a Gateway or ListenerSet.
	Packed []httprule.PackedMatch
	// WithPolicies is nil if no policy can apply. Read it through byListener.
	WithPolicies []listenerRules
	// Unverified holds the indexes of the rules whose policies select TLS without verification on every listener.
	Unverified []int

	// The ports of a Service that serve the route, and the number of its cluster IPs.
	Ports     []key.Service
	Addresses int
}

// served reports whether a route table holds the binding's matches.
func (b *binding) served() bool { return len(b.Hosts)+len(b.Ports) > 0 }

// withdraw keeps the binding out of all route tables.
func (b *binding) withdraw() { b.Hosts, b.Ports = nil, nil }

// New adds the route collections to a graph.
func New(s *incremental.Graph, c Config) *Routes {
	r := &Routes{config: c}
	r.compiled = incremental.NewCollection(s, r.attach)
	r.gateways = newGatewayParents(r)
	r.layer4 = newLayer4Parents(s, r.gateways)
	r.ingresses = ingressParents{r.gateways}
	if c.Mesh != nil {
		r.services = newServiceParents(s, r)
	}
	r.admitted = incremental.NewCollection(s, r.admit)
	r.shared = newSharedHosts(s, r)
	for _, k := range c.Kinds {
		c.Entries.RootByKey(k.Kind, r.compiled, r.admitted)
	}
	c.Entries.RootByKey(object.Ingress, r.compiled, r.admitted)
	c.Entries.RootByKey(object.IngressParameters, r.compiled, r.admitted)
	return r
}

// attach binds a route to its parents, compiles its rules, and claims hostnames, ports and quota.
func (r *Routes) attach(c *incremental.Node, k object.Key) route {
	o, entry, exists := store.Lookup[object.Object](r.config.Entries, c, k)
	if !exists {
		return route{}
	}
	if o, is := o.(*networkingv1.Ingress); is {
		return r.ingresses.attach(c, k, o)
	}
	if k.Kind == object.IngressParameters {
		return r.ingresses.attachDefaultBackend(c, k, o.GetCreationTimestamp().Unix())
	}
	kind, _ := r.config.Kinds.Find(k.Kind)
	from := &source{key: k, object: o, kind: kind, spec: kind.Spec(o)}
	out := route{Generation: o.GetGeneration(), Created: o.GetCreationTimestamp().Unix()}
	var used []parentKind
	for i := range from.spec.Parents {
		ref := &from.spec.Parents[i]
		to, supported := ParentOf(k.Namespace, ref)
		b := binding{Ref: ref, Parent: to, Compiled: &rules{}}
		if kind.Layer4() {
			b.Layer4 = &forwarding{}
		}
		parents := r.parentKind(&b)
		if !supported || parents == nil || !parents.bind(c, from, &b) {
			continue
		}
		if own := b.rules(); b.Rejected.IsZero() && own.Rejected() {
			problem := own.Problem()
			b.Rejected = condition.Problemf(problem.Reason, "no rule can be served: rule %s", problem.Message)
		}
		if entry.Quarantined {
			b.withdraw()
		}
		if !slices.Contains(used, parents) {
			used = append(used, parents)
		}
		out.Parents = append(out.Parents, b)
	}
	for _, parents := range used {
		parents.claim(c, from, out)
	}
	return out
}

// admit rejects the bindings that other routes displace, and publishes the rest.
func (r *Routes) admit(c *incremental.Node, k object.Key) route {
	out := r.compiled.Get(c, k)
	for i := range out.Parents {
		b := &out.Parents[i]
		parents := r.parentKind(b)
		// A route without a valid rule needs admission too: its matches return errors.
		if problem := parents.displaced(c, k, b); !problem.IsZero() {
			out.Parents = slices.Clone(out.Parents) // the compiled route is immutable
			b = &out.Parents[i]
			b.Rejected = cmp.Or(b.Rejected, problem)
			b.withdraw()
		}
		if b.Layer4 != nil {
			out.Parents = slices.Clone(out.Parents)
			b = &out.Parents[i]
			r.layer4.yield(c, k, b)
		}
		parents.publish(c, k, b)
		r.shared.register(c, k, b)
	}
	return out
}
