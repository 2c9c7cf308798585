package requesttap

import (
	"net/http"
	"strconv"
	"strings"
	"time"

	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/proxy/calllog"
	"aether.io/aether/internal/proxy/livestats"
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
}

// decode returns the requests of a serialized StreamAccessLogsMessage.
func decode(message calllog.Raw) (list []entry) {
	names := hcm.TapFields()
	for raw := range message.Field(messageHTTPLogs).Fields(logsEntry) {
		e := entry{raw: raw, fields: make(map[string]string, len(names))}
		rest := string(raw.Field(entryCommon).Field(commonTags).Field(mapValue))
		for _, name := range names {
			var value string
			if value, rest, _ = strings.Cut(rest, "\n"); value != "-" { // Envoy's placeholder for a missing value
				e.fields[name] = value
			}
		}
		s := livestats.Request(e.fields)
		e.outcome = inspect.Request{Flow: s.Flow, Security: s.Security, Failed: s.Failed}
		e.outcome.Status, _ = strconv.Atoi(e.fields[hcm.TagCode]) // 0 if there was no response
		list = append(list, e)
	}
	return list
}

// request completes the entry. The result shares no memory with it, so a long path is not retained.
func (e *entry) request() *inspect.Request {
	r, common, request := e.outcome, e.raw.Field(entryCommon), e.raw.Field(entryRequest)
	r.Route, r.Service = strings.Clone(r.Route), strings.Clone(r.Service)
	if parts := strings.SplitN(e.fields[hcm.TapChain], "/", 3); len(parts) == 3 {
		r.Gateway = parts[0] + "/" + parts[1]
	}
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
	r.Method, r.Authority, r.Path = printable(e.fields[hcm.TapMethod], maxMethod), publicAuthority(authority), publicPath(path)
	r.Endpoint = printable(e.fields[hcm.TapEndpoint], maxAuthority)
	if livestats.IsDenied(e.fields) {
		r.Reason = "denied by an AccessPolicy"
	} else if r.Failed || r.Status != http.StatusSwitchingProtocols {
		r.Reason = reason(e.fields[hcm.TagFlags], e.fields[hcm.TapDetails])
	}
	if code, err := strconv.ParseInt(e.fields[hcm.TagGRPC], 10, 32); err == nil {
		r.GRPCStatus = accesslogv3.GrpcStatusFilter_Status(code).String()
	}
	return &r
}
