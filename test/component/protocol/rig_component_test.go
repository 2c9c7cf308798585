//go:build component

// Package protocol_test tests HTTP handling on the wire: which requests Aether accepts, which bytes
// reach the backend and which must not.
package protocol_test

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"aether.io/aether/internal/controller/propagation"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
)

// waitTimeout limits each wait in a test.
const waitTimeout = 30 * time.Second

// rig is a standalone instance that tests share. Each test adds its own routes.
type rig struct {
	in     *instance.Instance
	offset int
}

// scopeModes are the values of routeScopes.
var scopeModes = []string{"Single", "PerHost"}

// running holds the instances by routeScopes mode. The first test that needs one starts it, and TestMain stops it.
var running struct {
	sync.Mutex
	rigs map[string]*rig
	dir  string
}

func TestMain(m *testing.M) {
	running.rigs, running.dir = map[string]*rig{}, must.OrPanic(os.MkdirTemp("", "aether-protocol-"))
	defer os.RemoveAll(running.dir)
	m.Run()
	for _, w := range running.rigs {
		_ = w.in.Stop()
	}
}

// shared returns the instance with the given routeScopes.
func shared(t testing.TB, scopes string) *rig {
	t.Helper()
	running.Lock()
	defer running.Unlock()
	if running.rigs[scopes] == nil {
		running.rigs[scopes] = must.Get(start(filepath.Join(running.dir, scopes), programs.Path(t, "aetherctl"), programs.Envoy(t), scopes))(t)
	}
	return running.rigs[scopes]
}

const gateway = `apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: parameters}
spec: {routeScopes: %s}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec:
  controllerName: config.aether.io/gateway-controller
  parametersRef: {group: config.aether.io, kind: GatewayParameters, name: parameters, namespace: default}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec: {gatewayClassName: coxswain, listeners: [{name: http, protocol: HTTP, port: 8080}]}
`

func start(dir, aetherctl, envoy, scopes string) (*rig, error) {
	manifests := filepath.Join(dir, "manifests")
	if err := os.MkdirAll(manifests, 0o700); err != nil {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(manifests, "gateway.yaml"), fmt.Appendf(nil, gateway, scopes), 0o600); err != nil {
		return nil, err
	}
	offset, err := freeport.Offset(8080)
	if err != nil {
		return nil, err
	}
	in, err := instance.Start(context.Background(), instance.Config{
		Aetherctl: aetherctl, Envoy: envoy, Dir: manifests, StateDir: filepath.Join(dir, "state"), Offset: offset, Args: []string{"--drain", "1s"},
	})
	if err != nil {
		return nil, err
	}
	return &rig{in: in, offset: offset}, nil
}

// inBothModes runs a test once per routeScopes mode.
func inBothModes(t *testing.T, test func(t *testing.T, w *rig)) {
	t.Helper()
	for _, scopes := range scopeModes {
		t.Run(scopes, func(t *testing.T) { test(t, shared(t, scopes)) })
	}
}

// route routes host to the backend on port and waits until the route is live. No other test may use
// the same host.
func (w *rig) route(t *testing.T, host string, port int, appProtocol string) {
	t.Helper()
	w.apply(t, host+".yaml", manifests(host, port, appProtocol))
}

func manifests(host string, port int, appProtocol string) string {
	name := strings.NewReplacer(".", "-", "*", "any").Replace(host)
	return fmt.Sprintf(`apiVersion: v1
kind: Service
metadata: {name: %[1]s}
spec: {ports: [{port: 80%[4]s}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: %[1]s, labels: {kubernetes.io/service-name: %[1]s}}
addressType: IPv4
ports: [{port: %[3]d}]
endpoints: [{addresses: [127.0.0.1]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: %[1]s}
spec:
  parentRefs: [{name: web}]
  hostnames: ["%[2]s"]
  rules: [{backendRefs: [{name: %[1]s, port: 80}]}]
`, name, host, port, appProtocolField(appProtocol))
}

func appProtocolField(p string) string {
	if p == "" {
		return ""
	}
	return ", appProtocol: " + p
}

func (w *rig) apply(t *testing.T, file, text string) {
	t.Helper()
	e, err := w.in.Apply(t.Context(), file, text)
	if err != nil {
		t.Fatalf("%v\n%s", err, w.in.Dump())
	}
	if e.State != propagation.Live {
		t.Fatalf("the controller reports: %s", e)
	}
}

// dial connects to the listener. The connection is closed when the test ends.
func (w *rig) dial(t *testing.T) (net.Conn, *bufio.Reader) {
	t.Helper()
	c, err := new(net.Dialer).DialContext(t.Context(), "tcp", fmt.Sprintf("127.0.0.1:%d", 8080+w.offset))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	_ = c.SetDeadline(time.Now().Add(waitTimeout))
	return c, bufio.NewReader(c)
}

// roundTrip writes a raw request to a new connection and reads one response.
func (w *rig) roundTrip(t *testing.T, request string) (*http.Response, string, error) {
	t.Helper()
	c, r := w.dial(t)
	if _, err := io.WriteString(c, request); err != nil {
		return nil, "", err
	}
	return readResponse(r, http.MethodGet)
}

// readResponse reads one response and its body.
func readResponse(r *bufio.Reader, method string) (*http.Response, string, error) {
	resp, err := http.ReadResponse(r, &http.Request{Method: method})
	if err != nil {
		return nil, "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	return resp, string(body), err
}

// startEcho starts an echo server for the duration of the test.
func startEcho(t *testing.T) *echo.Server {
	t.Helper()
	s, err := echo.Start(t.Context(), echo.Config{Name: "echo"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

// rawBackend is a TCP backend that records the bytes it receives.
type rawBackend struct {
	port int
	l    net.Listener

	mu    sync.Mutex
	bytes bytes.Buffer // received on all connections
	conns []net.Conn
}

// startRaw starts a backend that calls serve for each connection and records the bytes read.
func startRaw(t *testing.T, serve func(c net.Conn, r *bufio.Reader)) *rawBackend {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	b := &rawBackend{port: l.Addr().(*net.TCPAddr).Port, l: l}
	var wg sync.WaitGroup
	wg.Go(func() {
		// Accept until the listener is closed.
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			b.mu.Lock()
			b.conns = append(b.conns, c)
			b.mu.Unlock()
			wg.Go(func() {
				defer c.Close()
				serve(c, bufio.NewReader(io.TeeReader(c, b)))
			})
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		b.mu.Lock()
		for _, c := range b.conns {
			_ = c.Close()
		}
		b.mu.Unlock()
		wg.Wait()
	})
	return b
}

// Write records received bytes.
func (b *rawBackend) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.bytes.Write(p)
}

// seen returns the bytes received so far.
func (b *rawBackend) seen() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.bytes.String()
}

// respondWith returns a handler that sends the same raw response to every request.
func respondWith(response string) func(net.Conn, *bufio.Reader) {
	return func(c net.Conn, r *bufio.Reader) {
		// Serve until the peer closes the connection or sends a malformed request.
		for {
			req, err := http.ReadRequest(r)
			if err != nil {
				return
			}
			if _, err := io.Copy(io.Discard, req.Body); err != nil {
				return
			}
			if _, err := io.WriteString(c, response); err != nil {
				return
			}
		}
	}
}
