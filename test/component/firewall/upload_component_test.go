//go:build component

package firewall_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// serve adds a Service with the given handler, and further manifests.
func (r *rig) serve(t *testing.T, name string, handler http.HandlerFunc, manifests string) {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	must.Get(r.Apply(t.Context(), name+".yaml", fmt.Sprintf(`
{apiVersion: v1, kind: Service, metadata: {name: %[1]s}, spec: {ports: [{port: 80}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: %[1]s, labels: {kubernetes.io/service-name: %[1]s}}
addressType: IPv4
ports: [{port: %[2]s}]
endpoints: [{addresses: [127.0.0.1]}]
---%[3]s`, name, must.Get(url.Parse(server.URL))(t).Port(), manifests)))(t)
}

type countingConn struct {
	net.Conn
	written *atomic.Int64
}

func (c countingConn) Write(p []byte) (int, error) {
	c.written.Add(int64(len(p)))
	return c.Conn.Write(p)
}

func countWrites(written *atomic.Int64) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return countingConn{conn, written}, err
	}
}

// More bytes than the firewall receives at a time pile up in Envoy during authentication. Each upload has its own
// HTTP/2 connection, whose window lets Envoy read 1 MiB.
func (r *rig) checkBacklogs(t *testing.T) {
	const uploads, size = 20, 3 << 20
	var waiting, written atomic.Int64
	gate := make(chan struct{})
	r.serve(t, "gate", func(_ http.ResponseWriter, q *http.Request) {
		waiting.Add(1)
		select {
		case <-gate:
		case <-q.Context().Done():
		}
	}, `
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: gated}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: gated}]
  external: {protocol: HTTP, backendRef: {name: gate, port: 80}, timeoutMilliseconds: 30000}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: gated}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: gated}], requestBuffering: KnownLength}
`)
	large := upload("a.png", strings.Repeat(rand.Text(), size/26))
	var sending sync.WaitGroup
	defer sending.Wait()
	for i := range uploads {
		sending.Go(func() {
			t.Run(fmt.Sprint(i), func(t *testing.T) {
				client := &http.Transport{TLSClientConfig: r.tls.Clone(), ForceAttemptHTTP2: true, DialContext: countWrites(&written)}
				defer client.CloseIdleConnections()
				got := large.send(t, client, "https://"+r.secure, "gated")
				if got != http.StatusOK {
					t.Errorf("got %d, want 200", got)
				}
			})
		})
	}
	wait.Equal(t, "the waiting requests", uploads, waiting.Load)
	wait.Until(t, "the windows are full", func() bool { return written.Load() >= uploads<<20 })
	close(gate)
}

// A request is retried only if it had ended at the verdict, and the backend never gets a damaged body.
func (r *rig) checkRetries(t *testing.T, client http.RoundTripper) {
	var attempts atomic.Int64
	r.serve(t, "flaky", func(w http.ResponseWriter, q *http.Request) {
		body, _ := io.ReadAll(q.Body)
		if attempts.Add(1) == 1 {
			w.WriteHeader(http.StatusBadGateway)
		}
		fmt.Fprint(w, digest(string(body)))
	}, `
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: flaky}
spec: {parentRefs: [{name: web}], hostnames: [flaky.test], rules: [{backendRefs: [{name: flaky, port: 80}], retry: {codes: [502]}}]}
`)
	streamed := upload("a.png", strings.Repeat("a", 100<<10))
	streamed.chunked = true
	for name, c := range map[string]struct {
		request
		want int
	}{
		"a page":                     {request{target: "/"}, 200},
		"JSON":                       {post(jsonType, `{"id": 1}`), 200},
		"an upload within the limit": {streamed, 200},
		"a larger upload":            {upload("a.png", strings.Repeat("a", 200<<10)), 502},
	} {
		attempts.Store(0)
		got := c.send(t, client, "http://"+r.plain, "flaky")
		if got != c.want {
			t.Errorf("%s: got %d after %d attempts, want %d", name, got, attempts.Load(), c.want)
		}
	}
}
