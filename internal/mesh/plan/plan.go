// Package plan computes what one node needs for the mesh: the resources of its Envoy, and the
// destinations that its pods capture. Its inputs are the records of the Mesh and Registry scopes, the
// node's pods, their SVIDs and the trust bundle. It does no I/O.
//
// The caller sets inputs and then calls [Planner.Flush]. To apply the returned [Change], it stops
// capturing Change.Released, sends Change.Resources to Envoy, and starts capturing each destination in
// Change.Captured once Envoy has accepted its [Planner.Needs].
package plan

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
)

// Config holds the settings that are fixed while an agent runs.
type Config struct {
	Node      string // the node's name, for internalTrafficPolicy and topology hints
	NoIPv6    bool   // the node's kernel has no IPv6, so Envoy would reject resources with IPv6 addresses
	AccessLog string // path of the JSON Lines access log; empty disables it
	Collector bool   // export access logs and traces to the collector cluster of the Mesh scope

	ClientAge time.Duration // after which HTTP clients are asked to reconnect; 0 selects the default
	Slot      mesh.Slot     // selects the ports of the pods' listeners

	// Preload limits Envoy's memory for the clusters that it gets in advance, in bytes. The plan then includes any
	// other cluster only after Request. With 0, it includes all.
	Preload int64

	Buffers envoymesh.Buffers
}

// Change is the difference between the results of two calls to Flush.
type Change struct {
	Resources resource.Delta
	Version   string        // the version of all resources after the change
	Captured  []Destination // sorted
	Released  []Destination // sorted
	Updated   []Destination // still captured, but with other Needs; sorted
}

// IsZero reports whether nothing has changed.
func (c Change) IsZero() bool {
	return c.Resources.IsZero() && len(c.Captured)+len(c.Released)+len(c.Updated) == 0
}

// Planner holds the inputs and the current plan. It is not safe for concurrent use.
type Planner struct {
	config Config

	// Inputs.
	received  [sourceCount]resource.Index // the valid records and Envoy resources
	zone      string                      // the node's zone; may be empty
	managed   map[string]bool
	onDemand  map[string]bool // namespaces
	nodes     map[string]*meshv1.Topology
	telemetry map[string]*meshv1.Telemetry
	routed    map[string]*meshv1.RoutedPort
	policies  map[portKey]envoymesh.PortPolicy
	decoded   decodedService
	pods      map[string]Pod
	svids     map[string][]*resource.Resource
	roots     *resource.Resource
	inherited map[resource.Name]bool // see Retain; cleared by Flush
	demand    demand
	watched   []string // namespaces

	listsCluster bool // see SetClusterAddresses

	// Indexes of the inputs.
	parents  map[portKey]int // number of RoutedPorts for a Service port
	backends map[portKey]int // number of RoutedPorts that send requests to a Service port
	observed map[string]bool // namespaces whose telemetry needs HTTP
	declared declarations
	inSpace  map[string]map[string]bool // Services by namespace
	headless map[string]int             // number of headless Services that list a pod IP

	beyondPods     map[string]bool // see indexEndpoints
	outsideChanged bool            // see TakeOutsideServicesChange

	departures departures

	// Outputs.
	dirty        map[unit]bool
	resources    table[resource.Name, *resource.Resource]
	destinations table[Destination, []resource.Name]
	version      resource.Set
	// podIPs holds the PodIP destinations, and whether each has a cluster. They are not in the table, because they are
	// the most numerous, and only one unit can produce each.
	podIPs map[netip.Addr]bool
}

// New returns a Planner without inputs.
func New(c Config) *Planner {
	return &Planner{
		config:    c,
		demand:    demand{requested: map[string]bool{}, sizes: map[unit]int64{}, preloaded: map[unit]bool{}},
		received:  [sourceCount]resource.Index{{}, {}},
		nodes:     map[string]*meshv1.Topology{},
		telemetry: map[string]*meshv1.Telemetry{},
		routed:    map[string]*meshv1.RoutedPort{},
		policies:  map[portKey]envoymesh.PortPolicy{},
		pods:      map[string]Pod{},
		svids:     map[string][]*resource.Resource{},
		parents:   map[portKey]int{},
		backends:  map[portKey]int{},
		observed:  map[string]bool{},
		declared:  newDeclarations(),
		inSpace:   map[string]map[string]bool{},
		headless:  map[string]int{},
		dirty:     map[unit]bool{{kind: nodeUnit}: true},

		departures:   newDepartures(),
		beyondPods:   map[string]bool{},
		resources:    newTable[resource.Name, *resource.Resource](),
		destinations: newTable[Destination, []resource.Name](),
		podIPs:       map[netip.Addr]bool{},
	}
}

// Retain tells a new Planner which resources Envoy already has. A Service port keeps its HTTP cluster
// and route scope for as long as it exists, because open connections may still use them. Call Retain
// before the first Flush, so that this also holds across agent restarts.
func (p *Planner) Retain(held []*resource.Resource) {
	p.inherited = make(map[resource.Name]bool, len(held))
	for _, r := range held {
		if p.inherited[r.Name] = true; r.TypeURL == envoy.ClusterType {
			p.demand.requested[r.Name.Name] = true
		}
	}
}

