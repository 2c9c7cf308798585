package main

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/api/validate/content"
	"k8s.io/apimachinery/pkg/api/validation"
	"k8s.io/apimachinery/pkg/labels"

	"aether.io/aether/internal/controller"
	"aether.io/aether/internal/controller/provision"
	"aether.io/aether/internal/controller/webhook"
	"aether.io/aether/internal/identity/ca"
	cakube "aether.io/aether/internal/identity/ca/kube"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/healthz"
	"aether.io/aether/internal/process/otlpflag"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/meshquota"
	sourcekube "aether.io/aether/internal/source/kube"
)

// flags holds the command line. Most flags are bound directly to configuration fields.
type flags struct {
	common     controller.Config
	cluster    controller.ClusterConfig
	standalone controller.StandaloneConfig

	kubeconfig      string
	proxyTemplate   string
	sharedMemory    string
	meshMemory      string
	caMode          string
	watchNamespaces []string
	metricsEnabled  bool
	dedicated       bool
	spireEnabled    bool
	debug           bool
}

// Values of --discovery-ca-mode.
const (
	caAuto     = "auto"
	caExternal = "external"
)

// environmentNames maps flags to the environment variables that supply their defaults.
var environmentNames = map[string]string{ //nolint:gosec // variable names, not credentials
	"discovery-ca-mode":           "COXSWAIN_DISCOVERY_CA_MODE",
	"discovery-ca-secret":         "COXSWAIN_DISCOVERY_CA_SECRET",
	"discovery-port":              "COXSWAIN_DISCOVERY_PORT",
	"discovery-bootstrap-port":    "COXSWAIN_DISCOVERY_BOOTSTRAP_PORT",
	"discovery-ca-lifetime":       "COXSWAIN_DISCOVERY_CA_LIFETIME",
	"discovery-ca-step-deadline":  "COXSWAIN_DISCOVERY_CA_STEP_DEADLINE",
	"discovery-ca-bundle-refresh": "COXSWAIN_DISCOVERY_CA_BUNDLE_REFRESH",
	"discovery-svid-ttl":          "COXSWAIN_DISCOVERY_SVID_TTL",
	"discovery-trust-domain":      "COXSWAIN_DISCOVERY_TRUST_DOMAIN",
}

