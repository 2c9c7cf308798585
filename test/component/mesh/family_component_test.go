//go:build component && linux

package mesh_test

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
)

// podWith returns an enrolled pod in the namespace shop.
func (r *rig) podWith(families netns.Families, name string) *pod {
	r.t.Helper()
	p := &pod{Pod: netns.NewWith(r.t, r.dir, families), namespace: "shop", name: name}
	r.enroll(p, identity("shop", name))
	return p
}

// serveAt starts an echo server on one address. It names itself after the pod and the IP family.
func (p *pod) serveAt(t *testing.T, ip netip.Addr) {
	t.Helper()
	name := p.name + "/4"
	if ip.Is6() {
		name = p.name + "/6"
	}
	var server *echo.Server
	err := p.Do(func() (err error) {
		server, err = echo.Start(t.Context(), echo.Config{Name: name, Address: ip.String(), Port: echoPort})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
}

func (p *pod) endpoint6() *meshv1.Endpoint {
	e := p.endpoint(echoPort)
	e.Ip = p.IPv6.String()
	return e
}

// serviceWith returns the Service as it appears at each of its cluster IPs. at6 comes first in the record.
func (r *rig) serviceWith(families netns.Families, name string, http bool, endpoints ...*meshv1.Endpoint) (at4, at6 service) {
	r.t.Helper()
	at4 = r.service(name, http)
	ip := fmt.Sprintf("fd00:0:19::%x", r.services)
	at6 = service{at4.Service, net.JoinHostPort(ip, "80")}
	if at4.ClusterIps = []string{ip, at4.ClusterIps[0]}; families == netns.IPv6Only {
		at4.ClusterIps = []string{ip}
	}
	r.setEndpoints(at4, endpoints...)
	return at4, at6
}

// spread returns how many of n requests, each on a new connection, each backend served.
func (p *pod) spread(t *testing.T, target string, n int) map[string]int {
	t.Helper()
	c := p.client(t, false)
	c.DisableKeepAlives = true
	return c.backends(target, n)
}

func TestIPv6OnlyMesh(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.podWith(netns.IPv6Only, "front"), r.podWith(netns.IPv6Only, "cart")
	plain := &pod{Pod: netns.NewWith(t, r.dir, netns.IPv6Only), namespace: "shop", name: "plain"}
	to.serveAt(t, to.IP)
	plain.serveAt(t, plain.IP)
	_, web := r.serviceWith(netns.IPv6Only, "web", isHTTP, to.endpoint6())
	_, tcp := r.serviceWith(netns.IPv6Only, "tcp", isTCP, to.endpoint6())
	_, outside := r.serviceWith(netns.IPv6Only, "outside", isHTTP, plain.endpoint6())
	r.sync()

	for version, h2 := range versions {
		c := from.client(t, h2)
		for _, target := range []string{web.address, tcp.address, to.address(echoPort)} {
			if got := c.get(target); got.Backend != "cart/6" || got.caller() != from.identity {
				t.Errorf("%s to %s reached %q as %q", version, target, got.Backend, got.caller())
			}
		}
		c.reaches(outside.address, "plain/6")
	}
	if open, err := from.OpenConnections(18001, 18002, 18003); open != 8 || err != nil {
		t.Errorf("%d connections are open, want 8; error %v", open, err)
	}
	if _, err := plain.client(t, false).try(http.MethodGet, to.address(echoPort), ""); err == nil {
		t.Error("the strict pod accepted plaintext")
	}
}

func TestDualStackCallsKeepTheirFamily(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, a, b := r.podWith(netns.DualStack, "front"), r.podWith(netns.DualStack, "a"), r.podWith(netns.DualStack, "b")
	var endpoints []*meshv1.Endpoint
	for _, p := range []*pod{a, b} {
		p.serveAt(t, p.IP)
		p.serveAt(t, p.IPv6)
		endpoints = append(endpoints, p.endpoint(echoPort), p.endpoint6())
	}
	web4, web6 := r.serviceWith(netns.DualStack, "web", isHTTP, endpoints...)
	tcp4, tcp6 := r.serviceWith(netns.DualStack, "tcp", isTCP, endpoints...)
	sticky4, sticky6 := r.serviceWith(netns.DualStack, "sticky", isHTTP)
	sticky4.ClientAffinity = true
	r.setEndpoints(sticky4, endpoints...)
	parent4, parent6 := r.serviceWith(netns.DualStack, "parent", isHTTP)
	r.service("old", isHTTP, a.endpoint(echoPort))
	routes := envoy.CallerRoutes{Routes: []route.Route{
		{Name: "old", Path: route.PathMatch{Value: "/old"}, Backends: []route.Backend{{Cluster: "shop/old/80", Weight: 1}}},
		{Name: "split", Path: route.PathMatch{Value: "/"}, Backends: []route.Backend{{Cluster: "shop/web/80", Weight: 1}, {Cluster: "shop/tcp/80", Weight: 1}}},
	}}
	r.setRoutes(parent4, []string{"old", "tcp", "web"}, routes)
	r.setRoutes(parent6, []string{"old", "tcp", "web"}, routes)
	r.sync()

	for target, want := range map[string][]string{
		web4.address: {"a/4", "b/4"}, tcp4.address: {"a/4", "b/4"}, parent4.address: {"a/4", "b/4"}, a.address(echoPort): {"a/4"},
		web6.address: {"a/6", "b/6"}, tcp6.address: {"a/6", "b/6"}, parent6.address: {"a/6", "b/6"},
		netip.AddrPortFrom(a.IPv6, echoPort).String(): {"a/6"},
		parent6.address + "/old":                      {"a/4"}, // the backend has only IPv4
	} {
		if diff := cmp.Diff(want, sortedKeys(from.spread(t, target, 1+24*(len(want)-1)))); diff != "" {
			t.Errorf("backends of %s (-want +got):\n%s", target, diff)
		}
	}
	over4, over6 := sortedKeys(from.spread(t, sticky4.address, 10)), sortedKeys(from.spread(t, sticky6.address, 10))
	if got := fmt.Sprint(over4, over6); got != "[a/4] [a/6]" && got != "[b/4] [b/6]" {
		t.Errorf("with session affinity, the families reach %s", got)
	}
}

// In a slot other than 0, the pod's rules redirect its call to itself to the loopback address.
func TestDualStackPodIsDialedAtItsOwnAddresses(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{Slot: 1})
	self, peer := r.podWith(netns.DualStack, "cart"), r.podWith(netns.DualStack, "front")
	self.serveAt(t, self.IP)
	self.serveAt(t, self.IPv6)
	at4, at6 := r.serviceWith(netns.DualStack, "cart", isHTTP, self.endpoint(echoPort), self.endpoint6())
	r.sync()
	for _, from := range []*pod{self, peer} {
		from.client(t, false).reaches(at4.address, "cart/4")
		from.client(t, false).reaches(at6.address, "cart/6")
	}
}

func TestNoRequestIsLostWhenAServiceGainsOrLosesAFamily(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.podWith(netns.DualStack, "front"), r.podWith(netns.DualStack, "cart")
	to.serveAt(t, to.IP)
	cart := r.service("cart", isHTTP, to.endpoint(echoPort))
	r.sync()
	c, stop := from.client(t, false), from.load(t, http.MethodPost, cart.address)
	for range 3 {
		cart.ClusterIps = append(cart.ClusterIps, "fd00:0:19::1")
		r.setEndpoints(cart, to.endpoint(echoPort), to.endpoint6())
		r.sync()
		c.get(cart.address)
		cart.ClusterIps = cart.ClusterIps[:1]
		r.setEndpoints(cart, to.endpoint(echoPort))
		r.sync()
		c.get(cart.address)
	}
	must.NoError(r.t, stop())
}

// The runtime applies a pod's sysctls after the CNI plugins have reported its addresses.
func TestPodThatDisablesIPv6KeepsIPv4(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.podWith(netns.DualStack, "front"), r.podWith(netns.DualStack, "cart")
	for _, p := range []*pod{from, to} {
		must.NoError(r.t, p.Do(func() error { return os.WriteFile("/proc/sys/net/ipv6/conf/all/disable_ipv6", []byte("1"), 0o600) }))
	}
	to.serveAt(t, to.IP)
	cart, _ := r.serviceWith(netns.DualStack, "cart", isHTTP, to.endpoint(echoPort), to.endpoint6())
	r.sync()
	if got := from.client(t, false).get(cart.address); got.Backend != "cart/4" || got.caller() != from.identity {
		t.Errorf("reached %q as %q", got.Backend, got.caller())
	}
}
