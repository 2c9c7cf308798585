//go:build component

package backends_test

import (
	"compress/gzip"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/test/framework/must"
)

// The backend sends each part only after the client has read the previous one.
func (w *policyRig) streamedResponses(t *testing.T) {
	const mediaType = "text/html; charset=utf-8"
	part, received := strings.Repeat("part ", 100), make(chan struct{}, 1)
	backend := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, q *http.Request) {
		out.Header().Set("Content-Type", mediaType)
		for range 3 {
			if fmt.Fprint(out, part); q.URL.Path == "/streamed" {
				_ = http.NewResponseController(out).Flush()
				select {
				case <-received:
				case <-q.Context().Done():
				}
			}
		}
	}))
	defer backend.Close()
	w.setSpare(t, "http", backend.Listener.Addr().(*net.TCPAddr).Port, ready)
	w.setPolicy(t, "HTTPRoute", "spare", "maxRequestBodyKiB: 1, compression: {algorithms: [Zstd, Gzip]}")
	const zstdMagic = "\x28\xb5\x2f\xfd"
	w.until(t, "200 "+zstdMagic, func() string { return w.send(t, "spare", "/", nil, "Accept-Encoding", "gzip, zstd") })
	for accepted, want := range map[string]string{"gzip, zstd": "gzip", "zstd": ""} {
		q := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, w.url(port)+"/streamed", http.NoBody))(t)
		q.Host, q.Header = "spare.example.com", http.Header{"Accept-Encoding": {accepted}}
		resp := must.Get(w.client.Do(q))(t)
		if h := resp.Header; h.Get("Content-Encoding") != want || h.Get("Content-Type") != mediaType || h.Get("X-Aether-Content-Type") != "" {
			t.Errorf("%s: got %v, want the encoding %q and the backend's type", accepted, h, want)
		}
		body := io.Reader(resp.Body)
		if want == "gzip" {
			body = must.Get(gzip.NewReader(body))(t)
		}
		for i := range 3 {
			got := make([]byte, len(part))
			if _, err := io.ReadFull(body, got); string(got) != part {
				t.Fatalf("%s: part %d is %.20q, %v", accepted, i, got, err)
			}
			received <- struct{}{}
		}
		must.Get(io.Copy(io.Discard, body))(t)
		resp.Body.Close()
	}
}

// The backend fails the first attempt of each call with the status that the request names.
func (w *policyRig) grpcRetries(t *testing.T) {
	var failed atomic.Bool
	backend := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, s grpc.ServerStream) error {
		var code wrapperspb.UInt32Value
		if err := s.RecvMsg(&code); err != nil {
			return err
		}
		if !failed.Swap(true) {
			return status.Error(codes.Code(code.GetValue()), "first attempt")
		}
		return s.SendMsg(&code)
	}))
	l := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	go backend.Serve(l)
	defer backend.Stop()
	objects := strings.NewReplacer("HTTPRoute", "GRPCRoute", ", {name: known}", "").Replace(route("rpc", "rpc"))
	must.Get(w.Apply(t.Context(), "spare.yaml", objects+service("rpc", "kubernetes.io/h2c", l.Addr().(*net.TCPAddr).Port, ready)))(t)
	conn := must.Get(grpc.NewClient(strings.TrimPrefix(w.url(port), "http://"),
		grpc.WithAuthority("rpc.example.com"), grpc.WithTransportCredentials(insecure.NewCredentials())))(t)
	defer conn.Close()
	call := func(code codes.Code) string {
		failed.Store(false)
		return status.Code(conn.Invoke(t.Context(), "/shop.Cart/Get", wrapperspb.UInt32(uint32(code)), &wrapperspb.UInt32Value{})).String()
	}
	for _, step := range []struct {
		retry   string
		retried []codes.Code
		other   codes.Code
	}{
		{"codes: [503]", []codes.Code{codes.Unavailable}, codes.Internal},
		{"codes: [429, 499, 500, 504], backoff: 1ms", []codes.Code{codes.ResourceExhausted, codes.Canceled, codes.Internal, codes.DeadlineExceeded}, codes.Unavailable},
	} {
		w.setPolicy(t, "GRPCRoute", "rpc", "retry: {"+step.retry+"}")
		for _, code := range step.retried {
			w.until(t, "OK", func() string { return call(code) })
		}
		if got := call(step.other); got != step.other.String() {
			t.Errorf("%s: got %s, want %s", step.retry, got, step.other)
		}
	}
}
