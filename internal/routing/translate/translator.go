// Package translate assembles the routing graph. It computes Gateways and listeners, and connects them
// to the collections of the packages shown in brackets. An arrow leads to what a collection determines:
//
//	class, set ─► candidate ─► gateway, owner ─► parent ─┬─► listener ─► envoyListener, tcpProxy ─► resources
//	                                                     │      └─► Secrets [credential] ─────────► resources
//	                                                     ├─► runtime layers [rtds] ───────────────► resources
//	                                                     └─► routeParent, which routes attach to
//
//	routeParent, listener ───┬─► [route] ─┬─► hosts, route scopes [table] ────────────────────────► resources
//	[routepolicy] ───────────┤            ├─► layer 4 targets, for envoyListener and tcpProxy
//	[ingress] ───────────────┤            ├─► hostTLS, for envoyListener and tcpProxy
//	Services [meshroute] ────┘            ├─► routes of Service ports [meshroute] ────────────────► resources
//	                                      └─► backends [cluster] ─┬───────────────────────────────► resources
//	                                                              └─► CA bundles [backendtls] ────► resources
//
//	namespaces, pods, pod policies [workload] ────────────────────────────────────────────────────► resources
//	gateway, owner ───────────────────────────────────────────────────────────────────────────────► infrastructure
//
// The values of gateway and listener change with every ListenerSet. Collections with many nodes for a Gateway
// therefore read settings, declarations and listenerPart instead.
//
// All collections read objects from package store. The status collections come last, because they read
// the others. Call Set and Delete to change objects, then Recompute, then Drain.
package translate

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/backendtls"
	"aether.io/aether/internal/routing/cluster"
	"aether.io/aether/internal/routing/credential"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/gatewayapi"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/meshroute"
	"aether.io/aether/internal/routing/policy"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/route"
	"aether.io/aether/internal/routing/routepolicy"
	"aether.io/aether/internal/routing/rtds"
	"aether.io/aether/internal/routing/store"
	"aether.io/aether/internal/routing/table"
	"aether.io/aether/internal/routing/workload"
)

// Config holds the installation settings. See routing.Config for details.
type Config struct {
	RouteKinds       route.Kinds
	RoutePolicyKinds routepolicy.Kinds
	Features         []gatewayapi.Feature
	ControllerName   string
	ReleaseNamespace string
	Address          string // IP that listeners bind
	AccessLogPath    string // empty disables the access log
	TrustFile        string // path of the system CA bundle on each proxy, if any
	Exposure         gateway.Exposure
	GatewayServices  bool // a Service supplies each Gateway's bound ports and addresses
	Standalone       bool // the shared proxies serve every Gateway, without Services
	Guard            backend.Guard
	WithoutPods      bool
	System           meshconfig.System
	Collector        rtds.Collector
	// SharedMemory is the quota of each namespace on a shared proxy, in bytes. Zero means no quota.
	SharedMemory int64
	// SharedListeners and SharedCertificates limit their number in each namespace. Zero means no quota.
	SharedListeners, SharedCertificates int
	// SharedWorkers is the number of workers in each shared Envoy, or 0 if it is unknown.
	SharedWorkers int
	Mesh          bool               // the service mesh is enabled, and the store holds Pods
	MeshMemory    int64              // the quota of each namespace on each node, in bytes; 0 means none
	MeshHTTP      mesh.HTTPMode      // the mode of namespaces without the label
	MeshAccess    mesh.DefaultAccess // the default of namespaces without the label
	// NoPlaintextPorts ignores the plaintextPorts of AccessPolicies.
	NoPlaintextPorts bool
	// LimitStore is the store for shared rate limits.
	LimitStore LimitStore

	MeshExcludedRuntimeClasses []string

	TrustDomain string   // the trust domain in the SPIFFE IDs of pods
	Namespaces  []string // the watched namespaces; nil means all
}

// Resource identifies a resource within a scope.
type Resource = key.Scoped[resource.Name]

