//go:build component

package gatewaymesh_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/test/framework/wait"
)

func (r *rig) expect(host, path, want string) string {
	r.t.Helper()
	got := r.post(host, path)
	if !strings.HasPrefix(got, want) {
		r.t.Fatalf("POST %s%s: got %s, want %s", host, path, got, want)
	}
	return got
}

// reach waits until a request gets the wanted result. Envoy's workers apply an update after its ACK.
func (r *rig) reach(host, want string) {
	r.t.Helper()
	wait.Contains(r.t, want, func() string { return r.post(host, "/") })
}

func TestGatewayReachesEnrolledPods(t *testing.T) {
	r := start(t)
	a, b, plain, impostor := r.startPod("a", "a"), r.startPod("b", "b"), r.startPod("plain", "plain"), r.startPod("impostor", "a")
	r.apply(a.manifest("True"), b.manifest("True"), plain.manifest("False"), impostor.manifest("True"),
		service("mixed", "http", a, b, plain), service("grpc", "grpc", a), service("wrong", "http", impostor), service("pair", "http", a, b))

	for _, want := range []string{a.meshed("http/1.1"), b.meshed("http/1.1"), plain.plain()} {
		r.reach("mixed", want)
	}
	r.reach("grpc", a.meshed("h2"))
	wait.Contains(r.t, "101 first frame", func() string {
		return do(t.Context(), &http.Client{Transport: r.client.Transport}, http.MethodGet, fmt.Sprint("http://127.0.0.1:", r.port), "pair", "Connection", "Upgrade", "Upgrade", "websocket")
	})

	// The certificate has an identity that only other clusters accept.
	r.reach("wrong", "503 ")
	wait.Contains(r.t, "true", func() string { return fmt.Sprint(impostor.handshakes.Load() > 0) })
	if n := impostor.requests.Load(); n > 0 {
		t.Errorf("a server with the wrong identity got %d requests", n)
	}

	// The application's own errors are not retried.
	r.reach("pair", a.meshed("http/1.1"))
	before := a.requests.Load() + b.requests.Load()
	for range 10 {
		r.expect("pair", "/fail", "503 ")
	}
	if n := a.requests.Load() + b.requests.Load() - before; n != 10 {
		t.Errorf("10 failing requests took %d attempts", n)
	}

	// A request that the application never received goes to another endpoint.
	a.retriable.Store(true)
	before = a.requests.Load()
	wait.Contains(r.t, "true", func() string {
		r.expect("pair", "/", b.meshed("http/1.1"))
		return fmt.Sprint(a.requests.Load() > before+3)
	})
	b.retriable.Store(true)
	for _, host := range []string{"pair", "grpc"} {
		if got := strings.ToLower(r.expect(host, "/", "503 ")); strings.Contains(got, "retriable") || strings.Contains(got, "proxy-connection") {
			t.Errorf("the client sees the marker: %s", got)
		}
	}
}

func TestJoiningAndLeavingLoseNoRequest(t *testing.T) {
	r := start(t)
	a, b := r.startPod("a", "a"), r.startPod("b", "b")
	r.apply(a.manifest("False"), b.manifest("False"), service("cart", "http", a, b))
	r.reach("cart", a.plain())

	var done atomic.Bool
	var clients sync.WaitGroup
	defer clients.Wait()
	defer done.Store(true)
	for range 4 {
		clients.Go(func() {
			for !done.Load() {
				if got := r.post("cart", "/"); !strings.HasPrefix(got, "200 ") {
					t.Errorf("lost a request: %s", got)
					return
				}
			}
		})
	}
	for range 10 {
		for _, p := range []*pod{a, b} {
			r.apply(p.manifest("True"))
			r.reach("cart", p.meshed("http/1.1"))
		}
		for _, p := range []*pod{a, b} {
			r.apply(p.manifest("False"))
			r.reach("cart", p.plain())
		}
	}
	if n := a.handshakes.Load() + b.handshakes.Load(); n > 0 {
		t.Errorf("%d connections to the mesh's port used plaintext or expected another identity", n)
	}
	if got := r.page(r.config.AdminSocket, "/stats?filter=upstream_rq_retry$"); !strings.Contains(got, "cart/80.upstream_rq_retry: 0\n") {
		t.Errorf("a switch must not depend on retries: %s", got)
	}
}

func TestProxySuppliesItsOwnSVID(t *testing.T) {
	r := start(t)
	a := r.startPod("a", "a")
	r.apply(a.manifest("True"), service("cart", "http", a))
	serial := func() string {
		text, _, _ := strings.Cut(r.post("cart", "/serial"), ".")
		return text
	}
	wait.Contains(r.t, "200 serial", serial)
	first := serial()
	r.streams.Renew("test", func(fleet.Peer) bool { return true })
	wait.Contains(r.t, "true 200 serial", func() string { now := serial(); return fmt.Sprint(now != first, " ", now) })
	renewed := serial()
	r.apply(service("other", "http", a)) // the versions still agree
	if got := r.page(r.config.InspectSocket, "/v1/resources"); !strings.Contains(got, "shop/other/80") || strings.Contains(got, envoy.ProxySVIDName) {
		t.Errorf("the inspection page must list only the controller's resources: %s", got)
	}

	// During a controller outage, a restarted proxy cannot get an SVID.
	r.ca.Bootstrap.Down()
	r.stopStreams()
	r.stopProxy()
	r.startProxy()
	wait.Contains(r.t, "aether_xds_envoy_connected 1", func() string { return r.page(r.config.InspectSocket, "/metrics") })
	wait.Contains(r.t, renewed, serial)
	r.stopEnvoy()
	r.startEnvoy()
	wait.Contains(r.t, renewed, serial)
}
