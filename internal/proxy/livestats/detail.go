package livestats

import (
	"net/netip"
	"strconv"
	"strings"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	dto "github.com/prometheus/client_model/go"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/outcome"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/proxy/redact"
)

// maxDetailText limits each text of Envoy's evidence, in bytes.
const maxDetailText = 400

// details converts the series of a counter that hcm.MaxDetails knows.
func details(counter string, metrics []*dto.Metric) (list []inspect.Detail) {
	for _, m := range metrics {
		t, id := parseTags(counter, m)
		d := t.detail(counter)
		d.ID, d.Count = id, uint64(m.GetCounter().GetValue())
		if d.Count > 0 {
			list = append(list, d)
		}
	}
	return list
}

func (t tags) detail(counter string) inspect.Detail {
	d := inspect.Detail{Flow: t.flow()}
	d.Endpoint, d.Result = Outcome(t)
	switch {
	case counter == hcm.LiveUnmatched:
		d.Kind, d.Authority, d.Path = inspect.Unmatched, redact.Authority(t[hcm.TagAuthority]), redact.Path(t[hcm.TagPath])
	case counter == hcm.LiveUndelivered:
		d.Kind, d.Client, d.Result = inspect.Undelivered, ServiceAccount(t[hcm.TagSource]), outcome.Result{Destination: d.Result.Caller}
	case t[hcm.TagEvent] != "":
		d.Kind, d.TCP, d.Failed = inspect.Connections, true, t.connectionFailed()
	case counter == hcm.LiveEndpoints:
		d.Kind, d.Failed = inspect.ByEndpoint, Request(t).Failed
	default:
		d.Kind, d.Failed = inspect.ByReason, Request(t).Failed
	}
	return d
}

// Outcome returns Envoy's evidence about a call, given the values of its tags by name. It shares no memory with them.
func Outcome(values map[string]string) (outcome.Endpoint, outcome.Result) {
	t := tags(values)
	r := outcome.Result{
		Caller: reason(t[hcm.TagFlags], t[hcm.TagDetails]), Denied: IsDenied(t) || t[hcm.TagRoute] == hcm.Denied,
		Connected: t[hcm.TagVersion] != "", HTTP2: t[hcm.TagVersion] == "HTTP/2", TLS: t.security() == inspect.TLS,
	}
	r.Status, _ = strconv.Atoi(t[hcm.TagCode]) // it is 0 if there was no response
	if code, err := strconv.ParseInt(t[hcm.TagGRPC], 10, 32); err == nil {
		r.GRPCStatus = accesslogv3.GrpcStatusFilter_Status(code).String()
	}
	if t.security() == inspect.MutualTLS { // any other backend could forge the header
		flags, details, _ := strings.Cut(t[hcm.TagPeerFailure], " ")
		r.Destination = reason(strings.TrimPrefix(flags, "-"), details)
	}
	return t.endpoint(), r
}

func reason(flags, details string) outcome.Reason {
	details = strings.ReplaceAll(details, " ", "_")
	return outcome.Reason{Flags: redact.Text(flags, maxDetailText), Details: redact.Text(details, maxDetailText)}
}

func (t tags) endpoint() outcome.Endpoint {
	address, err := netip.ParseAddrPort(t[hcm.TagAddress])
	if err != nil {
		return outcome.Endpoint{}
	}
	e := outcome.Endpoint{Address: address.Addr().String(), Port: address.Port()}
	if t[hcm.TagPod] != "" {
		e.Pod = t[hcm.TagNamespace] + "/" + t[hcm.TagPod]
	}
	port, err := strconv.ParseUint(t[hcm.TagTargetPort], 10, 16)
	if e.Port == mesh.InboundPort && (err == nil || t[hcm.TagMesh] != "" && t[hcm.TagHost] == "") {
		e.Port, e.Meshed = uint16(port), true
	}
	return e
}
