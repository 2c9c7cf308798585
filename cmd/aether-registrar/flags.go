package main

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spiffe/go-spiffe/v2/spiffeid"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/mesh/registrar"
	"aether.io/aether/internal/mesh/registrar/etcd"
	"aether.io/aether/internal/mesh/registrar/kube"
	"aether.io/aether/internal/process/healthz"
	"aether.io/aether/internal/process/otlpflag"
	"aether.io/aether/internal/routing/meshquota"
)

// The values of --registry-backend.
const (
	kubernetesBackend = "kubernetes"
	etcdBackend       = "etcd"
)

// flags holds the command line. Most flags are bound directly to config; complete parses the rest.
type flags struct {
	config registrar.Config
	kube   kube.Config
	etcd   etcd.Config
	otlp   otlpflag.Flags

	trustDomain, serverID string
	spireTrustDomain      string
	spireEnabled          bool
	backend               string
	meshMemory            string
	kubeconfig            string
	watchNamespaces       []string
	metricsEnabled        bool
	debug                 bool

	releaseNamespace string // the namespace in serverID
}

func (f *flags) register(cmd *cobra.Command) {
	s := cmd.Flags()
	s.StringVar(&f.config.PodName, "pod-name", "", "name of this pod; must match the token (required)")
	s.StringVar(&f.config.DiscoveryEndpoint, "discovery-endpoint", "", "URL of the controller's discovery stream, https://host:port (required)")
	s.StringVar(&f.config.BootstrapEndpoint, "discovery-bootstrap-endpoint", "", "URL of the controller's bootstrap service, https://host:port (required)")
	s.StringVar(&f.config.TokenPath, "discovery-sa-token-path", "/var/run/secrets/coxswain/discovery-token/token", "file with the ServiceAccount token that authenticates this pod to the controller")
	s.StringVar(&f.config.BundlePath, "discovery-ca-bundle-path", "/var/run/secrets/coxswain/trust-bundle/ca.crt", "file with the CA certificates that verify the controller")
	s.StringVar(&f.trustDomain, "discovery-trust-domain", "cluster.local", "trust domain; must match the controller's")
	s.StringVar(&f.serverID, "discovery-server-id", "", "SPIFFE ID of the controller; only agents in its namespace may subscribe (required)")
	s.StringVar(&f.config.GRPCAddress, "grpc-address", ":8443", "host:port on which to serve agents over mutual TLS")
	s.StringVar(&f.backend, "registry-backend", kubernetesBackend, "source of Services and endpoints: kubernetes for this cluster alone, or etcd to add the exported Services of other clusters")
	s.StringSliceVar(&f.etcd.Endpoints, "etcd-endpoints", nil, "URLs of the etcd members, https://host:port (required with --registry-backend=etcd)")
	s.StringVar(&f.etcd.TLS.CA, "etcd-ca-file", "/etc/aether/etcd/ca.crt", "PEM file with the CA certificates that verify etcd; read for each new connection")
	s.StringVar(&f.etcd.TLS.Cert, "etcd-cert-file", "/etc/aether/etcd/tls.crt", "PEM file with the client certificate for etcd; read for each new connection")
	s.StringVar(&f.etcd.TLS.Key, "etcd-key-file", "/etc/aether/etcd/tls.key", "PEM file with the key of --etcd-cert-file")
	s.DurationVar(&f.kube.SyncInterval, "sync-interval", kube.DefaultSyncInterval, "interval at which each watch is checked against the backend, and listed again if it is out of date; changes do not wait for it")
	s.StringVar(&f.kube.Join.ClusterName, "cluster-name", "aether", "name of this cluster in endpoint records and etcd keys; must be unique among the clusters that share an etcd")
	s.StringVar(&f.kube.Join.MeshDomain, "mesh-domain", "aether.internal", "DNS suffix of mesh hostnames, <service>.<namespace>.<mesh-domain>")
	s.StringVar(&f.meshMemory, "mesh-memory", resource.NewQuantity(meshquota.Default, resource.BinarySI).String(), "per-namespace quota for the estimated memory that Services use on each node, as a Kubernetes quantity; 0 means unlimited; must match the controller's")
	s.BoolVar(&f.spireEnabled, "spire-enabled", false, "SPIRE issues the SVIDs of pods; the registrar's own connections always use the built-in CA")
	s.StringVar(&f.spireTrustDomain, "spire-trust-domain", "", "trust domain of the mesh, if SPIRE issues its SVIDs; must match the controller's")
	s.StringVar(&f.kubeconfig, "kubeconfig", "", "path to a kubeconfig file; if empty, use the in-cluster configuration")
	s.StringSliceVar(&f.watchNamespaces, "watch-namespaces", nil, "namespaces to watch in addition to the release namespace; if empty, watch all")
	s.BoolVar(&f.metricsEnabled, "metrics-enabled", true, "serve /metrics on --metrics-bind-address")
	s.StringVar(&f.config.MetricsAddress, "metrics-bind-address", "", "host:port for /metrics; disabled if empty")
	s.StringVar(&f.config.HealthAddress, "health-probe-bind-address", "", "host:port for /healthz and /readyz; disabled if empty")
	s.Uint16Var(&f.config.InspectPort, "inspect-port", 8083, "loopback port of the read-only inspection API")
	f.otlp.Register(s, otlpflag.Help{})
	s.StringVar(&f.otlp.CASource, "otlp-ca-file", "", "PEM file with the CA certificates that verify the collector (requires --otlp-tls); if empty, use the system CA certificates")
	s.BoolVar(&f.debug, "debug", false, "enable debug logging")
	for _, name := range []string{"pod-name", "discovery-endpoint", "discovery-bootstrap-endpoint", "discovery-server-id"} {
		if err := cmd.MarkFlagRequired(name); err != nil {
			panic(err) // only if the flag is not registered above
		}
	}
}

