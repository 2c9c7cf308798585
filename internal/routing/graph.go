// Package routing translates Gateway API and mesh objects into Envoy resources per scope, and into
// object statuses. It uses no I/O, clock or logger, and the same objects produce the same bytes in any
// order. Package envoy encodes the resources. Each status lists the resources it requires, so that the
// controller can check whether proxies have applied them.
//
// The graph caches every intermediate value. The cost of a change depends only on the values it
// affects, not on the total number of objects (see packages incremental and translate).
package routing

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/rtds"
	"aether.io/aether/internal/routing/store"
	"aether.io/aether/internal/routing/translate"
)

// Config holds the installation settings that affect routing.
type Config struct {
	ControllerName   string   // selects the GatewayClasses to manage
	ReleaseNamespace string   // every namespace inherits this namespace's MeshConfig
	Address          string   // IP that listeners bind
	PublishAddresses []string // status.addresses of shared Gateways: IPs or host names; may be empty
	PortOffset       uint32   // added to a listener's port to get the bound one
	// GatewayServices means that a Service exposes each Gateway. The Service supplies the bound ports and the
	// addresses, so PortOffset and PublishAddresses are ignored. It also means that the proxies run on
	// Kubernetes, so [backend.GuardKubernetes] applies to the addresses that they dial.
	GatewayServices bool
	// Offline means that the objects come from files and that no proxy receives the resources. With
	// GatewayServices, it selects [backend.GuardManifests].
	Offline bool
	// WithoutPods means that the objects include no Pods, so the endpoints of a meshed namespace do not wait for theirs.
	WithoutPods bool
	// Standalone means that the shared proxies serve every Gateway, without Services. The caller persists
	// the parameters from each [Delta] and passes them back as [infra.LastGoodKind] objects. It cannot be
	// combined with GatewayServices.
	Standalone    bool
	AccessLogPath string            // JSON lines access log; empty disables it
	TrustFile     string            // path of the system CA bundle on each proxy, if any
	System        meshconfig.System // defaults for fields that no MeshConfig sets
	Collector     Collector
	LimitStore    LimitStore
	// SharedMemory limits the estimated memory that one namespace's routes use on each shared proxy,
	// in bytes. Zero means no limit. Dedicated proxies have no quota.
	SharedMemory int64
	// SharedListeners and SharedCertificates limit the listeners, and their certificateRefs, that one
	// namespace's Gateways and ListenerSets have on the shared proxies. Zero means no limit.
	SharedListeners, SharedCertificates int
	// SharedOnly disables dedicated Gateways. A Gateway that asks for dedicated proxies is not programmed.
	SharedOnly bool
	// SharedWorkers is the number of workers in each shared Envoy, or 0 if it is unknown.
	SharedWorkers int
	// Mesh enables the service mesh: the scopes of the agents, and routes attached to Services. The caller
	// must then also apply changes of [PodKind].
	Mesh bool
	// MeshMemory limits the estimated memory that one namespace's Services and their routes use on each node,
	// in bytes. Zero means no limit. It must equal the registrar's.
	MeshMemory int64
	// MeshHTTP is the mode of the namespaces that lack [mesh.HTTPLabel]. Empty means [mesh.HTTPDeclared].
	MeshHTTP mesh.HTTPMode
	// MeshAccess is the default of the namespaces that lack [mesh.DefaultAccessLabel]. Empty means [mesh.DefaultAllow].
	MeshAccess mesh.DefaultAccess
	// NoPlaintextPorts ignores the plaintextPorts of AccessPolicies.
	NoPlaintextPorts bool
	// MeshExcludedRuntimeClasses names the RuntimeClasses whose pods stay outside the mesh.
	MeshExcludedRuntimeClasses []string
	// TrustDomain is the SPIFFE trust domain of pod identities. Mesh requires it.
	TrustDomain string
	// Namespaces lists the watched namespaces. Nil means all. No other namespace can join the mesh.
	Namespaces []string
}

func (c Config) guard() backend.Guard {
	switch {
	case !c.GatewayServices:
		return backend.GuardNone
	case c.Offline:
		return backend.GuardManifests
	}
	return backend.GuardKubernetes
}

// DefaultSharedMemory fits about 7,000 routes, each with its own host and Service. It leaves an Envoy
// limited to 1 GiB enough headroom to apply an update.
const DefaultSharedMemory = 384 << 20

// Default quotas of one namespace on the shared proxies. They allow two certificates for each listener.
const (
	DefaultSharedListeners    = 2000
	DefaultSharedCertificates = 4000
)

// Collector is the OpenTelemetry collector that proxies export to. The zero value disables export.
type Collector = rtds.Collector

