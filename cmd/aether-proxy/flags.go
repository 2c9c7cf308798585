package main

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/net/http/httpproxy"

	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/proxy"
	"aether.io/aether/internal/proxy/authservice/provider"
	"aether.io/aether/internal/proxy/core"
)

// flags holds the command line. Most flags are bound directly to config; complete parses the rest.
type flags struct {
	config proxy.Config
	core   core.Flags

	scope  string
	podIPs []net.IP
}

func (f *flags) register(cmd *cobra.Command) {
	f.core.Register(cmd, &f.config.Config, core.Help{Component: "proxy", Probes: "/startz, /healthz, /readyz, /servingz and /drained"})
	s := cmd.Flags()
	s.StringVar(&f.config.NodeID, "proxy-id", "", "name of this pod; must match the token (required)")
	s.IPSliceVar(&f.podIPs, "pod-ips", nil, "IP addresses of this pod; if one is IPv6, listeners on 0.0.0.0 accept both IPv4 and IPv6")
	s.StringVar(&f.scope, "scope", "", "configuration to subscribe to: shared, or NAMESPACE/NAME of a dedicated Gateway (required)")
	s.StringVar(&f.config.DrainSocket, "drain-socket", "", "Unix socket that accepts requests from \"aether-proxy drain\"; disabled if empty")
	s.DurationVar(&f.config.Drain.Delay, "drain-delay", 5*time.Second, "time between reporting not ready and closing connections, so that load balancers can stop sending traffic")
	s.DurationVar(&f.config.Drain.Timeout, "drain-timeout", 45*time.Second, "maximum duration of a drain, including --drain-delay; must be shorter than the pod's termination grace period")
	s.StringVar(&f.config.SPIRESocket, "spire-workload-socket", "", "SPIRE's Workload API, as unix:///path; if set, it supplies the SVID for backends in the mesh")
	core.Require(cmd, "proxy-id", "scope")
}

// complete validates the flags and fills in the parsed fields of f.config.
func (f *flags) complete() error {
	errs := []error{f.core.Complete(), f.core.CheckSPIRESocket("spire-workload-socket", f.config.SPIRESocket)}
	if f.config.Drain.Delay < 0 || f.config.Drain.Timeout <= f.config.Drain.Delay {
		errs = append(errs, fmt.Errorf("--drain-timeout %s must be longer than --drain-delay %s, and the delay must not be negative", f.config.Drain.Timeout, f.config.Drain.Delay))
	}
	var err error
	if f.config.Scope, err = f.subscription(); err != nil {
		errs = append(errs, err)
	}
	env := httpproxy.FromEnvironment()
	f.config.ForwardProxy = provider.ForwardProxy{URL: env.HTTPSProxy, NoProxy: env.NoProxy}
	f.config.PodName = f.config.NodeID
	f.config.DualStack = slices.ContainsFunc(f.podIPs, func(ip net.IP) bool { return ip.To4() == nil })
	return errors.Join(errs...)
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
