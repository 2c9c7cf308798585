// Package fleet defines value types for the observed state of proxies. The discovery server produces
// them; the status engine, the admin API and the CLI read them.
package fleet

import (
	"time"

	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

// Peer identifies a subscribing proxy, from its SVID and its Subscribe message.
type Peer struct {
	ID           string    `json:"id"` // pod name
	PodUID       string    `json:"podUid,omitempty"`
	Node         string    `json:"node,omitempty"`
	Identity     string    `json:"identity"`     // SPIFFE ID
	Addr         string    `json:"addr"`         // remote address
	Serial       string    `json:"serial"`       // SVID serial number in lower-case hexadecimal
	NotAfter     time.Time `json:"notAfter"`     // SVID expiry
	EnvoyVersion string    `json:"envoyVersion"` // empty until an Envoy has connected
	BuildVersion string    `json:"buildVersion"` // version of aether-proxy
}

// Proxy is the observed state of one proxy.
type Proxy struct {
	Peer
	Scope       scope.Scope          `json:"-"`
	ScopeName   string               `json:"scope"`             // Scope as text
	Replica     string               `json:"replica,omitempty"` // controller pod that serves, or last served, the proxy
	Remote      bool                 `json:"-"`                 // Replica is another one; per-replica metrics leave the proxy out
	Connected   bool                 `json:"connected"`
	Since       time.Time            `json:"since"`             // when Connected last changed
	Version     string               `json:"version,omitempty"` // last acknowledged version; empty before the first Ack
	Current     bool                 `json:"current"`           // Version is the scope's current one and nothing is pending
	Laggard     string               `json:"laggard,omitempty"` // a Lag constant; empty if the proxy is not lagging
	LaggardFrom time.Time            `json:"laggardFrom,omitzero"`
	Pending     []resource.Name      `json:"pending,omitempty"`
	Refused     []resource.Rejection `json:"refused,omitempty"`
	BoundPorts  []uint32             `json:"boundPorts"`
	Status      Status               `json:"status"`
}

// Status is the latest self-report of a proxy.
type Status struct {
	EnvoyVersion string    `json:"envoyVersion"` // empty until an Envoy has connected
	SVIDSerial   string    `json:"svidSerial"`
	IssuerKeyID  string    `json:"issuerKeyId"`
	SVIDNotAfter time.Time `json:"svidNotAfter"`
	MountedRoots []string  `json:"mountedRoots"` // fingerprints
	PushedRoots  []string  `json:"pushedRoots"`  // fingerprints
	// WorkloadIssuers holds the sorted issuer key IDs of the certificates that the client still uses besides its SVID.
	WorkloadIssuers []string `json:"workloadIssuers,omitempty"`
	Checks          []Check  `json:"checks,omitempty"`
	// KnowsRules means that the client reads the rules of a Workload record, which 0.2.0 ignores.
	KnowsRules bool `json:"knowsRules,omitempty"`
	// KnowsExtensions means that it also reads the fields that 0.3.0 ignores.
	KnowsExtensions bool `json:"knowsExtensions,omitempty"`
}

// Check is one of a proxy's own health checks.
type Check struct {
	Name   string    `json:"name"`
	State  string    `json:"state"`
	Reason string    `json:"reason,omitempty"`
	Since  time.Time `json:"since"`
}

// The states of a Check.
const (
	CheckOK     = "ok"
	CheckFailed = "failed"
)

// CheckTelemetry names the Check that reports whether Envoy's telemetry reaches the collector. A proxy
// omits the check until it has a result.
const CheckTelemetry = "telemetry"

// CheckCaptureSets names the Check that reports whether the pods of an agent's node share their capture sets. Its
// failure does not change the agent's state.
const CheckCaptureSets = "captureSets"

// CheckSPIRE names the Check that reports whether an agent or a proxy gets certificates from SPIRE.
const CheckSPIRE = "spire"

// CheckRateLimitStore is the check of a proxy that has shared rate limits. It fails while the proxy counts them alone.
const CheckRateLimitStore = "rateLimitStore"

// Reasons why a proxy is lagging.
const (
	LagNotConnected = "Disconnected"
	LagNoAck        = "NotAcknowledged" // past the Ack deadline
	LagPending      = "Pending"         // accepted, still warming past the Ack deadline
	LagRejected     = "Rejected"        // rejected by Envoy; used only in Member
)

// Verdict reports whether the proxies of a scope serve a set of resources.
type Verdict struct {
	Total             int              // responsive proxies: connected and not lagging
	Live              int              // responsive proxies that serve all the resources
	Refusing          int              // responsive proxies that reject one of the resources
	WithoutRules      int              // responsive proxies without Status.KnowsRules
	WithoutExtensions int              // responsive proxies without Status.KnowsExtensions
	Refused           []ProxyRejection // rejections, sorted, at most 10
	Laggards          []Laggard        // proxies excluded from Total, sorted, at most 10
	Unbound           []Laggard        // proxies that have the resources but have not bound the port, at most 10
	At                time.Time        // time of the observation
}

// IsLive reports whether there is at least one responsive proxy, and all responsive proxies serve the
// resources with the port bound.
func (v Verdict) IsLive() bool { return v.Total > 0 && v.Live == v.Total }

// ProxyRejection is the rejection of a resource by one proxy.
type ProxyRejection struct {
	Proxy string
	resource.Rejection
}

// Reported aggregates the proxy reports that the controller has to act on.
type Reported struct {
	Refused  []ScopeRejection // one entry per rejected resource, sorted by scope and name
	Bindings uint64           // increases whenever a proxy's set of bound ports changes
}

// ScopeRejection is a rejection of the current version of a resource by any proxy of a scope.
type ScopeRejection struct {
	Scope scope.Scope
	resource.Rejection
}

// Laggard names a lagging proxy, with the reason and the time the lag started.
type Laggard struct {
	Proxy  string
	Reason string
	Since  time.Time
}