// LimitStore is the Valkey or Redis for shared rate limits. With the zero value, each proxy counts separately.
type LimitStore = translate.LimitStore

// Status is the part of an object's status that depends only on configuration.
type Status = report.Status

// Requirement lists the resources that proxies must apply for part of an object to take effect.
type Requirement = report.Requirement

// Delta holds the outputs that one update of the graph changed.
type Delta struct {
	Resources      map[scope.Scope]resource.Delta // scopes in which a resource or its origin changed
	Statuses       []Status                       // changed statuses, sorted by key
	Infrastructure map[key.Name]*infra.Spec       // changed infrastructure by Gateway; nil means delete
	OverQuota      map[object.Key]string          // changed messages for Services over MeshMemory; empty means resolved
}

// Graph holds the objects and all values derived from them. It is not safe for concurrent use.
type Graph struct {
	translator translate.Translator
	newest     map[object.Key]object.Object // latest valid version from the source
	// rejected holds the objects whose current version failed validation. An earlier version may still
	// be in newest.
	rejected    map[object.Key]rejection
	quarantined map[object.Key]object.Object // replacement to compile; nil generates no resources
}

// rejection records why a version of an object failed validation. Its generation and UID may be unset.
type rejection struct {
	why        string
	generation int64
	uid        types.UID
}

// New returns an empty graph.
func New(c Config) (*Graph, error) {
	ip, err := netip.ParseAddr(c.Address)
	switch {
	case c.ControllerName == "":
		return nil, errors.New("routing: no controller name is configured")
	case c.ReleaseNamespace == "":
		return nil, errors.New("routing: no release namespace is configured")
	case err != nil:
		return nil, fmt.Errorf("routing: parse bind address: %w", err)
	case ip.Zone() != "":
		return nil, fmt.Errorf("routing: bind address %s: IPv6 zones are not supported", ip)
	}
	if c.GatewayServices && c.Standalone {
		return nil, errors.New("routing: Gateway Services cannot be enabled in standalone mode")
	}
	if c.Mesh && c.TrustDomain == "" {
		return nil, errors.New("routing: the mesh requires a trust domain")
	}
	if least := min(c.SharedMemory, c.MeshMemory); least < 0 {
		return nil, fmt.Errorf("routing: the namespace memory quota must not be negative, got %d bytes", least)
	}
	if c.SharedListeners < 0 || c.SharedCertificates < 0 {
		return nil, fmt.Errorf("routing: the namespace quotas must not be negative, got %d listeners and %d certificates", c.SharedListeners, c.SharedCertificates)
	}
	if err := c.Collector.Check(); err != nil {
		return nil, fmt.Errorf("routing: %w", err)
	}
	return &Graph{
		newest:      map[object.Key]object.Object{},
		rejected:    map[object.Key]rejection{},
		quarantined: map[object.Key]object.Object{},
		translator: translate.New(translate.Config{
			RouteKinds:         RouteKinds(),
			RoutePolicyKinds:   RoutePolicyKinds(),
			Features:           implementedFeatures(),
			ControllerName:     c.ControllerName,
			ReleaseNamespace:   c.ReleaseNamespace,
			Address:            ip.String(),
			AccessLogPath:      c.AccessLogPath,
			TrustFile:          c.TrustFile,
			Exposure:           gateway.Exposure{RouteKinds: RouteKinds().ByProtocol(), PublishAddresses: slices.Clone(c.PublishAddresses), PortOffset: c.PortOffset, SharedOnly: c.SharedOnly},
			GatewayServices:    c.GatewayServices,
			Standalone:         c.Standalone,
			Guard:              c.guard(),
			WithoutPods:        c.WithoutPods,
			System:             c.System,
			Collector:          c.Collector,
			LimitStore:         c.LimitStore,
			SharedMemory:       c.SharedMemory,
			SharedListeners:    c.SharedListeners,
			SharedCertificates: c.SharedCertificates,
			SharedWorkers:      c.SharedWorkers,
			Mesh:               c.Mesh,
			MeshMemory:         c.MeshMemory,
			MeshHTTP:           c.MeshHTTP,
			MeshAccess:         c.MeshAccess,
			NoPlaintextPorts:   c.NoPlaintextPorts,

			MeshExcludedRuntimeClasses: c.MeshExcludedRuntimeClasses,
			TrustDomain:                c.TrustDomain,
			Namespaces:                 slices.Clone(c.Namespaces),
		}),
	}, nil
}

// Apply applies object changes. The last change to a key wins. The first call returns the initial
// resources, even if there are no changes.
func (g *Graph) Apply(changes []object.Change) Delta {
	g.storeChanges(changes)
	return g.recompute()
}

