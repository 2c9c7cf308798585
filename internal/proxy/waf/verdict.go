package waf

import (
	"net/http"
	"strconv"
	"strings"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	processv3 "github.com/envoyproxy/go-control-plane/envoy/service/ext_proc/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	"google.golang.org/protobuf/types/known/structpb"

	"aether.io/aether/internal/envoy/firewall"
)

// verdict is the decision about one request. It holds none of the request's data.
type verdict struct {
	result firewall.Result
	rules  []string
	status int // With 0, the request continues.
}

// encode returns the answer to the request's headers. The client does not learn which rule matched.
func (v verdict) encode(r *request) *processv3.ProcessingResponse {
	fields := map[string]*structpb.Value{firewall.ResultKey: structpb.NewStringValue(string(v.result))}
	details := firewall.DetailsPrefix + string(v.result)
	if len(v.rules) > 0 {
		fields[firewall.RulesKey] = structpb.NewStringValue(strings.Join(v.rules, ","))
		details += "{" + v.rules[0] + "}"
	}
	if r.ended {
		fields[firewall.EndedKey] = structpb.NewBoolValue(true)
	}
	out := &processv3.ProcessingResponse{
		Response: &processv3.ProcessingResponse_RequestHeaders{RequestHeaders: &processv3.HeadersResponse{Response: r.addLength()}},
		DynamicMetadata: &structpb.Struct{Fields: map[string]*structpb.Value{
			firewall.Metadata: structpb.NewStructValue(&structpb.Struct{Fields: fields}),
		}},
	}
	if v.status != 0 {
		out.Response = &processv3.ProcessingResponse_ImmediateResponse{ImmediateResponse: &processv3.ImmediateResponse{
			Status: &typev3.HttpStatus{Code: typev3.StatusCode(v.status)}, Body: []byte(http.StatusText(v.status)), Details: details,
		}}
	}
	return out
}

// addLength gives a whole body its Content-Length, which request buffering cannot do behind the firewall.
func (r *request) addLength() *processv3.CommonResponse {
	if !r.ended || len(r.body) == 0 || r.header.Get("Content-Length") != "" {
		return nil
	}
	length := &corev3.HeaderValue{Key: "content-length", RawValue: []byte(strconv.Itoa(len(r.body)))}
	return &processv3.CommonResponse{HeaderMutation: &processv3.HeaderMutation{SetHeaders: []*corev3.HeaderValueOption{{Header: length}}}}
}
