package main

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/discovery/dial"
	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/mesh/agent"
	"aether.io/aether/internal/process/otlpflag"
	"aether.io/aether/internal/proxy/core"
)

// flags holds the command line. Most flags are bound directly to config; complete parses the rest.
// The discovery, Envoy, OTLP, metrics, health, inspection and debug flags are those of aether-proxy;
// see internal/proxy/core/flags.go.
type flags struct {
	config agent.Config
	core   core.Flags

	nodeIPs, probeSources []net.IP
	memoryLimit           uint64
	registrarAddress      string
	metricsEnabled        bool
	spireEnabled          bool
}

func (f *flags) register(cmd *cobra.Command) {
	c := &f.config
	f.core.Register(cmd, &c.Config, core.Help{Component: "agent", Probes: "/startz, /healthz, /readyz and /drained", OTLP: otlpflag.Help{
		Logs:        "Pods inherit it for access logs",
		TraceExport: "Pods inherit it for tracing",
		SampleRate:  "Pods inherit it",
	}})
	s := cmd.Flags()
	s.StringVar(&c.PodName, "pod-name", "", "name of this pod; must match the token (required)")
	s.StringVar(&c.NodeName, "node-name", "", "name of this node; must match the token (required)")
	s.IPSliceVar(&f.nodeIPs, "node-ips", nil, "IP addresses of this node, from which strict pods accept plaintext probes")
	s.IPSliceVar(&f.probeSources, "probe-sources", nil, "further IP addresses from which strict pods accept plaintext probes")
	s.Uint64Var(&f.memoryLimit, "memory-limit", 0, "the agent's memory limit in bytes, near which it collects garbage more often; 0 means no limit")
	s.Uint32Var(&c.ReceiveBufferKiB, "envoy-receive-buffer-kib", uint32(wire.SmallBuffer),
		"fixed kernel memory for the unread data of each connection in the mesh, from 128 to 65536; 0 lets it grow while memory is free")
	s.Uint32Var(&c.StreamWindowKiB, "envoy-stream-window-kib", envoymesh.DefaultStreamWindowKiB, "flow control window of each HTTP/2 stream between pods, from 64 to 65536")
	s.StringVar(&c.NodeID, "proxy-id", "", "Envoy's node ID; defaults to --node-name")
	s.StringVar(&f.registrarAddress, "registrar-address", "", "host:port of the registrar (required)")
	s.StringVar(&c.MeshConfigPath, "mesh-config", "/etc/aether/mesh-config.yaml", "projected MeshConfig, used until the controller supplies it; a missing file means inherit")
	s.StringVar(&c.MeshDomain, "mesh-domain", "aether.internal", "domain of the names <service>.<namespace>.<domain>")
	s.BoolVar(&f.spireEnabled, "spire-enabled", false, "get the SVIDs of pods and the mesh's trust bundle from SPIRE")
	s.StringVar(&c.SPIREAdminSocket, "spire-admin-socket", "", "the SPIRE agent's admin socket with the Delegated Identity API, as unix:///path")
	s.BoolVar(&f.metricsEnabled, "metrics-enabled", true, "serve /metrics on --metrics-bind-address")
	s.BoolVar(&c.OwnCNIConfig, "cni-own-config", false, "add the CNI plugin to a copy of the primary CNI's configuration, which takes precedence and survives a rewrite of the original")
	s.StringVar(&c.CNIPlugin, "cni-plugin", "", "the aether-cni binary to install; defaults to the one next to this program")
	s.StringVar(&c.DrainSocket, "drain-socket", "", "Unix socket that accepts requests from \"aether-agent drain\"; disabled if empty")
	s.DurationVar(&c.Termination.Drain, "drain-timeout", 10*time.Minute, "maximum duration of a drain; must be shorter than the pod's termination grace period")
	s.DurationVar(&c.Termination.Successor, "successor-timeout", 30*time.Second, "how long a drain continues while no other agent runs on this node")
	registerHostFlags(s, &c.Host)
	core.Require(cmd, "pod-name", "node-name", "registrar-address")
}

// registerHostFlags adds the flags that the agent and its cleanup command share. Mount the socket,
// registry and namespace directories at their host paths, because the plugin uses the same paths.
func registerHostFlags(s *pflag.FlagSet, h *agent.Host) {
	s.StringVar(&h.RegistryDir, "mounted-registry-dir", "/var/lib/aether/registry", "host directory with one file per pod sandbox and the list of managed namespaces")
	s.StringVar(&h.CNISocket, "cni-socket", "/var/run/aether/cni.sock", "Unix socket on which the CNI plugin reaches the agent")
	s.StringVar(&h.CNIBinDir, "cni-bin-dir", "/host/opt/cni/bin", "mount of the node's directory of CNI plugins")
	s.StringVar(&h.CNIConfDir, "cni-conf-dir", "/host/etc/cni/net.d", "mount of the node's directory of CNI configuration")
	s.StringVar(&h.NetnsDir, "netns-dir", "/var/run/netns", "host directory in which the container runtime mounts network namespaces")
	s.StringVar(&h.HostNetns, "host-netns", "", "the node's own network namespace; without it, NodePort clients can reach the probe ports of strict pods")
}

// complete validates the flags and fills in the parsed fields of f.config.
func (f *flags) complete() error {
	c := &f.config
	errs := []error{f.core.Complete(), f.core.CheckSPIRESocket("spire-admin-socket", c.SPIREAdminSocket)}
	if f.spireEnabled != (c.SPIREAdminSocket != "") {
		errs = append(errs, errors.New("--spire-enabled and --spire-admin-socket must be set together"))
	}
	c.NodeID = cmp.Or(c.NodeID, c.NodeName)
	if t := c.Termination; t.Drain < 0 || t.Successor < 0 {
		errs = append(errs, fmt.Errorf("--drain-timeout %s and --successor-timeout %s must not be negative", t.Drain, t.Successor))
	}
	if n := c.StreamWindowKiB; n < 64 || n > 65536 {
		errs = append(errs, fmt.Errorf("--envoy-stream-window-kib %d must be from 64 to 65536", n))
	}
	if n := c.ReceiveBufferKiB; n != 0 && (n < 128 || n > 65536) {
		errs = append(errs, fmt.Errorf("--envoy-receive-buffer-kib %d must be 0, or from 128 to 65536", n))
	}
	if !f.metricsEnabled {
		c.MetricsAddress = ""
	}
	if c.OTLP.Endpoint == "" {
		c.AccessLog = "/dev/stdout"
	}
	c.NodeIPs, c.ProbeSources = addresses(f.nodeIPs), addresses(f.probeSources)
	c.RegistrarEndpoint = "https://" + strings.TrimPrefix(f.registrarAddress, "https://")
	if _, err := dial.ParseEndpoint(c.RegistrarEndpoint); err != nil {
		errs = append(errs, fmt.Errorf("--registrar-address %q is not host:port", f.registrarAddress))
	}
	for _, flag := range []struct{ name, value string }{{"pod-name", c.PodName}, {"node-name", c.NodeName}, {"mesh-domain", c.MeshDomain}} {
		if problems := validation.IsDNS1123Subdomain(flag.value); len(problems) > 0 {
			errs = append(errs, fmt.Errorf("--%s %q: %s", flag.name, flag.value, problems[0]))
		}
	}
	return errors.Join(errs...)
}

func addresses(ips []net.IP) (all []netip.Addr) {
	for _, ip := range ips {
		addr, _ := netip.AddrFromSlice(ip) // pflag has validated it
		all = append(all, addr.Unmap())
	}
	return all
}
