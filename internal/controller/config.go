package controller

import (
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/controller/provision/workload"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/process/otlpflag"
	"aether.io/aether/internal/process/telemetry"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/key"
)

// Config configures a controller. Exactly one of Cluster and Standalone must be set.
type Config struct {
	Cluster    *ClusterConfig
	Standalone *StandaloneConfig

	ReleaseNamespace string // namespace whose MeshConfig all others inherit from
	Hostname         string // name of this replica; the pod name in a cluster

	MeshHTTP   mesh.HTTPMode      // mode of the namespaces that lack the label aether.io/http; empty means declared
	MeshAccess mesh.DefaultAccess // default of the namespaces that lack the label aether.io/default-access; empty means allow
	// NoPlaintextPorts ignores the plaintextPorts of AccessPolicies.
	NoPlaintextPorts bool

	MeshExcludedRuntimeClasses []string // names of the RuntimeClasses whose pods stay outside the mesh

	ListenerAddress   string // IP address that Gateway listeners bind
	PortOffset        uint32 // added to every Gateway listener port
	AccessLog         string // access log path on the proxies; empty disables it
	SystemCAFile      string // path of the system CA certificates on the proxies
	SharedProxyMemory int64  // per-namespace route quota on shared proxies, in bytes; 0 is unlimited
	MeshMemory        int64  // per-namespace quota for Services and their routes on each node, in bytes; 0 is unlimited

	SharedProxyListeners    int // per-namespace listener quota on shared proxies; 0 is unlimited
	SharedProxyCertificates int // per-namespace quota of certificateRefs on shared proxies; 0 is unlimited

	TrustDomain     string        // SPIFFE trust domain of the discovery channel
	CALifetime      time.Duration // lifetime of a newly created CA
	CAStepDeadline  time.Duration // how long a step of a CA rotation waits for clients; 0 means SVIDTTL
	CABundleRefresh time.Duration // longest time until pods mount a changed trust bundle
	SVIDTTL         time.Duration // lifetime of SVIDs and server certificates
	AckDeadline     time.Duration // how long a proxy may take to acknowledge an update

	OTLP otlpflag.Flags // OpenTelemetry collector, and the defaults that MeshConfigs inherit

	// LimitStore is the Valkey or Redis for shared rate limits. It is optional.
	LimitStore routing.LimitStore

	OnSynced func() // optional; called once, after the source's initial list is applied

	Log       *slog.Logger         // required
	Metrics   *prometheus.Registry // required
	Telemetry *telemetry.Telemetry // required
}

// ClusterConfig holds the settings for running in a Kubernetes cluster.
type ClusterConfig struct {
	Client         *rest.Config // required
	ReleaseName    string       // prefix of the release's ConfigMap names
	GatewayClass   string       // name of the release's GatewayClass
	Namespaces     []string     // watched namespaces, sorted, including the release's; nil means all
	LeaderElect    bool         // false assumes that this is the only replica
	SeedMeshConfig bool         // create the default MeshConfig once

	SharedProxySelector string             // labels of the shared proxy pods, as key=value pairs
	ProxyTemplate       *workload.Template // nil disables dedicated Gateways
	SharedOnly          bool               // disable dedicated Gateways, and every request that needs their RBAC permissions
	ProxyOverlap        time.Duration      // see [provision.DefaultOverlap]
	HostPortGateway     key.Name           // see [provision.Config]

	Mesh              bool   // run the service mesh
	AgentSelector     string // labels of the agent pods, as key=value pairs
	RegistrarSelector string // labels of the registrar pods, as key=value pairs
	DetachAgents      bool   // detach draining agent pods from their DaemonSet
	StartupTaint      string // key of the taint to remove from nodes whose agent is Ready; empty for none
	SPIRETrustDomain  string // trust domain of the mesh if SPIRE issues its SVIDs; empty means the built-in CA

	CASecret   string // Secret in the release namespace that holds the CA
	ExternalCA bool   // wait for CASecret instead of creating it

	DiscoveryAddress string // IP address of the discovery listeners; empty means all
	StreamPort       uint16
	BootstrapPort    uint16
	InspectPort      uint16 // admin API, on loopback
	MetricsAddress   string // host:port; empty disables the listener
	HealthAddress    string // host:port; empty disables the listener

	Webhook WebhookConfig
}

// WebhookConfig configures the admission webhook. The discovery CA issues its certificate unless
// SPIRESocket or CertificateDir is set.
type WebhookConfig struct {
	Address        string // host:port; empty disables the webhook
	Configuration  string // name of the ValidatingWebhookConfiguration
	ServerName     string // DNS name that API servers call
	SPIRESocket    string // address of the SPIRE Workload API
	CertificateDir string // directory containing tls.crt and tls.key
}

// StandaloneConfig holds the settings for running without Kubernetes.
type StandaloneConfig struct {
	Directory   string // directory of manifests to serve
	StateDir    string // directory for the CA, statuses and other persisted state
	StreamFD    int    // inherited listening socket for discovery streams
	BootstrapFD int    // inherited listening socket for bootstrap requests
}

// mesh reports whether the service mesh is enabled.
func (c *Config) mesh() bool { return c.Cluster != nil && c.Cluster.Mesh }

// spireMesh reports whether SPIRE issues the SVIDs of the mesh.
func (c *Config) spireMesh() bool { return c.mesh() && c.Cluster.SPIRETrustDomain != "" }

// meshTrustDomain returns the trust domain in the SPIFFE IDs of meshed pods.
func (c *Config) meshTrustDomain() string {
	if c.spireMesh() {
		return c.Cluster.SPIRETrustDomain
	}
	return c.TrustDomain
}

// sharedOnly reports whether dedicated Gateways are disabled.
func (c *Config) sharedOnly() bool { return c.Cluster != nil && c.Cluster.SharedOnly }

// namespaces returns the watched namespaces, or nil for all.
func (c *Config) namespaces() []string {
	if c.Cluster == nil {
		return nil
	}
	return c.Cluster.Namespaces
}

// system returns the defaults that MeshConfigs inherit.
func (c *Config) system() meshconfig.System {
	return meshconfig.System{
		OTelEnabled: c.OTLP.Enabled, OTelEndpoint: c.OTLP.Endpoint, OTelLogs: c.OTLP.Logs,
		TraceSampleRate: c.OTLP.SampleRate, TraceExport: c.OTLP.TraceExport,
	}
}