func (f *flags) register(cmd *cobra.Command) {
	s := cmd.Flags()
	s.StringVar(&f.standalone.Directory, "directory", "", "standalone: directory of manifests to serve; if empty, read configuration from a cluster")
	s.StringVar(&f.standalone.StateDir, "state-dir", "", "standalone: directory for the CA, statuses and other persisted state")
	s.StringVar(&f.kubeconfig, "kubeconfig", "", "cluster: path to a kubeconfig file; if empty, use the in-cluster configuration")
	s.StringVar(&f.cluster.SharedProxySelector, "shared-proxy-selector", "app.kubernetes.io/component=shared-proxy", "cluster: labels of the shared proxy pods")
	s.BoolVar(&f.cluster.Mesh, "mesh-enabled", false, "cluster: run the service mesh: watch pods, serve the node agents and sign SVIDs for meshed pods")
	s.StringVar((*string)(&f.common.MeshAccess), "mesh-default-access", string(mesh.DefaultAllow), "cluster: default of the label aether.io/default-access; allow, audit or deny the calls to pods that no AccessPolicy isolates")
	s.BoolVar(&f.common.NoPlaintextPorts, "mesh-forbid-plaintext-ports", false, "cluster: ignore the plaintextPorts of AccessPolicies, and report that in their status")
	s.StringVar((*string)(&f.common.MeshHTTP), "mesh-http", string(mesh.HTTPDeclared), "cluster: default of the label aether.io/http; declared handles every Service port that declares HTTP as HTTP, and on-demand carries it as TCP until a route or telemetry needs HTTP")
	s.StringSliceVar(&f.common.MeshExcludedRuntimeClasses, "mesh-excluded-runtime-classes", nil, "cluster: comma-separated names of the RuntimeClasses whose pods stay outside the mesh, such as those of gVisor and Kata Containers")
	s.StringVar(&f.cluster.AgentSelector, "agent-selector", "app.kubernetes.io/component=agent", "cluster: labels of the mesh agent pods")
	s.StringVar(&f.cluster.RegistrarSelector, "registrar-selector", "app.kubernetes.io/component=registrar", "cluster: labels of the mesh registrar pods")
	s.BoolVar(&f.cluster.DetachAgents, "detach-draining-agents", false,
		"cluster: let rollouts finish while old mesh agents drain; needs patch and delete on the pods of the release namespace")
	s.StringVar(&f.cluster.StartupTaint, "startup-taint", "", "cluster: key of a taint to remove from each node once its mesh agent is Ready; if empty, the controller needs no permission on nodes")
	s.StringVar(&f.proxyTemplate, "proxy-template", "", "cluster: file with the shared proxies' pod template, used as the base for dedicated proxies; if empty, dedicated Gateways are disabled")
	s.StringVar(&f.meshMemory, "mesh-memory", resource.NewQuantity(meshquota.Default, resource.BinarySI).String(), "per-namespace quota for the estimated memory that Services and their routes use on each node of the mesh, as a Kubernetes quantity; 0 means unlimited")
	s.StringVar(&f.sharedMemory, "shared-proxy-memory", resource.NewQuantity(routing.DefaultSharedMemory, resource.BinarySI).String(), "per-namespace quota for the estimated memory that routes use in each shared Envoy, as a Kubernetes quantity; 0 means unlimited")
	s.IntVar(&f.common.SharedProxyListeners, "shared-proxy-listeners", routing.DefaultSharedListeners, "per-namespace quota for the listeners of Gateways and ListenerSets on the shared proxies; 0 means unlimited")
	s.IntVar(&f.common.SharedProxyCertificates, "shared-proxy-certificates", routing.DefaultSharedCertificates, "per-namespace quota for the certificateRefs of those listeners; 0 means unlimited")
	s.BoolVar(&f.dedicated, "dedicated-gateways", true, "cluster: run dedicated proxies for Gateways that ask for them; if false, the controller needs no permission to manage workloads")
	s.DurationVar(&f.cluster.ProxyOverlap, "proxy-overlap", provision.DefaultOverlap, "cluster: how long to publish both addresses after a Gateway moves between shared and dedicated proxies; the old address is then served for another fifth of this time")
	s.Func("host-port-gateway", "cluster: the Gateway, as `NAMESPACE/NAME`, whose ports 80 and 443 get the traffic of the shared proxies' host ports", f.setHostPortGateway)
	s.StringVar(&f.caMode, "discovery-ca-mode", caAuto, "cluster: "+caAuto+" creates and rotates the CA Secret; "+caExternal+" waits for you to provide it")
	s.StringVar(&f.cluster.CASecret, "discovery-ca-secret", cakube.DefaultSecret, "cluster: Secret in the release namespace that holds the CA")
	s.StringVar(&f.cluster.DiscoveryAddress, "discovery-bind", "", "cluster: IP address for the discovery listeners; if empty, listen on all addresses")
	s.Uint16Var(&f.cluster.StreamPort, "discovery-port", 50051, "cluster: port of the stream listener")
	s.Uint16Var(&f.cluster.BootstrapPort, "discovery-bootstrap-port", 50052, "cluster: port of the bootstrap listener")
	s.Uint16Var(&f.cluster.InspectPort, "inspect-port", 8083, "cluster: loopback port of the read-only admin API")
	s.BoolVar(&f.metricsEnabled, "metrics-enabled", true, "cluster: serve /metrics on --metrics-bind-address")
	s.StringVar(&f.cluster.MetricsAddress, "metrics-bind-address", "", "cluster: host:port for /metrics; disabled if empty")
	s.StringVar(&f.cluster.HealthAddress, "health-probe-bind-address", "", "cluster: host:port for /healthz and /readyz; disabled if empty")
	s.StringVar(&f.cluster.Webhook.Address, "webhook-bind-address", "", "cluster: host:port for the admission webhook; disabled if empty")
	s.StringVar(&f.cluster.Webhook.CertificateDir, "webhook-certificate-dir", "", "cluster: directory with "+webhook.CertFile+" and "+webhook.KeyFile+" for the webhook, reloaded on change; if empty, the discovery CA issues a certificate for --webhook-server-name")
	s.StringVar(&f.cluster.Webhook.Configuration, "webhook-configuration", "", "cluster: ValidatingWebhookConfiguration whose caBundle the leader maintains, provided it has the annotation "+webhook.Annotation+": "+webhook.AnnotationValue)
	s.StringVar(&f.cluster.Webhook.ServerName, "webhook-server-name", "", "cluster: DNS name that API servers use to call the webhook; required unless --webhook-certificate-dir is set")
	s.BoolVar(&f.spireEnabled, "spire-enabled", false, "cluster: use this workload's SVID from SPIRE as the webhook certificate, and leave the SVIDs of the mesh to SPIRE")
	s.StringVar(&f.cluster.SPIRETrustDomain, "spire-trust-domain", "", "cluster: trust domain of the mesh; required with both --spire-enabled and --mesh-enabled")
	s.StringVar(&f.cluster.Webhook.SPIRESocket, "spire-workload-socket", "", "cluster: address of the SPIRE Workload API, as unix:///path")
	s.BoolVar(&f.cluster.LeaderElect, "leader-elect", true, "cluster: elect one replica to write to the API server; disable only when running a single replica")
	s.StringVar(&f.common.ListenerAddress, "bind", "127.0.0.1", "IP address that Gateway listeners bind")
	s.Uint32Var(&f.common.PortOffset, "port-offset", 0, "offset added to every Gateway listener port")
	s.StringVar(&f.common.ReleaseNamespace, "release-namespace", "aether-system", "namespace of this release; all other namespaces inherit from its MeshConfig")
	s.StringVar(&f.cluster.ReleaseName, "release-name", "aether", "cluster: name of this release, used in the ConfigMap names <name>-mesh-config and <name>-seeded")
	s.StringVar(&f.cluster.GatewayClass, "gateway-class", "coxswain", "cluster: name of this release's GatewayClass; with --watch-namespaces, other classes are ignored")
	s.StringSliceVar(&f.watchNamespaces, "watch-namespaces", nil, "cluster: namespaces to manage in addition to the release namespace; if empty, manage all")
	s.BoolVar(&f.cluster.SeedMeshConfig, "seed-mesh-config", false, "cluster: create an empty MeshConfig named default in the release namespace once, and record that in ConfigMap <release-name>-seeded")
	s.StringVar(&f.common.AccessLog, "access-log", "", "file that proxies write access logs to, as JSON lines; disabled if empty")
	s.StringVar(&f.common.SystemCAFile, "system-ca-file", "/etc/ssl/certs/ca-certificates.crt", "PEM file on the proxies with the CA certificates for BackendTLSPolicies that set wellKnownCACertificates: System; if empty, such policies are rejected")
	s.IntVar(&f.standalone.StreamFD, "stream-fd", 0, "standalone: inherited file descriptor of the stream listener")
	s.IntVar(&f.standalone.BootstrapFD, "bootstrap-fd", 0, "standalone: inherited file descriptor of the bootstrap listener")
	s.DurationVar(&f.common.CALifetime, "discovery-ca-lifetime", 87600*time.Hour, "lifetime of a newly created CA, which is rotated after two thirds of it")
	s.DurationVar(&f.common.CAStepDeadline, "discovery-ca-step-deadline", 0, "how long each step of a CA rotation waits for clients; if 0, as long as --discovery-svid-ttl")
	s.DurationVar(&f.common.CABundleRefresh, "discovery-ca-bundle-refresh", ca.DefaultBundleRefresh, "longest time that a kubelet takes to update the mounted trust bundle; a CA rotation waits this long before it changes server certificates")
	s.DurationVar(&f.common.SVIDTTL, "discovery-svid-ttl", 24*time.Hour, "lifetime of SVIDs and server certificates, which are renewed about halfway through")
	s.StringVar(&f.common.TrustDomain, "discovery-trust-domain", "cluster.local", "SPIFFE trust domain; the proxies must use the same one")
	s.DurationVar(&f.common.AckDeadline, "ack-deadline", 30*time.Second, "how long a proxy may take to acknowledge an update before it is reported as lagging")
	f.common.OTLP.Register(s, otlpflag.Help{
		Enabled: "Required for the access log and tracing defaults that MeshConfigs inherit", Logs: "Also the MeshConfig default for exporting access logs",
		TraceExport: "Also the MeshConfig default for exporting request traces", SampleRate: "Also the MeshConfig default for the fraction of requests to trace",
	})
	s.StringVar(&f.common.OTLP.CASource, otlpflag.ControllerCAFlag, "", "ConfigMap in the release namespace whose ca.crt verifies the collector's certificate; if empty, use the system CA certificates")
	registerLimitStore(s, &f.common.LimitStore)
	s.BoolVar(&f.debug, "debug", false, "enable debug logging")
	cmd.MarkFlagsRequiredTogether("directory", "state-dir", "stream-fd", "bootstrap-fd")
	for _, name := range []string{
		"kubeconfig", "shared-proxy-selector", "proxy-template", "proxy-overlap", "dedicated-gateways", "discovery-ca-mode", "discovery-ca-secret", "discovery-bind",
		"discovery-port", "discovery-bootstrap-port", "inspect-port", "metrics-bind-address", "health-probe-bind-address", "leader-elect",
		"detach-draining-agents", "host-port-gateway",
		"release-name", "gateway-class", "watch-namespaces", "seed-mesh-config", "mesh-enabled", "mesh-http", "mesh-default-access", "mesh-excluded-runtime-classes", "agent-selector", "registrar-selector", "startup-taint", "metrics-enabled",
		"webhook-bind-address", "webhook-certificate-dir", "webhook-configuration", "webhook-server-name", "spire-enabled", "spire-workload-socket", "spire-trust-domain",
	} {
		cmd.MarkFlagsMutuallyExclusive("directory", name)
	}
}

