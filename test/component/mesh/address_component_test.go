//go:build component && linux

package mesh_test

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"syscall"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/wait"
)

func (p *pod) isRefused(t *testing.T, address string) error {
	t.Helper()
	conn, err := p.DialContext(t.Context(), "tcp", address)
	if errors.Is(err, syscall.ECONNREFUSED) {
		return nil
	}
	if err == nil {
		_ = conn.Close()
	}
	return fmt.Errorf("connecting to %s returns %w, want a refusal", address, err)
}

func TestAServiceWithoutEndpointsRefusesConnections(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.podWith(netns.DualStack, "front"), r.podWith(netns.DualStack, "db")
	to.serveAt(t, to.IP)
	starting := to.endpoint(echoPort)
	starting.Ready, starting.Serving = false, false
	for _, http := range []bool{isHTTP, isTCP} {
		at4, at6 := r.serviceWith(netns.DualStack, fmt.Sprint("http-", http), http, starting)
		r.sync()
		must.NoError(t, errors.Join(from.isRefused(t, at4.address), from.isRefused(t, at6.address)))

		r.setEndpoints(at4, to.endpoint(echoPort))
		r.sync()
		c := from.client(t, false)
		c.DisableKeepAlives = true
		c.reaches(at4.address, "db/4")
		must.NoError(t, from.isRefused(t, at6.address))
	}
}

func TestLoadBalancersAndNodePortsUseMutualTLS(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.podWith(netns.DualStack, "front"), r.podWith(netns.DualStack, "cart")
	to.serveAt(t, to.IP)
	to.serveAt(t, to.IPv6)
	remote, remote6 := to.endpoint(echoPort), to.endpoint6()
	cart, _ := r.serviceWith(netns.DualStack, "cart", isHTTP)
	// One load balancer has the address of a pod, which keeps its traffic.
	other := r.podWith(netns.IPv4Only, "other")
	other.serve(t, 80)
	cart.LoadBalancerIps, cart.Ports[0].NodePort = []string{"203.0.113.1", "2001:db8::1", other.IP.String()}, 30080
	r.setEndpoints(cart, remote, remote6)
	r.put(plan.Registry, "node-2", &meshv1.Topology{Ips: []string{netns.NodeIP().String(), netns.NodeIPv6().String()}})
	r.sync()

	at := func(ip netip.Addr, port uint16) string { return netip.AddrPortFrom(ip, port).String() }
	for address, backend := range map[string]string{
		"203.0.113.1:80": "cart/4", "[2001:db8::1]:80": "cart/6", at(netns.NodeIP(), 30080): "cart/4", at(netns.NodeIPv6(), 30080): "cart/6",
	} {
		if got := from.client(t, false).get(address, "x-forwarded-client-cert", forged); got.Backend != backend || got.caller() != from.identity {
			t.Errorf("%s: the application received %s", address, got.body)
		}
	}
	from.client(t, false).reaches(other.address(80), "other")
	must.NoError(t, from.isRefused(t, at(netns.NodeIP(), 30081))) // by the node itself
}

// Without the mesh, each caller has its own ports toward the server.
func TestShortConnectionsExhaustNoPorts(t *testing.T) {
	t.Parallel()
	const ports, each = 100, 80
	r := newRig(t, plan.Config{})
	callers, to := []*pod{r.pod("web", "a"), r.pod("web", "b")}, r.pod("shop", "db")
	listener := to.Listen(t, ":3306")
	db := r.service("db", isTCP, to.endpoint(3306))
	r.sync()
	must.NoError(t, to.Do(func() error {
		return os.WriteFile("/proc/sys/net/ipv4/ip_local_port_range", fmt.Appendf(nil, "40000 %d", 40000+ports-1), 0)
	}))
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func(conn net.Conn) {
				_, _ = conn.Write([]byte("hello"))
				_, _ = conn.Read(make([]byte, 1)) // the client closes first
				_ = conn.Close()
			}(conn)
		}
	}()
	call := func(from *pod) error {
		c := from.dial(t, db.address)
		defer c.Close()
		_, err := c.in.Peek(len("hello"))
		return err
	}
	for _, from := range callers {
		for range each {
			must.NoError(t, call(from))
		}
	}
	// The kernel reuses a port after a second in TIME_WAIT, instead of a minute.
	for range each {
		wait.For(t, "a port is reused", func() error { return call(callers[0]) }, wait.Timeout(deadline))
	}
}
