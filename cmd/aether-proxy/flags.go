package main

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	gospiffeid "github.com/spiffe/go-spiffe/v2/spiffeid"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/healthz"
	"aether.io/aether/internal/process/otlpflag"
	"aether.io/aether/internal/proxy/drain"
)

// flags are the settings of one proxy. Where it finds the controller, and who that must
// be, has no default that would do.
type flags struct {
	endpoint, bootstrapEndpoint string
	tokenPath, bundlePath       string
	trustDomain, serverID       string
	proxyID, scope, clusterName string
	xdsSocket, adminSocket      string
	bootstrapPath, lastGoodDir  string
	inspectSocket               string
	inspectPort                 uint16
	metricsBind, healthBind     string
	drainSocket                 string
	drain                       drain.Timing
	otlp                        otlpflag.Flags
	otlpDiscovered              bool
	debug                       bool
}

func (f *flags) register(cmd *cobra.Command) {
	s := cmd.Flags()
	s.StringVar(&f.endpoint, "discovery-endpoint", "", "URL of the controller's discovery stream, https://host:port (required)")
	s.StringVar(&f.bootstrapEndpoint, "discovery-bootstrap-endpoint", "", "URL of the controller's bootstrap service, https://host:port (required)")
	s.StringVar(&f.tokenPath, "discovery-sa-token-path", "/var/run/secrets/coxswain/discovery-token/token", "file with the ServiceAccount token that authenticates this pod")
	s.StringVar(&f.bundlePath, "discovery-ca-bundle-path", "/var/run/secrets/coxswain/trust-bundle/ca.crt", "file with the CA certificates that verify the controller")
	s.StringVar(&f.trustDomain, "discovery-trust-domain", "cluster.local", "trust domain; must match the controller's")
	s.StringVar(&f.serverID, "discovery-server-id", "", "SPIFFE ID of the controller (required)")
	s.StringVar(&f.proxyID, "proxy-id", "", "name of this pod; must match the token (required)")
	s.StringVar(&f.scope, "scope", "", "configuration to subscribe to: shared, or NAMESPACE/NAME of a dedicated Gateway (required)")
	s.StringVar(&f.clusterName, "cluster-name", "aether", "cluster name in Envoy's node identity")
	s.StringVar(&f.xdsSocket, "xds-socket", "", "Unix socket on which to serve xDS to Envoy (required)")
	s.StringVar(&f.adminSocket, "envoy-admin-socket", "", "Unix socket of Envoy's admin interface (required)")
	s.StringVar(&f.bootstrapPath, "envoy-bootstrap", "", "file to write Envoy's bootstrap to (required)")
	s.StringVar(&f.lastGoodDir, "last-good-dir", "", "directory for the last known good configuration, served after a restart during a controller outage (required)")
	s.StringVar(&f.inspectSocket, "inspect-socket", "", "Unix socket for the read-only inspection API; either this or --inspect-port is required")
	s.Uint16Var(&f.inspectPort, "inspect-port", 0, "loopback port for the read-only inspection API, instead of --inspect-socket")
	s.StringVar(&f.metricsBind, "metrics-bind-address", "", "host:port that serves the proxy's and Envoy's /metrics; disabled if empty")
	s.StringVar(&f.healthBind, "health-probe-bind-address", "", "host:port that serves /startz, /healthz, /readyz and /drained; disabled if empty")
	s.StringVar(&f.drainSocket, "drain-socket", "", "Unix socket that accepts requests from \"aether-proxy drain\"; disabled if empty")
	s.DurationVar(&f.drain.Delay, "drain-delay", 5*time.Second, "time between reporting not ready and closing connections, so that load balancers can stop sending traffic")
	s.DurationVar(&f.drain.Timeout, "drain-timeout", 45*time.Second, "maximum duration of a drain, including --drain-delay; must be shorter than the pod's termination grace period")
	f.otlp.Register(s, otlpflag.Help{Enabled: "Envoy also exports its metrics, unless --otlp-ca-discovered is set"})
	s.BoolVar(&f.otlpDiscovered, otlpflag.ProxyAuthorities, false, "verify the collector with CA certificates from the controller instead of the system roots (requires --otlp-tls); nothing is exported until they arrive")
	s.BoolVar(&f.debug, "debug", false, "enable debug logging")
	for _, name := range []string{
		"discovery-endpoint", "discovery-bootstrap-endpoint", "discovery-server-id", "proxy-id", "scope",
		"xds-socket", "envoy-admin-socket", "envoy-bootstrap", "last-good-dir",
	} {
		if err := cmd.MarkFlagRequired(name); err != nil {
			panic(err) // only if the flag is not registered above
		}
	}
	cmd.MarkFlagsOneRequired("inspect-socket", "inspect-port")
	cmd.MarkFlagsMutuallyExclusive("inspect-socket", "inspect-port")
}

// check refuses values that parse but mean nothing.
func (f *flags) check() error {
	var errs []error
	for name, address := range map[string]string{"metrics-bind-address": f.metricsBind, "health-probe-bind-address": f.healthBind} {
		if address == "" {
			continue
		}
		if err := healthz.ValidateAddress(address); err != nil {
			errs = append(errs, fmt.Errorf("--%s: %w", name, err))
		}
	}
	if f.inspectSocket == "" && f.inspectPort == 0 {
		errs = append(errs, errors.New("--inspect-port 0 is invalid: use a port from 1 to 65535"))
	}
	if f.drain.Delay < 0 || f.drain.Timeout <= f.drain.Delay {
		errs = append(errs, fmt.Errorf("--drain-timeout %s must be longer than --drain-delay %s, and the delay must not be negative", f.drain.Timeout, f.drain.Delay))
	}
	if _, err := f.subscription(); err != nil {
		errs = append(errs, err)
	}
	if _, err := svid.ParseTrustDomain(f.trustDomain); err != nil {
		errs = append(errs, fmt.Errorf("--discovery-trust-domain: %w", err))
	}
	if _, err := gospiffeid.FromString(f.serverID); err != nil {
		errs = append(errs, fmt.Errorf("--discovery-server-id: %w", err))
	}
	if f.otlpDiscovered {
		f.otlp.Authorities = envoy.CollectorName
	}
	if err := f.otlp.Check(); err != nil {
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// systemAuthorities is beside Envoy, in its image.
const systemAuthorities = "/etc/ssl/certs/ca-certificates.crt"

// collector is where Envoy's metrics go; nil: nowhere.
func (f *flags) collector() *envoy.Collector {
	host, number := f.otlp.Target()
	if host == "" || !f.otlp.Enabled || f.otlpDiscovered {
		return nil
	}
	c := &envoy.Collector{Host: host, Port: number}
	if f.otlp.TLS {
		c.TLS = envoy.CollectorTLS(cmp.Or(f.otlp.ServerName, host), systemAuthorities)
	}
	return c
}

// subscription parses --scope, which has no default.
func (f *flags) subscription() (scope.Scope, error) {
	if f.scope == "shared" {
		return scope.SharedPool(), nil
	}
	namespace, name, found := strings.Cut(f.scope, "/")
	if !found {
		return scope.Scope{}, errors.New("--scope: want shared, or NAMESPACE/NAME of a Gateway")
	}
	s, err := scope.Gateway(namespace, name)
	if err != nil {
		return scope.Scope{}, fmt.Errorf("--scope %q: %w", f.scope, err)
	}
	return s, nil
}