// watched returns the watched namespaces, sorted, or nil for all.
func (f *flags) watched() []string {
	if len(f.watchNamespaces) == 0 {
		return nil
	}
	out := append(slices.Clone(f.watchNamespaces), f.common.ReleaseNamespace)
	slices.Sort(out)
	return slices.Compact(out)
}

// environment sets flags from environment variables, unless they were given on the command line.
func (f *flags) environment(lookup func(string) (string, bool), s *pflag.FlagSet) error {
	for flag, name := range environmentNames {
		value, ok := lookup(name)
		if !ok || s.Changed(flag) {
			continue
		}
		if err := s.Set(flag, value); err != nil {
			return fmt.Errorf("%s=%q: %w", name, value, err)
		}
	}
	return nil
}

// check validates the flag values and parses the memory quotas.
func (f *flags) check() error {
	var errs []error
	rejectIf := func(bad bool, text string, args ...any) {
		if bad {
			errs = append(errs, fmt.Errorf(text, args...))
		}
	}
	rejectIf(f.caMode != caAuto && f.caMode != caExternal, "--discovery-ca-mode %q is neither %s nor %s", f.caMode, caAuto, caExternal)
	rejectIf(!f.common.MeshAccess.IsValid(), "--mesh-default-access %q is not %s, %s or %s", f.common.MeshAccess, mesh.DefaultAllow, mesh.DefaultAudit, mesh.DefaultDeny)
	rejectIf(!f.common.MeshHTTP.IsValid(), "--mesh-http %q is neither %s nor %s", f.common.MeshHTTP, mesh.HTTPDeclared, mesh.HTTPOnDemand)
	rejectIf(f.cluster.DiscoveryAddress != "" && net.ParseIP(f.cluster.DiscoveryAddress) == nil, "--discovery-bind %q is not an IP address", f.cluster.DiscoveryAddress)
	for name, address := range map[string]string{"metrics-bind-address": f.cluster.MetricsAddress, "health-probe-bind-address": f.cluster.HealthAddress, "webhook-bind-address": f.cluster.Webhook.Address} {
		if address != "" {
			err := healthz.ValidateAddress(address)
			rejectIf(err != nil, "--%s: %w", name, err)
		}
	}
	rejectIf(len(validation.NameIsDNSSubdomain(f.cluster.ReleaseName, false)) > 0, "--release-name %q is not a valid object name", f.cluster.ReleaseName)
	rejectIf(len(validation.NameIsDNSSubdomain(f.cluster.GatewayClass, false)) > 0, "--gateway-class %q is not a valid object name", f.cluster.GatewayClass)
	for _, n := range f.watchNamespaces {
		rejectIf(len(validation.ValidateNamespaceName(n, false)) > 0, "--watch-namespaces: %q is not a valid namespace name", n)
	}
	rejectIf(len(f.watched()) > sourcekube.MaxNamespaces, "--watch-namespaces: %d namespaces, including the release namespace, exceed the limit of %d", len(f.watched()), sourcekube.MaxNamespaces)
	rejectIf(f.cluster.ProxyOverlap <= 0, "--proxy-overlap %s is not positive", f.cluster.ProxyOverlap)
	memory, err := resource.ParseQuantity(f.sharedMemory)
	rejectIf(err != nil || memory.Sign() < 0, "--shared-proxy-memory %q must be a non-negative quantity, such as 256Mi", f.sharedMemory)
	f.common.SharedProxyMemory = memory.Value()
	memory, err = resource.ParseQuantity(f.meshMemory)
	rejectIf(err != nil || memory.Sign() < 0, "--mesh-memory %q must be a non-negative quantity, such as 256Mi", f.meshMemory)
	f.common.MeshMemory = memory.Value()
	rejectIf(f.common.SharedProxyListeners < 0, "--shared-proxy-listeners %d is negative", f.common.SharedProxyListeners)
	rejectIf(f.common.SharedProxyCertificates < 0, "--shared-proxy-certificates %d is negative", f.common.SharedProxyCertificates)
	domain, err := svid.ParseTrustDomain(f.common.TrustDomain)
	rejectIf(err != nil, "--discovery-trust-domain: %w", err)
	if err == nil {
		_, err = svid.ControllerID(domain, f.common.ReleaseNamespace)
		rejectIf(err != nil, "--release-namespace: %w", err)
	}
	_, err = labels.ConvertSelectorToLabelsMap(f.cluster.SharedProxySelector)
	rejectIf(err != nil, "--shared-proxy-selector: %w", err)
	_, err = labels.ConvertSelectorToLabelsMap(f.cluster.AgentSelector)
	rejectIf(err != nil, "--agent-selector: %w", err)
	rejectIf(f.cluster.Mesh && f.cluster.AgentSelector == "", "--mesh-enabled needs --agent-selector")
	_, err = labels.ConvertSelectorToLabelsMap(f.cluster.RegistrarSelector)
	rejectIf(err != nil, "--registrar-selector: %w", err)
	rejectIf(f.cluster.Mesh && f.cluster.RegistrarSelector == "", "--mesh-enabled needs --registrar-selector")
	rejectIf(f.cluster.DetachAgents && !f.cluster.Mesh, "--detach-draining-agents needs --mesh-enabled")
	if key := f.cluster.StartupTaint; key != "" {
		rejectIf(!f.cluster.Mesh, "--startup-taint needs --mesh-enabled")
		rejectIf(len(content.IsLabelKey(key)) > 0, "--startup-taint %q is not a valid taint key, such as aether.io/agent-not-ready", key)
	}
	rejectIf(net.ParseIP(f.common.ListenerAddress) == nil, "--bind %q is not an IP address", f.common.ListenerAddress)
	rejectIf(f.common.PortOffset > 65534, "--port-offset %d is not in 0..65534", f.common.PortOffset)
	rejectIf(f.common.CALifetime <= 0, "--discovery-ca-lifetime %s is not positive", f.common.CALifetime)
	rejectIf(f.common.CAStepDeadline < 0, "--discovery-ca-step-deadline %s is negative", f.common.CAStepDeadline)
	rejectIf(f.common.CABundleRefresh <= 0, "--discovery-ca-bundle-refresh %s is not positive", f.common.CABundleRefresh)
	rejectIf(f.common.SVIDTTL < time.Minute, "--discovery-svid-ttl %s is shorter than a minute", f.common.SVIDTTL)
	rejectIf(f.common.AckDeadline <= 0, "--ack-deadline %s is not positive", f.common.AckDeadline)
	rejectIf(f.cluster.Webhook.Address != "" && f.cluster.Webhook.CertificateDir == "" && (f.cluster.Webhook.ServerName == "" || f.cluster.Webhook.Configuration == ""),
		"--webhook-bind-address needs --webhook-certificate-dir, or --webhook-server-name and --webhook-configuration")
	rejectIf(f.spireEnabled != (f.cluster.Webhook.SPIRESocket != ""), "--spire-enabled and --spire-workload-socket must be set together")
	rejectIf((f.spireEnabled && f.cluster.Mesh) != (f.cluster.SPIRETrustDomain != ""), "--spire-trust-domain must be set if, and only if, both --spire-enabled and --mesh-enabled are")
	_, err = svid.ParseTrustDomain(f.cluster.SPIRETrustDomain)
	rejectIf(f.cluster.SPIRETrustDomain != "" && err != nil, "--spire-trust-domain: %w", err)
	rejectIf(f.spireEnabled && f.cluster.Webhook.CertificateDir != "", "--webhook-certificate-dir and --spire-enabled cannot be used together")
	if err := f.common.OTLP.Check(); err != nil {
		errs = append(errs, err)
	}
	errs = append(errs, checkLimitStore(f.common.LimitStore))
	return errors.Join(errs...)
}

func (f *flags) setHostPortGateway(text string) error {
	n, valid := key.ParseName(text)
	if !valid {
		return errors.New("must be NAMESPACE/NAME")
	}
	f.cluster.HostPortGateway = n
	return nil
}
