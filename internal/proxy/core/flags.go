package core

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/spf13/cobra"
	gospiffeid "github.com/spiffe/go-spiffe/v2/spiffeid"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/identity/spireapi"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/healthz"
	"aether.io/aether/internal/process/otlpflag"
	"aether.io/aether/internal/process/telemetry"
)

// Flags holds the flags that aether-proxy and aether-agent share. Each program sets Config.PodName,
// Config.NodeID and Config.DualStack from flags of its own.
type Flags struct {
	config *Config

	trustDomain, serverID string
	spireTrustDomain      string
	probeAddress          string
	otlpDiscovered        bool
	debug                 bool
}

// Help holds the parts of the help text that differ between the programs.
type Help struct {
	Component string // "proxy" or "agent"
	Probes    string // the paths on the health port
	OTLP      otlpflag.Help
}

// Register adds the flags to cmd. Most are bound directly to c; Complete parses the rest.
func (f *Flags) Register(cmd *cobra.Command, c *Config, help Help) {
	f.config = c
	s := cmd.Flags()
	s.StringVar(&c.DiscoveryEndpoint, "discovery-endpoint", "", "URL of the controller's discovery stream, https://host:port (required)")
	s.StringVar(&c.BootstrapEndpoint, "discovery-bootstrap-endpoint", "", "URL of the controller's bootstrap service, https://host:port (required)")
	s.StringVar(&c.TokenPath, "discovery-sa-token-path", "/var/run/secrets/coxswain/discovery-token/token", "file with the ServiceAccount token that authenticates this pod")
	s.StringVar(&c.BundlePath, "discovery-ca-bundle-path", "/var/run/secrets/coxswain/trust-bundle/ca.crt", "file with the CA certificates that verify the controller")
	s.StringVar(&f.spireTrustDomain, "spire-trust-domain", "", "trust domain of the mesh, if SPIRE issues its SVIDs; must match the controller's")
	s.StringVar(&f.trustDomain, "discovery-trust-domain", "cluster.local", "trust domain; must match the controller's")
	s.StringVar(&f.serverID, "discovery-server-id", "", "SPIFFE ID of the controller (required)")
	s.StringVar(&c.ClusterName, "cluster-name", "aether", "cluster name in Envoy's node identity")
	s.StringVar(&c.XDSSocket, "xds-socket", "", "Unix socket on which to serve xDS to Envoy (required)")
	s.StringVar(&c.AdminSocket, "envoy-admin-socket", "", "Unix socket of Envoy's admin interface (required)")
	s.StringVar(&c.EnvoyBootstrapPath, "envoy-bootstrap", "", "file to write Envoy's bootstrap to (required)")
	s.Uint64Var(&c.MemoryLimit, "envoy-memory-limit", 0, "memory in bytes that Envoy stays within by shedding load; 0 means no limit")
	s.Uint64Var(&c.MaxConnections, "envoy-max-connections", 0, "maximum number of client connections; 0 means one per 20 KiB of --envoy-memory-limit, up to 50000")
	s.StringVar(&f.probeAddress, "envoy-probe-bind-address", "", "IP:port on which Envoy itself serves /healthz; disabled if empty")
	s.StringVar(&c.LastGoodDir, "last-good-dir", "", "directory for the last known good configuration, served after a restart during a controller outage (required)")
	s.StringVar(&c.InspectSocket, "inspect-socket", "", "Unix socket for the read-only inspection API; either this or --inspect-port is required")
	s.Uint16Var(&c.InspectPort, "inspect-port", 0, "loopback port for the read-only inspection API, instead of --inspect-socket")
	s.StringVar(&c.MetricsAddress, "metrics-bind-address", "", "host:port that serves the "+help.Component+"'s and Envoy's /metrics; disabled if empty")
	s.StringVar(&c.HealthAddress, "health-probe-bind-address", "", "host:port that serves "+help.Probes+"; disabled if empty")
	help.OTLP.Enabled = "Envoy also exports its metrics, unless --otlp-ca-discovered is set"
	c.OTLP.Register(s, help.OTLP)
	s.BoolVar(&f.otlpDiscovered, otlpflag.ProxyCAFlag, false, "verify the collector with CA certificates from the controller instead of the system roots (requires --otlp-tls); nothing is exported until they arrive")
	s.BoolVar(&f.debug, "debug", false, "enable debug logging")
	Require(cmd, "discovery-endpoint", "discovery-bootstrap-endpoint", "discovery-server-id", "xds-socket", "envoy-admin-socket", "envoy-bootstrap", "last-good-dir")
	cmd.MarkFlagsOneRequired("inspect-socket", "inspect-port")
	cmd.MarkFlagsMutuallyExclusive("inspect-socket", "inspect-port")
}

