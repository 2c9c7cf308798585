// Package translate is the formulas of the routing graph: from each kind of object to what
// proxies are to serve and what is to be said of it. It gathers what a unit needs, has
// the pure packages beside it decide, and hands the outcome to the units that depend on
// it. It knows nothing of where objects come from or what becomes of the outcome.
// The parts that stand by themselves have formulas of their own: entry, credential,
// cluster, table and layer.
//
//	class ─► gateway ─► parent ─► offer ─► route ─► admitted ─► host ─► table ─► star, hostScope ─► world
//	  set ─────┘│         │                  └─► cluster ────────────────────────────► world
//	            │         │                        └─► trust ────────────────────────► world
//	          owner    listener ─► bound, secret, layer ─────────────────────────────► world
//
// Values enter by Set and Delete; Settle computes, Drain hands out.
package translate

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/backendtls"
	"aether.io/aether/internal/routing/cluster"
	"aether.io/aether/internal/routing/credential"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/route"
	"aether.io/aether/internal/routing/rtds"
	"aether.io/aether/internal/routing/store"
	"aether.io/aether/internal/routing/table"
)

// Config is what the units must know beside the objects. Every field but the paths is
// needed.
type Config struct {
	RouteKinds       route.Kinds
	Features         []gatewayv1.SupportedFeature
	ControllerName   string
	ReleaseNamespace string
	Address          string // IP that listeners bind
	AccessLogPath    string // empty: no logger
	TrustFile        string // the system's authorities beside each proxy; empty: none
	Site             gateway.Site
	Fronts           bool // each shared Gateway has a site of its own, as the Service in front of it says
	Pooled           bool // no Gateway can have proxies of its own, nor a Service in front
	System           meshconfig.System
	Collector        rtds.Collector
	// SharedMemory is the bytes that the routes of one namespace may take of each shared
	// proxy, by estimate; 0: any.
	SharedMemory int64
}

// Resource is a resource's place.
type Resource = key.Placed[resource.Name]

// Units is every unit there is. It has one user at a time.
type Units struct {
	config Config
	sheet  incremental.Sheet

	entries     *store.Entries
	credentials *credential.Credentials
	ancestors   *policy.Ancestors
	backendTLS  *backendtls.Policies
	clusters    *cluster.Clusters
	routes      *route.Routes
	tables      *table.Tables
	layers      *rtds.Layers

	// What passes from many units to one. Members that stand for themselves are empty.
	claims   incremental.Group[claim, key.Name, int64]                     // who wants it, and its age
	sets     incremental.Group[key.Name, key.Name, *gatewayv1.ListenerSet] // by the Gateway that they name
	ports    incremental.Group[key.Port, string, none]                     // its sections
	patterns incremental.Group[pattern, string, none]                      // the section that has it
	joined   incremental.Group[key.Name, key.Name, none]                   // by Gateway: its ListenerSets that are accepted
	secrets  incremental.Group[key.Placed[key.Name], string, none]         // the tables that use it
	users    incremental.Group[key.Name, route.Use, none]                  // by Service
	trusts   incremental.Group[key.Placed[key.Name], string, none]         // by policy: the clusters that need it

	class    *incremental.Formula[key.Name, class]
	gateway  *incremental.Formula[key.Name, ownGateway]
	set      *incremental.Formula[key.Name, key.Name]
	owner    *incremental.Formula[claim, key.Name]
	parent   *incremental.Formula[key.Name, parent]
	offer    *incremental.Formula[key.Parent, route.Parent]
	listener *incremental.Formula[key.Port, listener]
	bound    *incremental.Formula[key.Port, []resource.Name]

	world    incremental.Output[Resource, *resource.Resource]
	statuses incremental.Output[object.Key, report.Status]
	fronts   incremental.Output[key.Name, infra.Front]
}

type none = struct{}

// New wires the units of no objects.
func New(c Config) *Units {
	u := &Units{config: c}
	u.makeFormulas()
	return u
}

