//go:build component

package envoy_test

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	bufferv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/buffer/v3"
	filterv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/ext_proc/v3"
	processv3 "github.com/envoyproxy/go-control-plane/envoy/service/ext_proc/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/test/framework/must"
)

// wordFilter is an external processor that denies the request bodies that contain a word.
type wordFilter struct {
	word   string
	status typev3.StatusCode
}

func (f wordFilter) Process(stream processv3.ExternalProcessor_ProcessServer) error {
	request, err := stream.Recv()
	if err != nil {
		return err
	}
	answer := &processv3.ProcessingResponse{Response: &processv3.ProcessingResponse_RequestBody{RequestBody: &processv3.BodyResponse{}}}
	if strings.Contains(string(request.GetRequestBody().GetBody()), f.word) {
		denial := &processv3.ImmediateResponse{Status: &typev3.HttpStatus{Code: f.status}}
		answer.Response = &processv3.ProcessingResponse_ImmediateResponse{ImmediateResponse: denial}
	}
	return stream.Send(answer)
}

// start serves the processor in a cluster that is named after its word, and returns the filter that calls it.
func (f wordFilter) start(t *testing.T, r *rig) *filterv3.ExternalProcessor {
	t.Helper()
	l := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	server := grpc.NewServer()
	processv3.RegisterExternalProcessorServer(server, f)
	go func() { _ = server.Serve(l) }()
	t.Cleanup(server.Stop)
	name := "ns/" + f.word + "/80"
	address := envoy.Address{IP: "127.0.0.1", Port: uint32(l.Addr().(*net.TCPAddr).Port)}
	r.serve(t, envoy.Cluster{Name: name, Protocol: envoy.HTTP2}, envoy.Endpoints{Cluster: name, Addresses: []envoy.Address{address}})
	target := &corev3.GrpcService_EnvoyGrpc{ClusterName: name, Authority: f.word}
	return &filterv3.ExternalProcessor{
		GrpcService:    &corev3.GrpcService{TargetSpecifier: &corev3.GrpcService_EnvoyGrpc_{EnvoyGrpc: target}},
		MessageTimeout: durationpb.New(waitTimeout),
		ProcessingMode: &filterv3.ProcessingMode{
			RequestHeaderMode: filterv3.ProcessingMode_SKIP, ResponseHeaderMode: filterv3.ProcessingMode_SKIP,
			RequestBodyMode: filterv3.ProcessingMode_BUFFERED,
		},
	}
}

func TestStagesThatReadTheBodyRunInOrder(t *testing.T) {
	r, port, backend := newRig(t), freePort(t), newOrigin(t, "a")
	chain := func(s stage.Stage, filter wire.Message) stage.Chain {
		c := must.Get(stage.New(s, filter))(t)
		c.Name = s.String()
		return c
	}
	limit := must.Get(traffic.Content{MaxRequestBytes: 20}.Chains())(t)[0]
	limit.Name = "limit"
	firewall := chain(stage.Firewall, wordFilter{"attack", 403}.start(t, r))
	process := chain(stage.Process, wordFilter{"spam", 422}.start(t, r))
	buffer := chain(stage.Buffer, &bufferv3.Buffer{MaxRequestBytes: wrapperspb.UInt32(1024)})
	if _, fits := stage.Arrange([]stage.Chain{process, process}); fits {
		t.Error("two processors share a stage, where Envoy would skip the second")
	}
	routes := []envoy.Route{{
		Name: "ns/all", Path: envoy.PathMatch{Kind: envoy.PathPrefix, Value: "/"},
		Backends: []envoy.WeightedBackend{{Cluster: "ns/a/80", Weight: 1}},
		Chains:   []stage.Chain{limit, firewall, process, buffer}, Policies: []route.AppliedPolicy{{Restricts: true}},
	}}
	const table = "ns/gw/80"
	r.serve(t, envoy.Cluster{Name: "ns/a/80"}, envoy.Endpoints{Cluster: "ns/a/80", Addresses: []envoy.Address{backend.addr}},
		envoy.Scope{Table: table, Host: "a.test", PerHost: true, VirtualHosts: []envoy.VirtualHost{{Host: "a.test", Routes: routes}}},
		envoy.Runtime{}, envoy.Listener{Name: table, Address: "127.0.0.1", Port: port, Chains: []envoy.Chain{{Name: table, PerHost: true}}})
	r.awaitListener(t, port)

	if got := sendRequest(t, port, "GET / HTTP/1.1", "Host: A.test: normalized"); got.Status != 400 {
		t.Errorf("a host that imitates the second lookup got %d, want 400", got.Status)
	}
	for _, host := range []string{"a.test", "A.test"} { // by the first and the second lookup
		for body, want := range map[string]int{"hello": 200, "spam": 422, "spam attack": 403, "a spam attack that is too long": 413} {
			chunked := io.MultiReader(strings.NewReader(body))
			request := must.Get(http.NewRequestWithContext(t.Context(), http.MethodPost, fmt.Sprintf("http://127.0.0.1:%d/", port), chunked))(t)
			request.Host, request.Close = host, true
			got := decode(t, must.Get(http.DefaultClient.Do(request))(t))
			if got.Status != want || want == 200 && got.Seen.Header.Get("Content-Length") != "5" {
				t.Errorf("%q to %s: got %d with the request headers %v, want %d", body, host, got.Status, got.Seen.Header, want)
			}
		}
	}

	outdated := freePort(t)
	r.ads.put(ofFirstRevision(t, envoy.Listener{Name: "ns/gw/81", Address: "127.0.0.1", Port: outdated, Chains: []envoy.Chain{{Name: table, PerHost: true}}}))
	r.awaitListener(t, outdated)
	if got := sendRequest(t, outdated, "GET / HTTP/1.1", "Host: a.test", hcm.PolicyHeader+": 2"); got.Status != 503 {
		t.Errorf("a connection from before these stages existed got %d, want 503", got.Status)
	}
}

// ofFirstRevision encodes a listener that marks its requests as a draining one of version 0.3.0 does.
func ofFirstRevision(t *testing.T, l envoy.Listener) *resource.Resource {
	t.Helper()
	mark := func(revision int) []byte {
		return must.Get(proto.Marshal(&corev3.HeaderValue{Key: hcm.PolicyHeader, Value: fmt.Sprint(revision)}))(t)
	}
	encoded := must.Get(l.Resource())(t)
	encoded.Payload = bytes.ReplaceAll(encoded.Payload, mark(stage.Revision), mark(1))
	return encoded
}