// Flush recomputes the parts of the plan whose inputs have changed. Inputs are validated when they are
// set, so an error is a bug. The part that failed then keeps its previous result, and the Change is
// still valid.
func (p *Planner) Flush() (Change, error) {
	var errs []error
	p.updateDeclarations()
	p.preload()
	for u := range p.dirty {
		out, err := p.compute(u)
		if err != nil {
			errs = append(errs, fmt.Errorf("plan %s: %w", u, err))
			continue
		}
		byName := make(map[resource.Name]*resource.Resource, len(out.resources))
		for _, r := range out.resources {
			byName[r.Name] = r
		}
		p.resources.set(u, byName)
		p.destinations.set(u, out.destinations)
	}
	change := p.commit()
	p.dirty, p.inherited = map[unit]bool{}, nil
	return change, errors.Join(errs...)
}

func (p *Planner) commit() Change {
	var c Change
	for name, e := range p.resources.commit() {
		if e.existed && e.exists && e.old.Hash == e.now.Hash {
			continue
		}
		if e.existed {
			p.version.Remove(name, e.old.Hash)
		}
		if e.exists {
			p.version.Add(name, e.now.Hash)
			c.Resources.Changed = append(c.Resources.Changed, e.now)
		} else {
			c.Resources.Removed = append(c.Resources.Removed, name)
		}
	}
	for d, e := range p.destinations.commit() {
		switch {
		case !e.existed:
			c.Captured = append(c.Captured, d)
		case !e.exists:
			c.Released = append(c.Released, d)
		case !slices.Equal(e.old, e.now):
			c.Updated = append(c.Updated, d)
		}
	}
	for u := range p.dirty {
		if u.kind == peerUnit {
			p.commitPeer(u, &c)
		}
	}
	slices.SortFunc(c.Resources.Changed, byName)
	slices.SortFunc(c.Resources.Removed, resource.Name.Compare)
	slices.SortFunc(c.Captured, Destination.Compare)
	slices.SortFunc(c.Released, Destination.Compare)
	slices.SortFunc(c.Updated, Destination.Compare)
	c.Version = p.version.Version()
	return c
}

func byName(a, b *resource.Resource) int { return a.Compare(b.Name) }

// Resources returns all resources as of the last Flush, sorted.
func (p *Planner) Resources() []*resource.Resource {
	return slices.SortedFunc(maps.Values(p.resources.current), byName)
}

// Destinations returns all destinations as of the last Flush, sorted.
func (p *Planner) Destinations() []Destination {
	all := slices.Collect(maps.Keys(p.destinations.current))
	for ip := range p.podIPs {
		all = append(all, podDestination(ip))
	}
	slices.SortFunc(all, Destination.Compare)
	return all
}

// Needs returns the resources that Envoy must have accepted before pods capture a destination of the
// plan. Some need none. The result is read-only.
func (p *Planner) Needs(d Destination) []resource.Name {
	if d.Kind == PodIP {
		return p.peerNeeds(d.Address.Addr())
	}
	return p.destinations.current[d]
}

// PodNeeds returns the resources that Envoy must have accepted before a pod's traffic is captured, or
// nil if the pod is unknown.
func (p *Planner) PodNeeds(sandbox string) []resource.Name {
	pod, ok := p.pods[sandbox]
	if !ok {
		return nil
	}
	return p.model(pod).Needs()
}

// EgressNeeds returns the part of PodNeeds that is for the pod's EgressPolicies.
func (p *Planner) EgressNeeds(sandbox string) []resource.Name {
	return resource.SortNames(p.model(p.pods[sandbox]).EgressNeeds())
}

// Accepted reports whether the plan has all the named resources and Envoy has accepted them. o must be
// Envoy's outcome for the last Flush. It returns false for an empty list.
func (p *Planner) Accepted(needs []resource.Name, o resource.Outcome) bool {
	return len(needs) > 0 && !slices.ContainsFunc(needs, func(n resource.Name) bool {
		_, pending := slices.BinarySearchFunc(o.Pending, n, resource.Name.Compare)
		_, refused := slices.BinarySearchFunc(o.Refused, n, func(r resource.Rejection, n resource.Name) int { return r.Compare(n) })
		return p.resources.current[n] == nil || pending || refused
	})
}

func (p *Planner) compute(u unit) (output, error) {
	switch u.kind {
	case controllerUnit:
		if r := p.received[Mesh].Get(u.name); r != nil {
			return output{resources: []*resource.Resource{r}}, nil
		}
	case serviceUnit:
		if s := p.service(u.name.Name); s != nil {
			return p.computeService(s)
		}
	case externalUnit:
		if s := p.service(u.name.Name); s != nil {
			return p.computeExternal(s)
		}
	case topologyUnit:
		return p.computeTopology(p.nodes[u.name.Name]), nil
	case clusterPodUnit:
		return p.computeClusterPod(u.name.Name), nil
	case peerUnit:
		return p.computePeer(u.name.Name)
	case podUnit:
		if pod, ok := p.pods[u.name.Name]; ok {
			list, err := p.model(pod).Resources()
			return output{resources: list}, err
		}
	case nodeUnit:
		return p.computeNode()
	}
	return output{}, nil
}

// computeNode returns the resources that all pods share.
func (p *Planner) computeNode() (output, error) {
	node := envoymesh.Node{
		Identities: slices.Sorted(maps.Keys(p.svids)), Telemetry: p.telemetry, Watched: p.watched, Buffers: p.config.Buffers,
	}
	for _, pod := range p.pods {
		node.Pods = append(node.Pods, p.model(pod))
	}
	list, err := node.Resources()
	for _, secrets := range p.svids {
		list = append(list, secrets...)
	}
	if p.roots != nil {
		list = append(list, p.roots)
	}
	return output{resources: list}, err
}