// Translator holds all collections of the routing graph. It is not safe for concurrent use.
//
// Translator and View are interfaces in order to hide the collections' types. The compiler instantiates
// a generic type again in every package that can reach it, which for these takes about 20 seconds each.
type Translator interface { //nolint:interfacebloat // see above
	// Set stores the entry for k.
	Set(k object.Key, e store.Entry)
	// Delete removes the entry for k.
	Delete(k object.Key)
	// Resource returns a published resource, or nil.
	Resource(at Resource) *resource.Resource
	// Recompute recomputes the nodes affected by Set and Delete since the previous call.
	Recompute()
	// Runs returns the total number of node computations.
	Runs() int
	// Drain returns the changes since the previous call.
	Drain() Changes
	// Inspect calls read with a view that is valid until read returns. Call it after Recompute.
	Inspect(read func(View))
}

type translator struct {
	config Config
	graph  incremental.Graph
	quotas []countQuota

	entries       *store.Entries
	namespaces    *workload.Namespaces
	credentials   *credential.Credentials
	ancestors     *policy.Ancestors
	backendTLS    *backendtls.Policies
	clusters      *cluster.Clusters
	routePolicies *routepolicy.Policies
	ingresses     *ingress.Ingresses
	routes        *route.Routes
	meshTables    *meshroute.Tables   // nil without the mesh
	meshServices  *meshroute.Services // nil without the mesh
	tables        *table.Tables
	layers        *rtds.Layers
	workloads     *workload.Records

	// Indexes that many nodes contribute to.
	claims       incremental.Group[claim, key.Name, int64]                     // competing Gateways and their creation times
	sets         incremental.Group[key.Name, key.Name, *gatewayv1.ListenerSet] // by parent Gateway
	ports        incremental.Group[key.Port, none, []key.Parent]               // the users of each port, in order of precedence
	patterns     incremental.Group[pattern, string, none]                      // listener ID by port and hostname, if the Gateway allows ListenerSets
	portPatterns incremental.Group[key.Port, string, string]                   // the same for the other Gateways
	acceptedSets incremental.Group[key.Name, key.Name, none]                   // accepted ListenerSets by Gateway
	secrets      incremental.Group[key.Scoped[key.Name], string, none]         // tables and clusters by Secret
	users        incremental.Group[key.Name, route.Use, none]                  // by Service
	caBundles    incremental.Group[key.Scoped[key.Name], string, none]         // clusters by BackendTLSPolicy

	// The listeners of each Gateway or ListenerSet alone.
	declarations incremental.Group[declarer, none, declaration]
	chainOwners  incremental.Group[key.Table, key.Parent, int] // the index of the chain's section in the declaration
	listenerPart *incremental.Collection[partKey, listener]

	// The routes of layer 4 listeners.
	forwardedHosts incremental.Group[key.Table, forwardedHost, none]
	forwards       incremental.Group[forward, none, []route.Target]
	tcpProxy       *incremental.Collection[forward, []resource.Name]

	// The TLS settings of Ingresses.
	hostChains    incremental.Group[key.Table, string, hostChain]
	httpsListener *incremental.Collection[key.Table, httpsListener]
	hostTLS       *incremental.Collection[key.Host, decidedTLS]

	class         *incremental.Collection[key.Name, class]
	candidate     *incremental.Collection[key.Name, resolvedGateway]
	gateway       *incremental.Collection[key.Name, resolvedGateway]
	settings      *incremental.Collection[key.Name, resolvedGateway]
	set           *incremental.Collection[key.Name, key.Name]
	owner         *incremental.Collection[claim, key.Name]
	parent        *incremental.Collection[key.Name, parent]
	routeParent   *incremental.Collection[key.Parent, route.Parent]
	listener      *incremental.Collection[key.Port, listener]
	tableChain    *incremental.Collection[key.Table, tableChain]
	managers      *incremental.Collection[managersKey, envoy.Managers]
	envoyListener *incremental.Collection[key.Port, []resource.Name]

	resources      incremental.Output[Resource, *resource.Resource]
	statuses       incremental.Output[object.Key, report.Status]
	infrastructure incremental.Output[key.Name, infra.Spec]
	overQuota      incremental.Output[object.Key, string]
}

