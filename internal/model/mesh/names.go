// Package mesh defines the names and rules that the parts of the service mesh must agree on: which pods
// belong in the mesh, which ports carry HTTP, and how Envoy resources are named. The controller, the
// registrar, the agent and aetherctl all use it. It does no I/O.
package mesh

import (
	"net/netip"

	"aether.io/aether/internal/model/clustername"
)

// Labels that users set.
const (
	// ManagedLabel adds a namespace to the mesh if it is "true", and opts a pod out if it is "false".
	ManagedLabel = "aether.io/managed"
	// MTLSLabel makes the pods of a managed namespace refuse plaintext if it is MTLSStrict.
	MTLSLabel = "aether.io/mtls"
	// HTTPLabel sets the HTTPMode of a namespace or a Service. That of the Service takes precedence.
	HTTPLabel = "aether.io/http"
	// DefaultAccessLabel sets the DefaultAccess of a namespace.
	DefaultAccessLabel = "aether.io/default-access"
	// ExportLabel merges a Service with its namesakes in other clusters if it is "true".
	ExportLabel = "aether.io/export"
)

// Values of MTLSLabel.
const (
	MTLSStrict     = "strict"
	MTLSPermissive = "permissive"
)

// Condition is the type of the pod condition that reports whether the pod is enrolled.
const Condition = "aether.io/Meshed"

// SandboxIPsCondition is the type of the pod condition that holds the [SandboxIPs] of an enrolled pod until
// its status lists them. Its message is data: the addresses, separated by commas.
const SandboxIPsCondition = "aether.io/SandboxIPs"

// ReasonAwaitingPodIP is the reason of SandboxIPsCondition.
const ReasonAwaitingPodIP = "AwaitingPodIP"

// MaxConditionMessage is the length in bytes at which the controller truncates the message of Condition.
const MaxConditionMessage = 1024

// Reasons of Condition=True.
const (
	// ReasonEnrolled means that the pod was enrolled before its first container started.
	ReasonEnrolled = "Enrolled"
	// ReasonEnrolledWhileRunning means that the pod ran outside the mesh before it was enrolled.
	ReasonEnrolledWhileRunning = "EnrolledWhileRunning"
	// ReasonStrictPending means that such a pod must refuse plaintext, but still accepts it while its callers join.
	ReasonStrictPending = "StrictPending"
)

// ReasonUnconfirmed is the reason of Condition=Unknown: the pod was enrolled, but may now have a sandbox without rules.
const ReasonUnconfirmed = "Unconfirmed"

// Reasons of Condition=False for a pod whose node has no agent.
const (
	// ReasonNoAgent means that no agent has enrolled the pod.
	ReasonNoAgent = "NoAgent"
	// ReasonAgentRemoved means that the node's last agent took the pod out of the mesh.
	ReasonAgentRemoved = "AgentRemoved"
)

// Reasons of Condition=False for a pod that gets no SVID from SPIRE.
const (
	ReasonNoRegistrationEntry = "NoRegistrationEntry"
	ReasonUnexpectedSPIFFEID  = "UnexpectedSPIFFEID"
	ReasonSPIREUnavailable    = "SPIREUnavailable"
)

// Reasons of the Warning Events that an agent requests for a pod.
const (
	ReasonMemoryExceeded      = "MeshMemoryExceeded"
	ReasonConnectionsExceeded = "MeshConnectionsExceeded"
	ReasonGrantsExceeded      = "MeshGrantsExceeded"
	ReasonPortInUse           = "MeshPortInUse"
	ReasonEgressRedirected    = "MeshEgressRedirected"
)

// WarningReasons lists those reasons.
func WarningReasons() []string {
	return []string{ReasonMemoryExceeded, ReasonConnectionsExceeded, ReasonGrantsExceeded, ReasonPortInUse, ReasonEgressRedirected}
}

// Ports on which the node's Envoy listens inside the network namespace of each enrolled pod, in Slot 0.
const (
	HTTPPort    = 18001 // loopback; receives connections to HTTP Service ports
	TCPPort     = 18002 // loopback; receives connections to other Service ports
	PodPort     = 18003 // loopback; receives connections to the addresses of enrolled pods
	NodePort    = 18004 // loopback; receives connections to the node ports of Services
	InboundPort = 18008 // mutual TLS from peers; the SNI is the target port in decimal
)

// Loopback ports on which it also listens in a pod that an EgressPolicy selects, in Slot 0.
const (
	EgressWebPort = 18005 // receives connections to the WebPorts of outside addresses
	EgressPort    = 18006 // receives connections to their other ports
)

// WebPorts returns the ports at which an EgressPolicy's hostname allows only TLS and HTTP.
func WebPorts() []uint16 { return []uint16{80, 443} }

// SocketMark marks the sockets that Envoy opens inside a pod, so that they bypass capture.
const SocketMark = 0x1ae7

// ALPNTCP is the ALPN protocol of opaque TCP streams on InboundPort. HTTP uses "h2" or "http/1.1".
const ALPNTCP = "aether-tcp"

// RetriableHeader marks a 503 response of the destination's Envoy that the caller's Envoy may retry.
const RetriableHeader = "x-aether-retriable"

// Values of RetriableHeader.
const (
	RetriableUnsent  = "true"    // the application never received the request
	RetriableDropped = "dropped" // it may have read an idempotent request, and did not respond
)

// SourceNamespaceKey is the Envoy filter state key that holds the namespace of the calling pod.
// Consumer routes match on it.
const SourceNamespaceKey = "aether.namespace"

// SettingsName is the resource name of the Settings record.
const SettingsName = "mesh"

// RemovalConfigMap is a ConfigMap in the release namespace. While it exists, the controller treats no
// namespace as managed, so that all pods leave the mesh.
const RemovalConfigMap = "aether-mesh-removal"

// ScopeName returns the name and key of the Envoy route scope for requests to a Service address.
func ScopeName(address netip.AddrPort) string { return ScopePrefix + address.String() }

// ScopePrefix starts the name of every route scope of the mesh.
const ScopePrefix = "mesh/"

// HTTPCluster returns the name of the Envoy cluster for HTTP requests to a Service port.
func HTTPCluster(namespace, service string, port uint32) string {
	return clustername.Name{Namespace: namespace, Service: service, Port: port}.String()
}
