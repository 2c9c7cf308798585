package requesttap

import (
	"cmp"
	"net/http"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/proxy/calllog"
	"aether.io/aether/internal/proxy/livestats"
	"aether.io/aether/internal/proxy/redact"
)

// The field numbers in Envoy's access log messages.
const (
	messageHTTPLogs, logsEntry            = 2, 1      // StreamAccessLogsMessage and its HTTPAccessLogEntries
	entryCommon, entryRequest             = 1, 3      // HTTPAccessLogEntry
	commonStart, commonTags, commonLength = 5, 22, 23 // AccessLogCommon
	requestAuthority, requestPath         = 3, 5      // HTTPRequestProperties
	mapValue                              = 2         // an entry of a map
)

// entry is a request of which only the part that filters need is decoded.
type entry struct {
	outcome inspect.Request // has Flow, Status, Security and Failed
	fields  map[string]string
	raw     calllog.Raw
	// complete is false if an older controller has configured fewer fields.
	complete bool
}

// decode returns the requests of a serialized StreamAccessLogsMessage.
func decode(message calllog.Raw) (list []entry) {
	names := hcm.TapFields()
	for raw := range message.Field(messageHTTPLogs).Fields(logsEntry) {
		e := entry{raw: raw, fields: make(map[string]string, len(names))}
		rest := string(raw.Field(entryCommon).Field(commonTags).Field(mapValue))
		e.complete = strings.Count(rest, "\n") >= len(names)-1
		for _, name := range names {
			var value string
			if value, rest, _ = strings.Cut(rest, "\n"); value != "-" { // Envoy's placeholder for a missing value
				e.fields[name] = value
			}
		}
		s := livestats.Request(e.fields)
		e.outcome = inspect.Request{Flow: s.Flow, Security: s.Security, Failed: s.Failed}
		e.outcome.Status, _ = strconv.Atoi(e.fields[hcm.TagCode]) // 0 if there was no response
		if parts := strings.SplitN(e.fields[hcm.TapChain], "/", 3); len(parts) == 3 {
			e.outcome.Gateway = parts[0] + "/" + parts[1]
		}
		list = append(list, e)
	}
	return list
}

// request completes the entry. The result shares no memory with it, so a long path is not retained.
func (e *entry) request() *inspect.Request {
	r, common, request := e.outcome, e.raw.Field(entryCommon), e.raw.Field(entryRequest)
	r.Route, r.Service = strings.Clone(r.Route), strings.Clone(r.Service)
	r.Client = strings.Clone(livestats.ServiceAccount(e.fields[hcm.TapSecret]))

	var start timestamppb.Timestamp
	var length durationpb.Duration
	_ = proto.Unmarshal(common.Field(commonStart), &start) // Envoy has serialized both
	_ = proto.Unmarshal(common.Field(commonLength), &length)
	r.Time, r.DurationMs = start.AsTime(), float64(length.AsDuration()/time.Microsecond)/1000

	authority, path, saved := strings.Cut(e.fields[hcm.TapTarget], " ")
	if !saved {
		authority, path = string(request.Field(requestAuthority)), string(request.Field(requestPath))
	}
	r.Method, r.Authority, r.Path = redact.Text(e.fields[hcm.TapMethod], maxMethod), redact.Authority(authority), redact.Path(path)
	r.Endpoint = redact.Text(cmp.Or(e.fields[hcm.TapEndpoint], e.fields[hcm.TagAddress]), maxEndpoint)
	if livestats.IsDenied(e.fields) {
		r.Reason = "denied by an AccessPolicy"
	} else if r.Failed || r.Status != http.StatusSwitchingProtocols {
		r.Reason = reason(e.fields[hcm.TagFlags], e.fields[hcm.TagDetails])
	}
	r.Firewall = redact.Text(e.fields[hcm.TapFirewall], maxReason)
	r.FirewallRules = redact.Text(e.fields[hcm.TapFirewallRules], maxReason)
	r.FirewallSkipped = e.fields[hcm.TapFirewallSkipped] == "1"
	r.ProcessorSkipped = e.fields[hcm.TapProcessorSkipped] == "1"
	endpoint, result := livestats.Outcome(e.fields)
	r.Pod, r.TargetPort, r.Meshed, r.GRPCStatus = endpoint.Pod, endpoint.Port, endpoint.Meshed, result.GRPCStatus
	if e.complete && (r.Failed || r.Status >= http.StatusBadRequest) {
		r.Evidence = result
	}
	return &r
}
