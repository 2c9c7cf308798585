// Package observe describes the traffic that an agent has seen while "aetherctl policy suggest" watches a namespace,
// or during an audit. It reduces request paths to the patterns of an AccessPolicy, and checks recorded traffic against
// policies. It does no I/O.
package observe

import (
	"net/netip"
	"net/url"
	"time"

	"aether.io/aether/internal/model/mesh"
)

// Path is the page of the agent's inspection API that returns a Report. A request starts or prolongs a watch.
const Path = "/v1/calls"

// The parameters of Path.
const (
	NamespaceParameter = "namespace"
	WatchParameter     = "watch" // a name that the reader chooses
	StopParameter      = "stop"  // ends the watch after this reading
)

// Expiry is how long a watch lasts after its last reading.
const Expiry = time.Minute

// Query returns the path and parameters of a reading.
func Query(namespace, watch string, stop bool) string {
	v := url.Values{NamespaceParameter: {namespace}, WatchParameter: {watch}}
	if stop {
		v.Set(StopParameter, "true")
	}
	return Path + "?" + v.Encode()
}

// Report holds all that one agent has seen since the start of a watch.
type Report struct {
	Since    time.Time `json:"since"`
	Pods     []Pod     `json:"pods"`               // includes those that were deleted since
	Problems []string  `json:"problems,omitempty"` // why traffic may be missing
}

// Pod is the traffic of one pod.
type Pod struct {
	Name      string      `json:"name"`
	UID       string      `json:"uid"`
	Calls     []Call      `json:"calls,omitempty"`
	Plaintext []Plaintext `json:"plaintext,omitempty"`
	Outside   []Outside   `json:"outside,omitempty"`
}

// Kind classifies calls by the rule that can allow them.
type Kind string

// Values of Kind.
const (
	TCP      Kind = "tcp"      // connections that Envoy does not parse
	Tunnel   Kind = "tunnel"   // CONNECT, and upgrades other than to WebSocket
	HTTP     Kind = "http"     // requests that Paths match
	GRPC     Kind = "grpc"     // each of Paths is /service/method
	Unclear  Kind = "unclear"  // requests whose path no rule can match; see mesh.IsClearPath
	Wildcard Kind = "wildcard" // requests with a segment that is * or {name}; Paths are for display only
	Denied   Kind = "denied"   // requests that an enforced policy has denied
)

// Flow identifies a group of calls with an identity.
type Flow struct {
	Identity string `json:"identity"`
	Port     uint32 `json:"port"`
	Kind     Kind   `json:"kind"`
	Method   string `json:"method,omitempty"` // empty if a policy cannot name it
}

// Call is a Flow with its paths, sorted.
type Call struct {
	Flow
	Paths []mesh.PathPattern `json:"paths,omitempty"`
}

// Plaintext is a caller without an identity.
type Plaintext struct {
	Source netip.Addr `json:"source"`
	Port   uint16     `json:"port"`
}

// Outside is a TCP destination outside the cluster.
type Outside struct {
	Address netip.AddrPort `json:"address"`
	Names   []string       `json:"names,omitempty"`  // the DNS queries that the address has answered
	Denied  bool           `json:"denied,omitempty"` // the pod's enforced EgressPolicies allow neither the address nor a name
	// Openings holds the distinct ways in which the connections began, sorted. An agent of 0.3.0 reports none.
	Openings []Opening `json:"openings,omitempty"`
}

// Opening describes the first data of a connection.
type Opening struct {
	Sent Sent `json:"sent"`
	// Name is the SNI or the Host, in lower case and without port and final dot. For SentProxy, it is the name of the
	// request's target. It is empty if the client sent no name, or an address.
	Name string `json:"name,omitempty"`
}

// Sent classifies the first data of a client.
type Sent = mesh.Sent

// Values of Sent.
const (
	SentTLS     = mesh.SentTLS
	SentHTTP    = mesh.SentHTTP
	SentHTTP10  = mesh.SentHTTP10
	SentProxy   = mesh.SentProxy
	SentOther   = mesh.SentOther
	SentNothing = mesh.SentNothing
	SentUnknown = mesh.SentUnknown
	// SentUnreadable is TLS or HTTP whose name is beyond the data that the agent copies. A watch reports SentUnknown instead.
	SentUnreadable Sent = "unreadable"
)
