//go:build component

package backends_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"aether.io/aether/internal/controller/propagation"
	"aether.io/aether/test/framework/wait"
)

// pod is an HTTP/1.1 and HTTP/2 backend whose network can fail.
type pod struct {
	port     int
	requests atomic.Int64
	closed   atomic.Int64 // connections
	sockets  sync.Map     // keyed by syscall.Conn: the listener and its connections
}

func startPod(t *testing.T, handle http.HandlerFunc) *pod {
	t.Helper()
	var config net.ListenConfig
	config.SetMultipathTCP(false) // MPTCP sockets do not support filters
	l, err := config.Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &pod{port: l.Addr().(*net.TCPAddr).Port}
	p.sockets.Store(l, nil)
	s := &httptest.Server{Listener: l, Config: &http.Server{
		Protocols:   new(http.Protocols),
		BaseContext: func(net.Listener) context.Context { return t.Context() },
		Handler: http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
			p.requests.Add(1)
			handle(w, q)
		}),
		ConnState: func(c net.Conn, state http.ConnState) {
			p.sockets.Store(c, nil)
			if state == http.StateClosed {
				p.closed.Add(1)
			}
		},
	}}
	s.Config.Protocols.SetHTTP1(true)
	s.Config.Protocols.SetUnencryptedHTTP2(true)
	s.Start()
	t.Cleanup(func() { _ = s.Config.Close() })
	return p
}

// dropPackets controls whether the pod ignores all incoming packets, like a pod on a lost node.
func (p *pod) dropPackets(t *testing.T, drop bool) {
	t.Helper()
	verdict := unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: ^uint32(0)} // the number of bytes to accept
	if drop {
		verdict.K = 0
	}
	for socket := range p.sockets.Range {
		raw, err := socket.(syscall.Conn).SyscallConn()
		if err != nil {
			t.Fatal(err)
		}
		_ = raw.Control(func(fd uintptr) { // not called for a closed connection
			if err := unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: 1, Filter: &verdict}); err != nil {
				t.Error(err)
			}
		})
	}
}

// refusingPort returns a reserved port without a listener.
func refusingPort(t *testing.T) int {
	t.Helper()
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Close(fd) })
	if err := unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}); err != nil {
		t.Fatal(err)
	}
	at, err := unix.Getsockname(fd)
	if err != nil {
		t.Fatal(err)
	}
	return at.(*unix.SockaddrInet4).Port
}

// countBody responds with the size of the request body.
func countBody(w http.ResponseWriter, q *http.Request) {
	n, _ := io.Copy(io.Discard, q.Body)
	fmt.Fprint(w, n)
}

func neverRespond(_ http.ResponseWriter, q *http.Request) { <-q.Context().Done() }

// application returns a route and a Service with one endpoint per port. rule holds further fields of
// the route's rule.
func application(name, appProtocol, rule string, ports ...int) string {
	text := strings.Replace(route(name, name), "port: 80}]", "port: 80}], "+rule, 1) + service(name, appProtocol, ports[0], ready)
	for i, at := range ports[1:] {
		text += slice(fmt.Sprintf("%s-%d", name, i), name, at, ready)
	}
	return text
}

// scenario is a test that shares an instance with other tests.
type scenario func(*testing.T, *rig)

// runScenarios runs all scenarios at once, regardless of -parallel, because they mostly wait.
func (w *rig) runScenarios(all map[string]scenario) {
	var running sync.WaitGroup
	for name, run := range all {
		running.Go(func() {
			w.t.Run(name, func(t *testing.T) {
				own := *w
				own.t = t
				run(t, &own)
			})
		})
	}
	running.Wait()
}

// apply writes manifests and waits until they are live.
func (w *rig) apply(name, text string) {
	w.t.Helper()
	w.applying.Lock()
	defer w.applying.Unlock()
	if e, err := w.Apply(w.t.Context(), name+".yaml", text); err != nil || e.State != propagation.Live {
		w.t.Fatalf("apply %s: %v, %v", name, e, err)
	}
}

// newRequest returns a request to the Gateway "web".
func (w *rig) newRequest(method, host, path string, size int) *http.Request {
	w.t.Helper()
	q, err := http.NewRequestWithContext(w.t.Context(), method, w.url(port)+path, strings.NewReader(strings.Repeat("x", size)))
	if err != nil {
		w.t.Fatal(err)
	}
	q.Host = host + ".example.com"
	return q
}

// expect sends a request, requires a status code and returns the response body.
func (w *rig) expect(q *http.Request, code int) string {
	w.t.Helper()
	resp, err := w.client.Do(q)
	if err != nil {
		w.t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != code {
		w.t.Fatalf("%s %s%s: got %s %.200q, %v, want %d", q.Method, q.Host, q.URL.Path, resp.Status, body, err, code)
	}
	return string(body)
}

// healthy returns the number of a cluster's endpoints that are not ejected, from Envoy's metrics.
func (w *rig) healthy(cluster string) int {
	w.t.Helper()
	admin := *w
	admin.client = &http.Client{Timeout: waitTimeout, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", w.State.AdminSocket())
		},
	}}
	page := admin.expect(w.newRequest(http.MethodGet, "admin", "/stats/prometheus?filter=membership_healthy", 0), 200)
	_, rest, _ := strings.Cut(page, `envoy_cluster_membership_healthy{envoy_cluster_name="default/`+cluster+`"} `)
	value, _, _ := strings.Cut(rest, "\n")
	n, err := strconv.Atoi(value)
	if err != nil {
		w.t.Fatalf("no metric for cluster %s in:\n%s", cluster, page)
	}
	return n
}

// untilHealthy calls send until the cluster has n endpoints that are not ejected.
func (w *rig) untilHealthy(cluster string, n int, send func()) {
	w.t.Helper()
	wait.For(w.t, fmt.Sprintf("%s has %d healthy endpoints", cluster, n), func() error {
		send()
		got := w.healthy(cluster)
		return wait.Expect(got == n, "got %d", got)
	})
}
