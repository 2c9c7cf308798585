package inspect

import (
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"aether.io/aether/internal/model/resource"
)

// Paths of the inspection API, with the process that serves each and its response type.
const (
	ReadyPath     = "/readyz"       // proxy: health.State
	ResourcesPath = "/v1/resources" // both: []Resource; ?scope= at the controller
	ProxiesPath   = "/v1/proxies"   // controller: []fleet.Proxy
	IdentityPath  = "/v1/identity"  // controller: Identity
	DenialsPath   = "/v1/denials"   // controller: deny.Document
	CAPath        = "/v1/ca"        // controller: rotation.Status
	StatusPath    = "/v1/status"    // controller: Statuses
	ReplicasPath  = "/v1/replicas"  // controller: []fleet.Replica
	ProblemsPath  = "/v1/problems"  // controller: []source.Problem
	ConfigPath    = "/v1/config"    // controller: Config
	ClustersPath  = "/v1/clusters"  // registrar: fleet.Registry
	TrafficPath   = "/v1/traffic"   // proxy: Traffic; a request also starts or prolongs the recording
	RequestsPath  = "/v1/requests"  // proxy: Requests; a request with a TapQuery also starts or prolongs a tap
	MetricsPath   = "/metrics"      // both: Prometheus text
)

// BriefStatusPath is StatusPath for frequent polling. Its response omits routes without problems. While
// statuses are not settled, it has Backlog in place of Idle and Parents.
const (
	BriefStatusPath = StatusPath + "?" + BriefParameter
	BriefParameter  = "brief"
)

// Statuses is the status of every object that has one, sorted by kind, namespace, name.
type Statuses struct {
	Settled   bool             `json:"settled"` // false while any status is still being computed
	Documents []StatusDocument `json:"documents"`
	Idle      []string         `json:"idle,omitempty"` // Kind/namespace/name of objects without a status because they are not attached to an Aether GatewayClass

	// Parents lists the parentRefs of each route in Idle, as Kind/namespace/name.
	Parents map[string][]string `json:"parents,omitempty"`
	// Backlog is the number of routes and policies that wait for their status, if all other statuses are settled.
	Backlog int `json:"backlog,omitempty"`
}

// StatusDocument is one object's status.
type StatusDocument struct {
	Kind       string          `json:"kind"`
	Namespace  string          `json:"namespace,omitempty"`
	Name       string          `json:"name"`
	Generation int64           `json:"generation"`
	Status     json.RawMessage `json:"status"`
}

// Resource describes an xDS resource without its payload.
type Resource struct {
	Scope  string   `json:"scope,omitempty"`
	Type   string   `json:"type"` // unqualified protobuf message name
	Name   string   `json:"name"`
	Hash   string   `json:"hash"` // SHA-256, lower-case hexadecimal
	Bytes  int      `json:"bytes"`
	Origin []string `json:"origin,omitempty"`
}

// Resources describes the given resources of a scope.
func Resources(scope string, list []*resource.Resource) []Resource {
	out := make([]Resource, 0, len(list))
	for _, r := range list {
		d := Resource{Scope: scope, Type: r.TypeURL[strings.LastIndexByte(r.TypeURL, '.')+1:], Name: r.Name.Name, Hash: r.Hash.String(), Bytes: len(r.Payload)}
		for _, o := range r.Origin {
			d.Origin = append(d.Origin, o.String())
		}
		out = append(out, d)
	}
	return out
}

// Metrics serves the metrics in r in Prometheus format.
func Metrics(r prometheus.Gatherer) http.Handler {
	return promhttp.HandlerFor(r, promhttp.HandlerOpts{})
}

// Identity describes the CA and the SVID requests it has handled.
type Identity struct {
	TrustDomain string     `json:"trustDomain"`
	CA          CA         `json:"ca"`
	Roots       []string   `json:"roots"` // SHA-256 fingerprints
	Issued      []Issuance `json:"issued"`
}

// CA is the signing certificate.
type CA struct {
	KeyID    string    `json:"keyId"`
	Subject  string    `json:"subject"`
	NotAfter time.Time `json:"notAfter"`
}

// Issuance records one SVID request and whether it was granted.
type Issuance struct {
	At       time.Time `json:"at"`
	Identity string    `json:"identity"`
	Pod      string    `json:"pod,omitempty"`
	Node     string    `json:"node,omitempty"`
	Serial   string    `json:"serial,omitempty"`
	NotAfter time.Time `json:"notAfter,omitzero"`
	Result   string    `json:"result"`
	Reason   string    `json:"reason,omitempty"` // a bootstrap.Reason
	Addr     string    `json:"addr,omitempty"`
	PodUID   string    `json:"podUid,omitempty"`
	Message  string    `json:"message,omitempty"` // details of the reason
	Fix      string    `json:"fix,omitempty"`

	// The SPIFFE ID and pod that a rejected token names. Any caller can forge them.
	ClaimedIdentity string `json:"claimedIdentity,omitempty"`
	ClaimedPod      string `json:"claimedPod,omitempty"`
}
