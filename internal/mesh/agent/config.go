package agent

import (
	"net/netip"

	"aether.io/aether/internal/mesh/agent/handover"
	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/proxy/core"
)

// Config configures an agent. Fields are required unless their comment says otherwise.
type Config struct {
	core.Config
	Host

	NodeName          string       // must match the token
	NodeIPs           []netip.Addr // sources of the kubelet's probes, besides each pod's default gateway; optional
	ProbeSources      []netip.Addr // further sources; optional
	RegistrarEndpoint string       // https://host:port
	MeshConfigPath    string       // projected MeshConfig of the release namespace; the file need not exist
	AccessLog         string       // file that Envoy writes access logs to; optional
	MeshDomain        string       // only logged, because the registrar supplies each Service's name; optional
	ReceiveBufferKiB  uint32       // see wire.ReceiveBuffer; optional
	StreamWindowKiB   uint32       // window of an HTTP/2 stream between pods; optional
	OwnCNIConfig      bool         // see install.Config.OwnConfig; optional
	SPIREAdminSocket  string       // the SPIRE agent's admin socket, as unix:///path; required with SPIRETrustDomain

	Timing lifecycle.Timing // zero values are defaults

	DrainSocket string          // Unix socket on which "aether-agent drain" announces the pod's termination; optional
	Termination handover.Timing // optional
}

// Host locates the node's files that the agent shares with the CNI plugin and the container runtime.
type Host struct {
	RegistryDir string // one file per sandbox, and the list of managed namespaces
	CNISocket   string // Unix socket on which the plugin reaches the agent
	CNIBinDir   string // the node's directory of CNI plugins
	CNIConfDir  string // the node's directory of CNI configuration
	CNIPlugin   string // the plugin binary to install
	NetnsDir    string // directory in which the container runtime mounts network namespaces
	HostNetns   string // the node's own network namespace; optional
}