// complete validates the flags and fills in the parsed fields.
func (f *flags) complete() error {
	var errs []error
	rejectIf := func(bad bool, text string, args ...any) {
		if bad {
			errs = append(errs, fmt.Errorf(text, args...))
		}
	}
	c := &f.config
	if !f.metricsEnabled {
		c.MetricsAddress = ""
	}
	err := healthz.ValidateAddress(c.GRPCAddress)
	rejectIf(err != nil, "--grpc-address: %w", err)
	err = healthz.ValidateAddress(c.MetricsAddress)
	rejectIf(c.MetricsAddress != "" && err != nil, "--metrics-bind-address: %w", err)
	err = healthz.ValidateAddress(c.HealthAddress)
	rejectIf(c.HealthAddress != "" && err != nil, "--health-probe-bind-address: %w", err)
	rejectIf(c.PodName == "", "--pod-name must not be empty")
	rejectIf(c.InspectPort == 0, "--inspect-port 0 is invalid: use a port from 1 to 65535")
	errs = append(errs, f.checkBackend())
	rejectIf(f.kube.SyncInterval <= 0, "--sync-interval %s is not positive", f.kube.SyncInterval)
	rejectIf(f.kube.Join.ClusterName == "", "--cluster-name must not be empty")
	rejectIf(len(validation.IsDNS1123Subdomain(f.kube.Join.MeshDomain)) > 0, "--mesh-domain %q is not a lower-case DNS name", f.kube.Join.MeshDomain)
	memory, err := resource.ParseQuantity(f.meshMemory)
	rejectIf(err != nil || memory.Sign() < 0, "--mesh-memory %q must be a non-negative quantity, such as 256Mi", f.meshMemory)
	f.kube.Join.Quota = memory.Value()
	for _, n := range f.watchNamespaces {
		rejectIf(len(validation.IsDNS1123Label(n)) > 0, "--watch-namespaces: %q is not a valid namespace name", n)
	}
	c.TrustDomain, err = svid.ParseTrustDomain(f.trustDomain)
	rejectIf(err != nil, "--discovery-trust-domain: %w", err)
	rejectIf(f.spireEnabled != (f.spireTrustDomain != ""), "--spire-enabled and --spire-trust-domain must be set together")
	_, err = svid.ParseTrustDomain(f.spireTrustDomain)
	rejectIf(f.spireTrustDomain != "" && err != nil, "--spire-trust-domain: %w", err)
	if c.ServerID, err = spiffeid.FromString(f.serverID); err == nil {
		f.releaseNamespace, _, err = svid.ParseServiceAccount(c.ServerID)
	}
	rejectIf(err != nil, "--discovery-server-id: %w", err)
	return errors.Join(append(errs, f.otlp.Check())...)
}

func (f *flags) checkBackend() error {
	switch f.backend {
	case kubernetesBackend:
		if len(f.etcd.Endpoints) > 0 {
			return errors.New("--etcd-endpoints has no effect without --registry-backend=etcd")
		}
	case etcdBackend:
		if err := etcd.CheckEndpoints(f.etcd.Endpoints); err != nil {
			return fmt.Errorf("--etcd-endpoints: %w", err)
		}
		if err := etcd.CheckClusterName(f.kube.Join.ClusterName); err != nil {
			return fmt.Errorf("--cluster-name: %w", err)
		}
	default:
		return fmt.Errorf("--registry-backend %q is not supported: use %s or %s", f.backend, kubernetesBackend, etcdBackend)
	}
	return nil
}

// watched returns the watched namespaces, sorted, or nil for all.
func (f *flags) watched() []string {
	if len(f.watchNamespaces) == 0 {
		return nil
	}
	out := append(slices.Clone(f.watchNamespaces), f.releaseNamespace)
	slices.Sort(out)
	return slices.Compact(out)
}