// makeFormulas makes the formulas in the order in which they may read each other, and
// says which of them a group keeps computed.
func (u *Units) makeFormulas() {
	s := &u.sheet
	u.entries = store.New(s)
	u.class = incremental.NewFormula(s, u.computeClass)
	u.ancestors = policy.NewAncestors(s, u.entries, u.config.ControllerName)
	u.set = incremental.NewFormula(s, u.computeSet)
	u.gateway = incremental.NewFormula(s, u.computeGateway)
	u.owner = incremental.NewFormula(s, u.computeOwner)
	u.parent = incremental.NewFormula(s, u.computeParent)
	u.offer = incremental.NewFormula(s, u.computeOffer)
	u.credentials = credential.New(s, u.entries, u.validation)
	u.listener = incremental.NewFormula(s, u.computeListener)
	u.backendTLS = backendtls.New(s, u.entries, u.credentials, u.config.TrustFile)
	u.clusters = cluster.New(s, u.entries, u.credentials, u.backendTLS)
	u.routes = route.New(s, route.Config{
		Kinds: u.config.RouteKinds, ControllerName: u.config.ControllerName, SharedMemory: u.config.SharedMemory,
		Entries: u.entries, Credentials: u.credentials, Clusters: u.clusters, Parent: u.offer.Get, Listener: u.holder,
		Serve: func(c *incremental.Cell, h key.Host, k object.Key, matches []httprule.Match) {
			u.tables.Routes.Put(c, h, k, table.Contribution{Matches: matches, Origin: k})
		},
	})
	u.tables = table.New(s, u.reach, u.putOne)
	u.bound = incremental.NewFormula(s, u.computeBound)
	u.layers = rtds.New(s, rtds.Config{
		ReleaseNamespace: u.config.ReleaseNamespace, System: u.config.System, Collector: u.config.Collector,
	}, u.entries, u.putOne)

	u.ports.Want(u.bound)
	u.routes.Uses.Want(incremental.NewFormula(s, u.indexUse))
	u.routes.Backends.Want(incremental.NewFormula(s, u.shipCluster))
	u.secrets.Want(incremental.NewFormula(s, u.shipSecret))
	u.trusts.Want(incremental.NewFormula(s, u.shipTrust))

	// Policies come before Gateways, whose status lists the policies that have too many ancestors.
	u.reportPolicies(object.BackendTLSPolicy, func(c *incremental.Cell, o object.Object) policy.Result {
		return u.backendTLS.Evaluate(c, o, u.gatewaysUsing)
	})
	reportSet := incremental.NewFormula(s, u.reportSet) // before Gateways, which count them
	u.entries.Root(object.GatewayClass, incremental.NewFormula(s, u.reportClass))
	u.entries.Root(object.Gateway, u.parent, incremental.NewFormula(s, u.askFront), incremental.NewFormula(s, u.reportGateway))
	u.entries.Root(object.ListenerSet, u.set, reportSet)
	reportRoute := incremental.NewFormula(s, u.reportRoute)
	for _, k := range u.config.RouteKinds {
		u.entries.RootByKey(k.Kind, reportRoute)
	}
	u.entries.Root(object.MeshConfig, incremental.NewFormula(s, u.reportMeshConfig))
}

// Settle computes everything that the objects set since the last Settle reach.
func (u *Units) Settle() { u.sheet.Settle() }

// Runs is the number of units computed so far.
func (u *Units) Runs() int { return u.sheet.Runs() }

// Changes is what came out differently, in no order.
type Changes struct {
	Resources []incremental.Change[Resource, *resource.Resource]
	Statuses  []incremental.Change[object.Key, report.Status]
	Fronts    []incremental.Change[key.Name, infra.Front]
}

// Drain hands out what has changed since the last Drain.
func (u *Units) Drain() Changes {
	return Changes{Resources: u.world.Drain(), Statuses: u.statuses.Drain(), Fronts: u.fronts.Drain()}
}
