package inspect

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"aether.io/aether/internal/model/outcome"
)

// TapExpiry is how long a tap outlives its last reading.
const TapExpiry = 30 * time.Second

// Request is an HTTP or gRPC request that has ended. Its texts are printable UTF-8 of bounded length.
type Request struct {
	Time time.Time `json:"time"` // the arrival of the first byte
	Flow

	Method    string `json:"method"`
	Authority string `json:"authority"`
	Path      string `json:"path"` // before rewrites; omits the query, the fragment and path parameters

	Status     int      `json:"status"`               // 0 if there was no response
	GRPCStatus string   `json:"grpcStatus,omitempty"` // such as OK or UNAVAILABLE
	DurationMs float64  `json:"durationMs"`           // until the end of the response
	Security   Security `json:"security,omitempty"`
	Endpoint   string   `json:"endpoint,omitempty"` // the address and port of the last attempt
	Reason     string   `json:"reason,omitempty"`   // empty if Envoy delivered the backend's response without a problem
	Failed     bool     `json:"failed"`             // as in Series

	// These fields describe the endpoint as in [outcome.Endpoint].
	Pod        string `json:"pod,omitempty"`
	TargetPort uint16 `json:"targetPort,omitempty"`
	Meshed     bool   `json:"meshed,omitempty"`
	// Evidence is set for a failure or an error status.
	Evidence outcome.Result `json:"evidence,omitzero"`

	// These fields have the values of firewall and firewall_rules in the access log.
	Firewall      string `json:"firewall,omitempty"`
	FirewallRules string `json:"firewallRules,omitempty"`
	// These fields are true if an inspection failed, and the request continued without it.
	FirewallSkipped  bool `json:"firewallSkipped,omitempty"`
	ProcessorSkipped bool `json:"processorSkipped,omitempty"`
}

// InspectionRemarks describes the firewall's report, and the inspections that were skipped. It is empty if the whole
// request was inspected and no rule matched.
func (r Request) InspectionRemarks() []string {
	var remarks []string
	switch {
	case r.FirewallRules != "":
		remarks = append(remarks, "firewall: "+r.Firewall+", matched "+r.FirewallRules)
	case r.Firewall != "" && r.Firewall != "allowed":
		remarks = append(remarks, "firewall: "+r.Firewall)
	case r.FirewallSkipped:
		remarks = append(remarks, "firewall: no verdict")
	}
	if r.ProcessorSkipped {
		remarks = append(remarks, "the processor failed and was skipped")
	}
	return remarks
}

// Requests is one reading of a tap.
type Requests struct {
	Requests []Request `json:"requests"` // in the order of their arrival from Envoy
	Cursor   string    `json:"cursor"`   // for the next TapQuery
	// Dropped is the number of matching requests since the query's cursor that the tap had no space for.
	Dropped uint64 `json:"dropped,omitempty"`
	// Problem is the reason why an unknown number of requests may be missing.
	Problem string `json:"problem,omitempty"`
	// Refusals has an agent's counters for the namespace of the Service, if the query asks for them.
	Refusals []Detail `json:"refusals,omitempty"`
}

// RequestFilter selects the requests of one route or one Service, or those of one Gateway that match no route.
type RequestFilter struct {
	RouteKind string // optional with Route: HTTPRoute, GRPCRoute or Ingress
	Route     string // namespace/name
	Service   string // namespace/name
	Gateway   string // namespace/name
	Status    string // a list such as "404", "4xx,503" or "failed"; empty selects all
}

const (
	failedStatus = "failed"
	maxStatuses  = 20
)

var (
	objectName = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?/[a-z0-9]([-.a-z0-9]{0,251}[a-z0-9])?$`)
	statusTerm = regexp.MustCompile(`^([1-5](\d\d|xx)|0|` + failedStatus + `)$`)
)

// Validate returns an error that names the invalid field.
func (f RequestFilter) Validate() error {
	switch name := f.Route + f.Service + f.Gateway; {
	case name == "" || name != cmp.Or(f.Route, f.Service, f.Gateway):
		return errors.New("select either a route or a Service or a Gateway")
	case !objectName.MatchString(name):
		return fmt.Errorf("name %q: must be NAMESPACE/NAME, with the names of a Kubernetes object", name)
	case f.RouteKind != "" && f.Route == "":
		return fmt.Errorf("route kind %q: applies only to a route", f.RouteKind)
	case !slices.Contains([]string{"", "HTTPRoute", "GRPCRoute", "Ingress"}, f.RouteKind):
		return fmt.Errorf("route kind %q: must be HTTPRoute, GRPCRoute or Ingress", f.RouteKind)
	case f.Status == "":
		return nil
	case strings.Count(f.Status, ",") >= maxStatuses:
		return fmt.Errorf("status: must have at most %d values", maxStatuses)
	}
	for term := range strings.SplitSeq(f.Status, ",") {
		if !statusTerm.MatchString(strings.TrimSpace(term)) {
			return fmt.Errorf("status %q: use a code such as 404, a class such as 5xx, 0 for no response, or %s", term, failedStatus)
		}
	}
	return nil
}

// Matches reports whether a valid filter selects a request.
func (f RequestFilter) Matches(r *Request) bool {
	switch {
	case f.Route != "" && f.Route != r.Route, f.Service != "" && f.Service != r.Service, f.RouteKind != "" && f.RouteKind != r.RouteKind:
		return false
	case f.Gateway != "" && (f.Gateway != r.Gateway || r.Route != "" || r.Service != ""):
		return false
	case f.Status == "":
		return true
	}
	code := strconv.Itoa(r.Status)
	for term := range strings.SplitSeq(f.Status, ",") {
		if term = strings.TrimSpace(term); term == code || term == code[:1]+"xx" || term == failedStatus && r.Failed {
			return true
		}
	}
	return false
}

// MinStatus returns the lowest status that a valid filter selects. A failure can have any status.
func (f RequestFilter) MinStatus() int {
	var codes []int
	for term := range strings.SplitSeq(f.Status, ",") {
		code, _ := strconv.Atoi(strings.ReplaceAll(strings.TrimSpace(term), "x", "0")) // 0 for no term and for failedStatus
		codes = append(codes, code)
	}
	return slices.Min(codes)
}

// TapQuery holds the parameters of RequestsPath.
type TapQuery struct {
	Filter RequestFilter
	Name   string // distinguishes the readers of a process
	Cursor string // from the last reading; empty at first
	Stop   bool   // ends the tap
	// Refusals asks for Requests.Refusals.
	Refusals bool
}

// Path returns the path and query of a reading.
func (q TapQuery) Path() string {
	return RequestsPath + "?" + url.Values{
		"kind": {q.Filter.RouteKind}, "route": {q.Filter.Route}, "service": {q.Filter.Service}, "status": {q.Filter.Status},
		"tap": {q.Name}, "cursor": {q.Cursor}, "stop": {strconv.FormatBool(q.Stop)},
		"gateway": {q.Filter.Gateway}, "refusals": {strconv.FormatBool(q.Refusals)},
	}.Encode()
}

// ParseTapQuery reverses [TapQuery.Path]. It does not validate the values.
func ParseTapQuery(v url.Values) TapQuery {
	return TapQuery{
		Filter: RequestFilter{RouteKind: v.Get("kind"), Route: v.Get("route"), Service: v.Get("service"), Gateway: v.Get("gateway"), Status: v.Get("status")},
		Name:   v.Get("tap"), Cursor: v.Get("cursor"), Stop: v.Get("stop") == "true", Refusals: v.Get("refusals") == "true",
	}
}
