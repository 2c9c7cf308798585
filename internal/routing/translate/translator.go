// Package translate assembles the routing graph. It computes Gateways and listeners, and connects them
// to the collections of the packages shown in brackets:
//
// # DIAGRAM
//
// All collections read objects from package store. The status collections come last, because they read
// the others. Call Set and Delete to change objects, then Recompute, then Drain.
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

// Config holds the installation settings. See routing.Config for details.
type Config struct {
	RouteKinds       route.Kinds
	Features         []gatewayv1.SupportedFeature
	ControllerName   string
	ReleaseNamespace string
	Address          string // IP that listeners bind
	AccessLogPath    string // empty disables the access log
	TrustFile        string // path of the system CA bundle on each proxy, if any
	Site             gateway.Site
	Fronts           bool // a Service supplies each Gateway's bound ports and addresses
	Pooled           bool // the shared proxies serve every Gateway, without Services
	System           meshconfig.System
	Collector        rtds.Collector
	// SharedMemory is the quota of each namespace on a shared proxy, in bytes. Zero means no quota.
	SharedMemory int64
}

// Resource identifies a resource within a scope.
type Resource = key.Placed[resource.Name]

// Units holds all collections of the routing graph. It is not safe for concurrent use.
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

	// Indexes that many nodes contribute to.
	claims   incremental.Group[claim, key.Name, int64]                     // competing Gateways and their creation times
	sets     incremental.Group[key.Name, key.Name, *gatewayv1.ListenerSet] // by parent Gateway
	ports    incremental.Group[key.Port, string, none]                     // listener IDs by port
	patterns incremental.Group[pattern, string, none]                      // listener ID by port and hostname
	joined   incremental.Group[key.Name, key.Name, none]                   // accepted ListenerSets by Gateway
	secrets  incremental.Group[key.Placed[key.Name], string, none]         // tables and clusters by Secret
	users    incremental.Group[key.Name, route.Use, none]                  // by Service
	trusts   incremental.Group[key.Placed[key.Name], string, none]         // clusters by BackendTLSPolicy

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

// New returns a Translator without objects.
func New(c Config) *Units {
	u := &Units{config: c}
	u.makeFormulas()
	return u
}

// makeFormulas creates the collections in dependency order: each may read only earlier ones.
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

// Settle recomputes the nodes affected by Set and Delete since the previous call.
func (u *Units) Settle() { u.sheet.Settle() }

// Runs returns the total number of node computations.
func (u *Units) Runs() int { return u.sheet.Runs() }

// Changes holds the changed outputs, in unspecified order.
type Changes struct {
	Resources []incremental.Change[Resource, *resource.Resource]
	Statuses  []incremental.Change[object.Key, report.Status]
	Fronts    []incremental.Change[key.Name, infra.Front]
}

// Drain returns the changes since the previous call.
func (u *Units) Drain() Changes {
	return Changes{Resources: u.world.Drain(), Statuses: u.statuses.Drain(), Fronts: u.fronts.Drain()}
}
