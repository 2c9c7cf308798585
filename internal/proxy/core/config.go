package core

import (
	"log/slog"
	"net/netip"

	"github.com/prometheus/client_golang/prometheus"
	gospiffeid "github.com/spiffe/go-spiffe/v2/spiffeid"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/otlpflag"
	"aether.io/aether/internal/process/telemetry"
)

// Config configures a Core. Fields are required unless their comment says otherwise.
type Config struct {
	// Connection to the controller.
	DiscoveryEndpoint string                 // https://host:port of the discovery stream
	BootstrapEndpoint string                 // https://host:port of the service that issues SVIDs
	TokenPath         string                 // file with the token that authenticates this pod
	BundlePath        string                 // file with the CA certificates that verify the controller
	TrustDomain       gospiffeid.TrustDomain // must match the controller's
	ServerID          gospiffeid.ID          // the controller's SPIFFE ID
	PodName           string                 // must match the token

	// SPIRETrustDomain is the trust domain of the mesh, if SPIRE issues its SVIDs; optional.
	SPIRETrustDomain gospiffeid.TrustDomain

	// The local Envoy.
	NodeID             string         // ID in Envoy's node identity
	ClusterName        string         // cluster name in Envoy's node identity
	XDSSocket          string         // Unix socket on which to serve xDS
	AdminSocket        string         // Unix socket of Envoy's admin API
	EnvoyBootstrapPath string         // file to write Envoy's bootstrap to
	LastGoodDir        string         // directory for the last known good configuration
	DualStack          bool           // listeners on 0.0.0.0 also accept IPv6; optional
	Mesh               bool           // Envoy serves the pods of a node instead of a Gateway; optional
	MemoryLimit        uint64         // bytes that Envoy must stay within; 0 means no limit
	MaxConnections     uint64         // limit on client connections; 0 derives it from MemoryLimit
	ProbeAddress       netip.AddrPort // where Envoy answers the kubelet's liveness probe; optional
	OTLP               otlpflag.Flags // export of Envoy's metrics; optional, and must have passed Check

	// Endpoints that the process serves.
	InspectSocket  string // Unix socket of the inspection API; if empty, InspectPort is used
	InspectPort    uint16 // loopback port of the inspection API, if InspectSocket is empty
	MetricsAddress string // host:port for /metrics; optional
	HealthAddress  string // host:port for the kubelet's probes; optional

	Log       *slog.Logger
	Metrics   *prometheus.Registry
	Telemetry *telemetry.Telemetry // New sets its source of collector CA certificates
}

// ReleaseNamespace returns the controller's namespace, or "" if ServerID does not name a ServiceAccount.
func (c Config) ReleaseNamespace() string {
	namespace, _, _ := svid.ParseServiceAccount(c.ServerID)
	return namespace
}