type none = struct{}

// New returns a Translator without objects.
func New(c Config) Translator {
	tr := &translator{config: c, quotas: countQuotas(c)}
	tr.addCollections()
	return tr
}

// addCollections creates the collections in dependency order: each may read only earlier ones.
func (tr *translator) addCollections() {
	s := &tr.graph
	tr.entries = store.New(s)
	tr.namespaces = workload.NewNamespaces(s, tr.entries, tr.config.Mesh, mesh.Policy{
		ReleaseNamespace: tr.config.ReleaseNamespace, Watched: tr.config.Namespaces, ExcludedRuntimeClasses: tr.config.MeshExcludedRuntimeClasses,
	})
	tr.ingresses = ingress.New(s, tr.entries)
	tr.class = incremental.NewCollection(s, tr.computeClass)
	tr.ancestors = policy.NewAncestors(s, tr.entries, tr.config.ControllerName)
	tr.set = incremental.NewCollection(s, tr.computeSet)
	tr.candidate = incremental.NewCollection(s, tr.computeCandidate)
	tr.gateway = incremental.NewCollection(s, tr.computeGateway)
	tr.settings = incremental.NewCollection(s, tr.computeSettings)
	tr.owner = incremental.NewCollection(s, tr.computeOwner)
	tr.parent = incremental.NewCollection(s, tr.computeParent)
	tr.declarations.PinKeys(incremental.NewCollection(s, tr.registerSections))
	tr.routeParent = incremental.NewCollection(s, tr.computeRouteParent)
	tr.credentials = credential.New(s, tr.entries, tr.validation)
	tr.listenerPart = incremental.NewCollection(s, tr.computeListenerPart)
	tr.listener = incremental.NewCollection(s, tr.computeListener)
	tr.ports.PinKeys(tr.listener) // fills chainOwners before its readers run
	tr.backendTLS = backendtls.New(s, tr.entries, tr.credentials, tr.config.TrustFile)
	var peers *cluster.Mesh
	if tr.config.Mesh {
		peers = &cluster.Mesh{TrustDomain: tr.config.TrustDomain, Managed: tr.namespaces.Managed, WithoutPods: tr.config.WithoutPods}
		peers.SharedProxy = mesh.AccountIdentity(tr.config.TrustDomain, tr.config.ReleaseNamespace, infra.SharedProxyAccount)
	}
	tr.clusters = cluster.New(s, cluster.Config{
		Entries: tr.entries, Credentials: tr.credentials, Policies: tr.backendTLS, SharedWorkers: tr.config.SharedWorkers, Guard: tr.config.Guard, Mesh: peers,
		Settings: func(c *incremental.Node, n key.Name) gateway.Backends { return tr.gateway.Get(c, n).Backends },
		Tuning:   tr.tuning,
	})
	tr.routePolicies = routepolicy.New(s, routepolicy.Config{
		Kinds: tr.config.RoutePolicyKinds, Entries: tr.entries, Clusters: tr.clusters, ProxyProtocol: tr.proxyProtocol, Limits: tr.gatewayLimits,
		HasLimitStore: tr.config.LimitStore.Address != "",
	})
	tr.addRoutes(route.Config{
		Kinds: tr.config.RouteKinds, ControllerName: tr.config.ControllerName, SharedMemory: tr.config.SharedMemory,
		Entries: tr.entries, Clusters: tr.clusters, Policies: tr.routePolicies, Parent: tr.routeParent.Get, Listener: tr.listenerFor,
		Ingresses: tr.ingresses, Credentials: tr.credentials, Forward: tr.addForward, ForwardResources: tr.forwardResources,
		RouteScope: func(c *incremental.Node, h key.Host) []resource.Name { return tr.tables.Scope(c, h) },
		Serve: func(c *incremental.Node, h key.Host, k object.Key, matches []httprule.PackedMatch, final bool) {
			tr.tables.Routes.Put(c, h, k, table.Contribution{Matches: matches, Final: final, Origin: k})
		},
	})
	tr.tables = table.New(s, tr.tableUsage, tr.putOne)
	tr.httpsListener = incremental.NewCollection(s, tr.computeHTTPSListener)
	tr.hostTLS = incremental.NewCollection(s, tr.computeHostTLS)
	tr.routes.TLS.PinKeys(tr.hostTLS)
	tr.tableChain = incremental.NewCollection(s, tr.computeTableChain)
	tr.managers = incremental.NewCollection(s, tr.computeManagers)
	tr.envoyListener = incremental.NewCollection(s, tr.computeEnvoyListener)
	tr.tcpProxy = incremental.NewCollection(s, tr.computeTCPProxy)
	tr.layers = rtds.New(s, rtds.Config{
		ReleaseNamespace: tr.config.ReleaseNamespace, System: tr.config.System, Collector: tr.config.Collector,
	}, tr.entries, tr.putOne)
	tr.workloads = workload.New(s, workload.Config{
		Routed: tr.isRouted, TargetPorts: tr.clusters.TargetPorts, NoPlaintextPorts: tr.config.NoPlaintextPorts,
		Namespaces: tr.namespaces, Layers: tr.layers, TrustDomain: tr.config.TrustDomain, HTTP: tr.config.MeshHTTP, DefaultAccess: tr.config.MeshAccess, Put: tr.putOne,
	})

	tr.ports.PinKeys(tr.envoyListener)
	tr.forwards.PinKeys(tr.tcpProxy)
	tr.routes.Uses.PinKeys(incremental.NewCollection(s, tr.indexUse))
	tr.routes.Backends.PinKeys(incremental.NewCollection(s, tr.publishCluster))
	tr.routes.PolicyResources.PinKeys(incremental.NewCollection(s, tr.publishPolicyResource))
	tr.routePolicies.Services.PinKeys(incremental.NewCollection(s, tr.publishPortPolicies))
	tr.secrets.PinKeys(incremental.NewCollection(s, tr.publishSecret))
	tr.caBundles.PinKeys(incremental.NewCollection(s, tr.publishCABundle))

	// Policies come before Gateways, whose status lists the policies that have too many ancestors.
	tr.reportPolicies(object.BackendTLSPolicy, func(c *incremental.Node, o object.Object) policy.Result {
		return tr.backendTLS.Evaluate(c, o, tr.gatewaysUsing)
	})
	tr.reportRoutePolicies()
	reportSet := incremental.NewCollection(s, tr.reportSet) // before Gateways, which count them
	tr.entries.Root(object.GatewayClass, incremental.NewCollection(s, tr.reportClass))
	tr.entries.Root(object.Gateway, tr.candidate, tr.parent, incremental.NewCollection(s, tr.publishInfrastructure), incremental.NewCollection(s, tr.reportGateway))
	tr.entries.Root(object.ListenerSet, tr.set, reportSet)
	reportRoute := incremental.NewCollection(s, tr.reportRoute)
	for _, k := range tr.config.RouteKinds {
		tr.entries.RootByKey(k.Kind, reportRoute)
	}
	tr.reportIngresses()
	tr.entries.Root(object.MeshConfig, incremental.NewCollection(s, tr.reportMeshConfig))
	podPolicies := incremental.NewCollection(s, tr.reportPodPolicy)
	for _, kind := range workload.PolicyKinds() {
		tr.entries.RootByKey(kind, podPolicies)
	}
}

func (tr *translator) Recompute() { tr.graph.Recompute() }

func (tr *translator) Runs() int { return tr.graph.Runs() }

// Changes holds the changed outputs, in unspecified order.
type Changes struct {
	Resources      []incremental.Change[Resource, *resource.Resource]
	Statuses       []incremental.Change[object.Key, report.Status]
	Infrastructure []incremental.Change[key.Name, infra.Spec]
	OverQuota      []incremental.Change[object.Key, string]
}

func (tr *translator) Drain() Changes {
	return Changes{Resources: tr.resources.Drain(), Statuses: tr.statuses.Drain(), Infrastructure: tr.infrastructure.Drain(), OverQuota: tr.overQuota.Drain()}
}