func (g *Graph) storeChanges(changes []object.Change) {
	for _, c := range changes {
		if c.Object == nil {
			delete(g.newest, c.Key)
		} else {
			g.newest[c.Key] = c.Object
		}
		if c.Rejection == "" {
			delete(g.rejected, c.Key)
		} else {
			g.rejected[c.Key] = rejection{c.Rejection, c.Generation, c.UID}
		}
		delete(g.quarantined, c.Key)
		g.updateEntry(c.Key)
	}
}

// Quarantine replaces the set of objects that are quarantined because Envoy rejected their resources. The
// graph compiles the given version instead of the newest, and reports that version's conditions. A nil
// version generates no resources. Changing an object ends its quarantine. Unknown keys are ignored.
func (g *Graph) Quarantine(quarantined map[object.Key]object.Object) Delta {
	return g.Update(nil, quarantined)
}

// Update applies changes and replaces the quarantine set in one step, so that a quarantined version is
// never published in between.
func (g *Graph) Update(changes []object.Change, quarantined map[object.Key]object.Object) Delta {
	g.storeChanges(changes)
	g.quarantine(quarantined)
	return g.recompute()
}

func (g *Graph) quarantine(quarantined map[object.Key]object.Object) {
	before := g.quarantined
	g.quarantined = make(map[object.Key]object.Object, len(quarantined))
	for k, o := range quarantined {
		if g.newest[k] == nil {
			continue
		}
		g.quarantined[k] = o
		if old, was := before[k]; !was || old != o {
			g.updateEntry(k)
		}
	}
	for k := range before {
		if _, still := g.quarantined[k]; !still {
			g.updateEntry(k)
		}
	}
}

// updateEntry updates the store entry for k, substituting the replacement of a quarantined object.
func (g *Graph) updateEntry(k object.Key) {
	newest, rejected := g.newest[k], g.rejected[k]
	switch {
	case newest == nil && rejected.why == "":
		g.translator.Delete(k)
		return
	case newest == nil:
		g.translator.Set(k, store.Entry{Rejection: rejected.why, RejectedGeneration: rejected.generation, Generation: rejected.generation, UID: rejected.uid})
		return
	}
	e := store.Entry{Object: newest, Generation: newest.GetGeneration(), UID: newest.GetUID(), Rejection: rejected.why}
	if rejected.generation > 0 {
		e.Generation, e.RejectedGeneration, e.UID = rejected.generation, rejected.generation, rejected.uid
	}
	if older, quarantined := g.quarantined[k]; quarantined {
		kind, _ := Describe(k.Kind)
		e.Quarantined = older == nil || kind.FailClosed || kind.AnnotationsChanged(older, newest)
		if !e.Quarantined {
			e.Object = older
		}
	}
	g.translator.Set(k, e)
}

// recompute recomputes the affected nodes and returns the changed outputs.
func (g *Graph) recompute() Delta {
	g.translator.Recompute()
	changed := g.translator.Drain()
	d := Delta{Resources: map[scope.Scope]resource.Delta{}}
	for _, c := range changed.Resources {
		w := d.Resources[c.Key.Scope]
		if c.Deleted {
			w.Removed = append(w.Removed, c.Key.Of)
		} else {
			w.Changed = append(w.Changed, c.Value)
		}
		d.Resources[c.Key.Scope] = w
	}
	for _, w := range d.Resources {
		slices.SortFunc(w.Changed, func(a, b *resource.Resource) int { return a.Name.Compare(b.Name) })
		slices.SortFunc(w.Removed, resource.Name.Compare)
	}
	for _, c := range changed.Statuses {
		s := c.Value
		if c.Deleted {
			s = Status{Key: c.Key}
			if o := g.newest[c.Key]; o != nil {
				s.Generation, s.UID = o.GetGeneration(), o.GetUID()
			}
		}
		d.Statuses = append(d.Statuses, s)
	}
	slices.SortFunc(d.Statuses, func(a, b Status) int { return a.Key.Compare(b.Key) })
	for _, c := range changed.Infrastructure {
		if d.Infrastructure == nil {
			d.Infrastructure = map[key.Name]*infra.Spec{}
		}
		if d.Infrastructure[c.Key] = &c.Value; c.Deleted {
			d.Infrastructure[c.Key] = nil
		}
	}
	for _, c := range changed.OverQuota {
		if d.OverQuota == nil {
			d.OverQuota = map[object.Key]string{}
		}
		if d.OverQuota[c.Key] = c.Value; c.Deleted {
			d.OverQuota[c.Key] = ""
		}
	}
	return d
}
