// Package envoy converts the routing model into xDS resources for stock Envoy. It makes no routing
// decisions: the model describes the desired behavior, and this package expresses it as Envoy
// configuration. Every model is validated before it is encoded, and the encoding is deterministic. The
// bootstrap subpackage generates Envoy's startup configuration.
package envoy

import (
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/model/object"
)

// ProxyProtocol configures support for PROXY protocol versions 1 and 2. The zero value treats a PROXY header
// as a client error.
type ProxyProtocol struct {
	Mode ProxyMode
	// Trusted lists the CIDRs of peers whose PROXY header is trusted. If it is empty, all peers are
	// trusted. Untrusted peers are rejected in ProxyRequire mode. Otherwise they are served, and the
	// address in their header is ignored.
	Trusted []string
}

// ProxyMode controls whether connections start with a PROXY header.
type ProxyMode uint8

// Values of ProxyMode: the header is forbidden, optional or required.
const (
	ProxyOff ProxyMode = iota
	ProxyAccept
	ProxyRequire
)

// ClientCertificates configures client certificate verification on a TLS chain. The zero value
// requests no certificate.
type ClientCertificates struct {
	Trust    string // SDS name of the Trust used to verify clients
	Optional bool   // also accept clients whose certificate is missing or invalid

	Host         string // the [hcm.VerifiedHost] that has these settings; empty for those of a port
	AllowMissing bool   // also accept clients without a certificate

	// Label, if set, is sent to routes in [hcm.ClientsHeader], so that they can require these settings.
	Label    string
	MaxDepth uint32 // the most CA certificates above a client's own, with Optional; 0 means Envoy's default
}

// Route is one match of a route rule, with its filters and backends. See [route.Route].
type Route = route.Route

// PathMatch is a condition on the request path.
type PathMatch = route.PathMatch

// PathKind is how a path is compared.
type PathKind = route.PathKind

// HeaderMatch is one header condition.
type HeaderMatch = route.HeaderMatch

// QueryMatch is one query parameter condition.
type QueryMatch = route.QueryMatch

// WeightedBackend receives a weighted share of a route's requests.
type WeightedBackend = route.Backend

// The ways to compare a path.
const (
	PathPrefix = route.PathPrefix
	PathExact  = route.PathExact
	PathRegex  = route.PathRegex
)

// UpstreamTLS configures TLS to a cluster's endpoints. Server certificate verification cannot be
// disabled.
type UpstreamTLS struct {
	ServerName  string        // SNI to send; lower case, no wildcard
	OmitSNI     bool          // ServerName is not sent
	Names       []SubjectName // the server certificate must have one of these names; required
	Trust       string        // SDS name of a Trust; set either this or TrustFile
	TrustFile   string        // path of a PEM CA bundle on the proxy's file system
	Certificate string        // SDS name of the client certificate's Secret; optional
}

// SubjectName is an accepted subject alternative name of a backend's certificate.
type SubjectName struct {
	URI   bool   // Value is a full URI instead of a lower-case hostname
	Value string // the hostname "*.x" matches all subdomains of x
}

// Trust is a bundle of CA certificates that the caller has already validated.
type Trust struct {
	Name    string // <ns>/<policy>/backend-ca
	CACerts []byte // PEM
	Origin  []object.Key
}

// Endpoints holds the sorted, unique addresses of one cluster.
type Endpoints struct {
	Cluster   string
	Addresses []Address
	Origin    []object.Key
}

// Address is the address of an endpoint and, if known, the pod behind it.
type Address struct {
	IP             string
	Port           uint32
	Pod, Namespace string // the pod's name and namespace; empty if unknown
	Identity       string // the pod's SPIFFE ID, if it must be reached over the mesh's mutual TLS
}

// Collector is the OpenTelemetry Collector that proxies export to over OTLP/gRPC. It is not part of
// Aether, so the operator decides whether to use TLS.
type Collector struct {
	Host string // hostname or IP address
	Port uint32
	TLS  *UpstreamTLS // nil means plaintext
}

// CollectorTLS returns the TLS settings for a collector whose certificate is issued for serverName.
// The CA certificates come from trustFile or, if that is empty, from the Trust named CollectorName.
func CollectorTLS(serverName, trustFile string) *UpstreamTLS {
	t := &UpstreamTLS{ServerName: serverName, Names: []SubjectName{{Value: serverName}}, TrustFile: trustFile}
	if trustFile == "" {
		t.Trust = CollectorName
	}
	return t
}

// Secret is a certificate chain and private key that the caller has already validated.
type Secret struct {
	Name   string // <ns>/<name>
	Chain  []byte // PEM
	Key    []byte // PEM
	Origin []object.Key
}

// Runtime is Envoy's runtime layer (RTDS). It holds settings that can change without updating any
// other resource.
type Runtime struct {
	AccessLogs  map[string]AccessLog // by route table
	Traces      map[string]float64   // by route table: fraction of requests to trace, 0 to 1
	JoinTraces  map[string]bool      // by mesh namespace: whether a sampled trace context is continued
	PodStats    map[string]bool      // by route table: whether per-pod metrics are enabled
	Connections map[string]uint32    // by listener: maximum concurrent connections; unlimited if absent
	Gates       map[string]bool      // by runtime key: whether the connections of a mesh filter chain continue
	Origin      []object.Key
}

// AccessLog selects which requests of a route table are logged.
type AccessLog struct {
	Enabled       bool
	SuccessSample uint32 // percent of successful requests; failures are always logged
}