// Require marks flags of cmd as required. It panics if one is not registered.
func Require(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		if err := cmd.MarkFlagRequired(name); err != nil {
			panic(err)
		}
	}
}

// Complete validates the flags and fills in the parsed fields of the Config.
func (f *Flags) Complete() error {
	c := f.config
	var errs []error
	for name, address := range map[string]string{"metrics-bind-address": c.MetricsAddress, "health-probe-bind-address": c.HealthAddress} {
		if address == "" {
			continue
		}
		if err := healthz.ValidateAddress(address); err != nil {
			errs = append(errs, fmt.Errorf("--%s: %w", name, err))
		}
	}
	if c.InspectSocket == "" && c.InspectPort == 0 {
		errs = append(errs, errors.New("--inspect-port 0 is invalid: use a port from 1 to 65535"))
	}
	if err := bootstrap.CheckMemoryLimit(c.MemoryLimit); err != nil {
		errs = append(errs, fmt.Errorf("--envoy-memory-limit: %w", err))
	}
	var err error
	if c.ProbeAddress, err = parseProbeAddress(f.probeAddress); err != nil {
		errs = append(errs, fmt.Errorf("--envoy-probe-bind-address %q: %w", f.probeAddress, err))
	}
	if c.TrustDomain, err = svid.ParseTrustDomain(f.trustDomain); err != nil {
		errs = append(errs, fmt.Errorf("--discovery-trust-domain: %w", err))
	}
	if f.spireTrustDomain != "" {
		if c.SPIRETrustDomain, err = svid.ParseTrustDomain(f.spireTrustDomain); err != nil {
			errs = append(errs, fmt.Errorf("--spire-trust-domain: %w", err))
		}
	}
	if c.ServerID, err = gospiffeid.FromString(f.serverID); err != nil {
		errs = append(errs, fmt.Errorf("--discovery-server-id: %w", err))
	}
	if f.otlpDiscovered {
		c.OTLP.CASource = envoy.CollectorName
	}
	return errors.Join(append(errs, c.OTLP.Check())...)
}

// Program returns the logging and telemetry settings of a component. It reports the controller's
// namespace, even if a proxy runs in a Gateway's. Call it after Complete.
func (f *Flags) Program(component string) telemetry.Program {
	return telemetry.Program{Component: component, Namespace: f.config.ReleaseNamespace(), Debug: f.debug, Flags: f.config.OTLP}
}

// parseProbeAddress parses an optional IP:port. It accepts brackets around an IPv4 address too, because
// a pod template does not know the family of the pod's address.
func parseProbeAddress(address string) (netip.AddrPort, error) {
	if address == "" {
		return netip.AddrPort{}, nil
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return netip.AddrPort{}, err
	}
	return netip.ParseAddrPort(net.JoinHostPort(host, port))
}

// CheckSPIRESocket validates the flag for SPIRE's socket, which goes together with --spire-trust-domain.
func (f *Flags) CheckSPIRESocket(flag, address string) error {
	if (address == "") != (f.spireTrustDomain == "") {
		return fmt.Errorf("--%s and --spire-trust-domain must be set together", flag)
	}
	if err := spireapi.CheckAddress(address); address != "" && err != nil {
		return fmt.Errorf("--%s: %w", flag, err)
	}
	return nil
}
