//go:build component

package backends_test

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"aether.io/aether/internal/controller/propagation"
	"aether.io/aether/test/framework/echo"
	clients "aether.io/aether/test/framework/traffic"
	"aether.io/aether/test/framework/wait"
)

// The Gateway trusts X-Forwarded-For, so that a test can have several client addresses.
const policyGateway = `apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: web}
spec: {clients: {trustedHops: 1}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}
  listeners: [{name: http, protocol: HTTP, port: 8080}]
`

// policyRig is an instance whose route "pool" has three endpoints, and whose route "echo" has one.
type policyRig struct {
	*rig
	pool [3]*member
}

// member is an endpoint that responds with its index. It holds requests for /hold until release is closed.
type member struct {
	sick    atomic.Bool
	probed  atomic.Value // the Host header of the last health check
	held    atomic.Int32
	release chan struct{}
}

func (m *member) handler(index int) http.HandlerFunc {
	return func(w http.ResponseWriter, q *http.Request) {
		switch q.URL.Path {
		case "/healthz":
			if m.probed.Store(q.Host); m.sick.Load() {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		case "/hold":
			m.held.Add(1)
			select {
			case <-m.release:
			case <-q.Context().Done():
			}
		}
		_, _ = io.Copy(io.Discard, q.Body)
		fmt.Fprint(w, index)
	}
}

func startPolicyRig(t *testing.T) *policyRig {
	t.Helper()
	server, err := echo.Start(t.Context(), echo.Config{Name: "echo"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	w := &policyRig{}
	objects := route("echo", "echo") + route("pool", "pool") + service("echo", "http", server.Port, ready)
	for i := range w.pool {
		w.pool[i] = &member{release: make(chan struct{})}
		s := httptest.NewServer(w.pool[i].handler(i))
		t.Cleanup(s.Close)
		text := service("pool", "http", s.Listener.Addr().(*net.TCPAddr).Port, ready)
		if i > 0 { // only another EndpointSlice
			text = strings.Replace(text[strings.LastIndex(text, "---"):], "{name: pool,", fmt.Sprintf("{name: pool-%d,", i), 1)
		}
		objects += text
	}
	w.rig = start(t, map[string]string{"gateways.yaml": policyGateway, "routes.yaml": strings.ReplaceAll(objects, ", {name: known}", "")})
	w.waitForCode(port, "echo", http.StatusOK)
	return w
}

// setPolicy replaces the only policy, and waits until the proxy has acknowledged it.
func (w *policyRig) setPolicy(t *testing.T, kind, target, settings string) {
	t.Helper()
	w.setNamedPolicy(t, "p", kind, target, settings)
}

func (w *policyRig) setNamedPolicy(t *testing.T, name, kind, target, settings string) {
	t.Helper()
	entry, err := w.Apply(t.Context(), "policy.yaml", fmt.Sprintf(`{apiVersion: config.aether.io/v1, kind: TrafficPolicy, metadata: {name: %s},
  spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: %s, name: %s}], %s}}`, name, kind, target, settings))
	if err != nil || entry.State != propagation.Live {
		t.Fatalf("apply a policy with %s: %v, %v", settings, entry, err)
	}
}

// send returns the status code and the body. headers holds pairs of name and value.
func (w *policyRig) send(t *testing.T, host, path string, body io.Reader, headers ...string) string {
	t.Helper()
	q, err := http.NewRequestWithContext(t.Context(), http.MethodPost, w.url(port)+path, body)
	if err != nil {
		return err.Error()
	}
	q.Host = host + ".example.com"
	for i := 0; i < len(headers); i += 2 {
		q.Header.Set(headers[i], headers[i+1])
	}
	resp, err := w.client.Do(q)
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return fmt.Sprintf("%d %s", resp.StatusCode, text)
}

// until waits for a result of get that starts with want. Envoy's workers apply an update after its ACK.
func (w *policyRig) until(t *testing.T, want string, get func() string) {
	t.Helper()
	wait.For(t, "the result starts with "+want, func() error {
		got := get()
		return wait.Expect(strings.HasPrefix(got, want), "got %s", got)
	})
}

func TestTrafficPolicy(t *testing.T) {
	w := startPolicyRig(t)
	t.Run("changes lose no request", w.changesLoseNoRequest)
	t.Run("consistent hashing", w.consistentHashing)
	t.Run("rate limit keys", w.rateLimitKeys)
	t.Run("bodies", w.bodies)
	t.Run("circuit breaker", w.circuitBreaker)
	t.Run("health checks", w.healthChecks)
	t.Run("buckets survive endpoint changes", w.bucketsSurviveEndpointChanges)
	t.Run("buckets survive route changes", w.bucketsSurviveRouteChanges)
	t.Run("streamed responses", w.streamedResponses)
	t.Run("gRPC retries", w.grpcRetries)
	t.Run("extreme values", w.extremeValues)
}

func (w *policyRig) changesLoseNoRequest(t *testing.T) {
	address := strings.TrimPrefix(w.url(port), "http://")
	socket, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	frames := bufio.NewReader(socket)
	if resp, err := echo.Upgrade(socket, frames, "GET / HTTP/1.1\r\nhost: echo.example.com\r\n"); err != nil || resp.StatusCode != http.StatusSwitchingProtocols {
		t.Fatalf("open a WebSocket: %v, %v", resp, err)
	}
	if _, err := echo.ReadText(frames); err != nil { // the backend first describes the request
		t.Fatal(err)
	}
	flow := clients.Start(t, address, "echo.example.com", append([]clients.Kind{clients.Once}, clients.Kinds...)...)
	for _, settings := range []string{
		"compression: {algorithms: [Gzip]}, maxRequestBodyKiB: 64",
		"rateLimits: [{requests: 100000, unit: Second, per: ClientAddress}], loadBalancer: {type: RoundRobin}",
		"loadBalancer: {type: ConsistentHash, hash: {source: ClientAddress}}, healthCheck: {http: {path: /healthz}}",
		"healthCheck: {http: {path: /other}}, retry: {codes: [503]}, timeouts: {request: 10s}",
		"circuitBreaker: {maxRequests: 1000}",
		"",
	} {
		w.setPolicy(t, "Gateway", "web", settings)
		before := flow.Counts()[clients.Once]
		w.until(t, "true", func() string { return fmt.Sprint(flow.Counts()[clients.Once] > before+4) })
	}
	flow.Stop(t)
	if err := echo.WriteText(socket, "still open", true); err != nil {
		t.Fatal(err)
	}
	if got, err := echo.ReadText(frames); got != "still open" {
		t.Errorf("the WebSocket from before the changes returned %q, %v", got, err)
	}
}

func (w *policyRig) consistentHashing(t *testing.T) {
	for hash, send := range map[string]func(key int) string{
		"{source: ClientAddress}":           func(k int) string { return w.send(t, "pool", "/", nil, "X-Forwarded-For", fmt.Sprint("192.0.2.", k)) },
		"{source: Header, name: X-User}":    func(k int) string { return w.send(t, "pool", "/", nil, "X-User", fmt.Sprint(k)) },
		"{source: Cookie, name: user}":      func(k int) string { return w.send(t, "pool", "/", nil, "Cookie", fmt.Sprint("a=b; user=", k)) },
		"{source: QueryParameter, name: u}": func(k int) string { return w.send(t, "pool", fmt.Sprint("/?u=", k), nil) },
	} {
		w.setPolicy(t, "HTTPRoute", "pool", "loadBalancer: {type: ConsistentHash, hash: "+hash+"}")
		w.until(t, "3 endpoints, 0 keys moved", func() string {
			used, moved := map[string]bool{}, 0
			for key := range 50 {
				first := send(key)
				if used[first] = true; send(key) != first {
					moved++
				}
			}
			return fmt.Sprintf("%d endpoints, %d keys moved with %s", len(used), moved, hash)
		})
	}
}

func (w *policyRig) rateLimitKeys(t *testing.T) {
	expect := func(want string, header ...string) {
		t.Helper()
		if got := w.send(t, "pool", "/", nil, header...); !strings.HasPrefix(got, want) {
			t.Errorf("%.40q: got %s, want %s", header, got, want)
		}
	}
	w.setPolicy(t, "HTTPRoute", "pool", "rateLimits: [{requests: 1, unit: Hour, per: ClientAddress}]")
	w.until(t, "429", func() string { return w.send(t, "pool", "/", nil, "X-Forwarded-For", "192.0.2.1") })
	expect("200", "X-Forwarded-For", "192.0.2.2")
	expect("429", "X-Forwarded-For", "192.0.2.3, 192.0.2.2") // the client wrote the first address
	expect("200", "X-Forwarded-For", "2001:db8:0:1::1")
	expect("429", "X-Forwarded-For", "2001:db8:0:1::2")
	expect("200", "X-Forwarded-For", "2001:db8:0:2::1")

	w.setPolicy(t, "HTTPRoute", "pool", "rateLimits: [{requests: 1, unit: Hour, burst: 4}, {requests: 1, unit: Hour, per: Header, header: X-Key}]")
	w.until(t, "200", func() string { return w.send(t, "pool", "/", nil, "X-Key", "a", "X-Forwarded-For", "192.0.2.1") })
	for range 5 { // these must not use up the route's limit
		expect("429", "X-Key", "a")
	}
	expect("200", "X-Key", strings.Repeat("b", 2000))
	expect("429", "X-Key", strings.Repeat("c", 2000))
	expect("429")
	expect("200", "X-Key", "d")
	expect("200", "X-Key", "e")
	expect("429", "X-Key", "f")
}

func (w *policyRig) bodies(t *testing.T) {
	w.setPolicy(t, "Gateway", "web", "maxRequestBodyKiB: 1, compression: {algorithms: [Gzip]}")
	body := func(n int) *bytes.Reader { return bytes.NewReader(bytes.Repeat([]byte("x"), n)) }
	w.until(t, "413", func() string { return w.send(t, "echo", "/", body(1025)) })
	for name, tc := range map[string]struct{ got, want string }{
		"at the limit":                 {w.send(t, "echo", "/", body(1024)), "200"},
		"without Content-Length":       {w.send(t, "echo", "/", io.MultiReader(body(1025))), "413"},
		"with only an Upgrade header":  {w.send(t, "echo", "/", body(1025), "Upgrade", "websocket"), "413"},
		"with an upgrade that is moot": {w.send(t, "echo", "/", body(1025), "Connection", "Upgrade", "Upgrade", "other"), "413"},
	} {
		if !strings.HasPrefix(tc.got, tc.want) {
			t.Errorf("%s: got %s, want %s", name, tc.got, tc.want)
		}
	}
	text := strings.Repeat("compress me ", 200) + "please"
	unzipped, err := gzip.NewReader(strings.NewReader(strings.TrimPrefix(w.send(t, "echo", "/", nil, "Accept-Encoding", "gzip", "Echo-Body", text), "200 ")))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := io.ReadAll(unzipped); string(got) != text {
		t.Errorf("the decompressed body is %q, %v", got, err)
	}
}

func (w *policyRig) circuitBreaker(t *testing.T) {
	w.setPolicy(t, "HTTPRoute", "pool", "circuitBreaker: {maxRequests: 1}, maxRequestBodyKiB: 1")
	w.until(t, "200", func() string { return w.send(t, "echo", "/", strings.NewReader(strings.Repeat("x", 2000))) }) // the previous policy is gone
	held := make(chan string, 1)
	go func() { held <- w.send(t, "pool", "/hold", nil) }()
	w.until(t, "1", func() string {
		return fmt.Sprint(w.pool[0].held.Load() + w.pool[1].held.Load() + w.pool[2].held.Load())
	})
	if got := w.send(t, "pool", "/", nil); !strings.HasPrefix(got, "503") {
		t.Errorf("the second request got %s, want 503", got)
	}
	for _, m := range w.pool {
		close(m.release)
	}
	if got := <-held; !strings.HasPrefix(got, "200") {
		t.Errorf("the first request got %s, want 200", got)
	}
	w.until(t, "200", func() string { return w.send(t, "pool", "/", nil) })
}

func (w *policyRig) healthChecks(t *testing.T) {
	inUse := func() string {
		used := map[string]bool{}
		for range 12 {
			used[w.send(t, "pool", "/", nil)] = true
		}
		return fmt.Sprint(used)
	}
	w.pool[0].sick.Store(true)
	w.pool[1].sick.Store(true)
	w.setPolicy(t, "HTTPRoute", "pool", "loadBalancer: {type: RoundRobin}, healthCheck: {http: {path: /healthz}, intervalSeconds: 1, failureThreshold: 1}")
	w.until(t, "map[200 2:true]", inUse)
	if got := w.pool[2].probed.Load(); got != "pool.default.svc" {
		t.Errorf("the health check has the host %q", got)
	}
	w.pool[2].sick.Store(true)
	w.until(t, "map[200 0:true 200 1:true 200 2:true]", inUse) // all fail the check
	w.pool[0].sick.Store(false)
	w.until(t, "map[200 0:true]", inUse)
}
