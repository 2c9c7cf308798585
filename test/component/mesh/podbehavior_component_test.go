//go:build component && linux

package mesh_test

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/wait"
)

// podExchange is an exchange that also has access to its pods.
type podExchange struct {
	*exchange
	way
	caller, server *pod
	port           uint16
}

func (x *podExchange) ip(p *pod) netip.Addr {
	if x.ipv6 {
		return p.IPv6
	}
	return p.IP
}

func (x *podExchange) serverAddress() string {
	return netip.AddrPortFrom(x.ip(x.server), x.port).String()
}

func (x *podExchange) dialFrom(p *pod, address string) *end {
	ctx, cancel := context.WithTimeout(context.Background(), deadline)
	defer cancel()
	conn, err := p.DialContext(ctx, "tcp", address)
	return x.end("client", conn, err)
}

// podComparison is like compare, for one behavior that changes its pods or the mesh. The pods join at the first sync.
type podComparison struct {
	*rig
	pods      map[bool][]*pod // by whether they are meshed: two callers and the server
	exchanges []*podExchange  // the first one is direct
}

// newPodComparison prepares the direct path and the named paths, or all paths if there are no names.
func newPodComparison(t *testing.T, names ...string) *podComparison {
	t.Helper()
	c := &podComparison{rig: newRig(t, plan.Config{}), pods: map[bool][]*pod{}}
	for _, name := range []string{"a", "b", "server"} {
		c.pods[false] = append(c.pods[false], &pod{Pod: netns.NewWith(t, c.dir, netns.DualStack)})
		c.pods[true] = append(c.pods[true], c.podWith(netns.DualStack, name))
	}
	for i, p := range ways {
		if pods, port := c.pods[p.meshed], uint16(2000+i); !p.meshed || len(names) == 0 || slices.Contains(names, p.name) {
			x := &podExchange{exchange: c.exchange(p, pods, uint32(port)), way: p, caller: pods[0], server: pods[2], port: port}
			t.Cleanup(x.close)
			c.exchanges = append(c.exchanges, x)
		}
	}
	return c
}

// each runs a step on all paths at once.
func (c *podComparison) each(step func(*podExchange)) {
	var all sync.WaitGroup
	for _, x := range c.exchanges {
		all.Go(func() { step(x) })
	}
	all.Wait()
}

// check compares each transcript with that of the direct path, which must contain direct.
func (c *podComparison) check(direct string) {
	c.t.Helper()
	want := c.exchanges[0].String()
	if !strings.Contains(want, direct) {
		c.t.Fatalf("without the mesh:\n%s\nwant a part %q", want, direct)
	}
	paths := map[string][]string{}
	for _, x := range c.exchanges {
		if got := x.String(); got != want {
			paths[got] = append(paths[got], x.name)
		}
	}
	for got, names := range paths {
		c.t.Errorf("%s:\n%s\nwithout the mesh:\n%s", strings.Join(names, ", "), got, want)
	}
	if c.stat("listener.inbound.downstream_cx_total") == 0 {
		c.t.Error("no connection reached the inbound listener")
	}
}

func (p *pod) setSysctl(t *testing.T, name, value string) {
	t.Helper()
	must.NoError(t, p.Do(func() error { return os.WriteFile("/proc/sys/net/ipv4/"+name, []byte(value), 0) }))
}

func TestAPodCallsItself(t *testing.T) {
	t.Parallel()
	c := newPodComparison(t)
	c.sync()
	c.each(func(x *podExchange) {
		client := x.dialFrom(x.server, x.address)
		client.send(getRoot)
		server := x.accept()
		x.note("from its own IP: %t", strings.Contains(server.RemoteAddr().String(), x.ip(x.server).String()))
		respond(client, server)
	})
	c.check(`"done"`)
}

func TestAServerKeepsItsBindAddress(t *testing.T) {
	t.Parallel()
	c := newPodComparison(t)
	c.sync()
	for _, loopback := range []bool{false, true} {
		for _, x := range c.exchanges {
			ip := x.ip(x.server)
			if loopback {
				ip = map[bool]netip.Addr{false: netip.MustParseAddr("127.0.0.1"), true: netip.IPv6Loopback()}[x.ipv6]
			}
			must.NoError(t, x.listener.Close())
			x.listener = x.server.Listen(t, netip.AddrPortFrom(ip, x.port).String()).(*net.TCPListener)
		}
		c.each(func(x *podExchange) {
			if !loopback {
				respond(x.open(getRoot))
				return
			}
			// The mesh accepts a connection to a closed port, so only the server's observation is compared.
			if conn, err := x.connect(0); err == nil {
				defer conn.Close()
				_, _ = io.WriteString(conn, getRoot) // the server reports whether it arrives
			}
			_ = x.listener.SetDeadline(time.Now().Add(quiet))
			_, err := x.listener.Accept()
			x.note("server accepts on loopback: %s", outcome(err))
		})
	}
	c.check("\"done\": ok\n  server accepts on loopback: timeout")
}

// FTP opens its data connections like this, in active and in passive mode.
func TestDataConnectionsUseTheAddressesOfTheControlConnection(t *testing.T) {
	t.Parallel()
	c := newPodComparison(t)
	c.sync()
	active, passive := map[*podExchange]net.Listener{}, map[*podExchange]net.Listener{}
	for _, x := range c.exchanges {
		active[x], passive[x] = x.caller.Listen(t, ":0"), x.server.Listen(t, ":0")
	}
	c.each(func(x *podExchange) {
		host := func(a net.Addr) string { ip, _, _ := net.SplitHostPort(a.String()); return ip }
		client, server := x.open(getRoot)
		transfer := func(from *pod, to net.Addr, l net.Listener, peer net.Addr) {
			_, port, _ := net.SplitHostPort(l.Addr().String())
			dialed, accepted := x.dialFrom(from, net.JoinHostPort(host(to), port)), x.acceptAt(l.(*net.TCPListener))
			x.note("the peer is that of the control connection: %t", host(accepted.RemoteAddr()) == host(peer))
			accepted.send("file")
			_ = accepted.Close()
			dialed.readAll()
		}
		transfer(x.server, server.RemoteAddr(), active[x], server.LocalAddr())
		transfer(x.caller, server.LocalAddr(), passive[x], server.RemoteAddr())
		respond(client, server)
	})
	c.check("true\n  client reads \"file\": ok\n  server reads GET")
}

func TestAPodWithReversePathFilteringAndASmallMTU(t *testing.T) {
	t.Parallel()
	c := newPodComparison(t)
	c.sync()
	for _, pods := range c.pods {
		pods[2].setSysctl(t, "conf/all/rp_filter", "1")
		pods[2].setSysctl(t, "conf/all/src_valid_mark", "1")
		must.NoError(t, pods[2].Do(func() error {
			return netlink.LinkSetMTU(&netlink.Device{LinkAttrs: netlink.LinkAttrs{Name: "eth0"}}, 1280)
		}))
	}
	c.each(func(x *podExchange) {
		client, server := x.open(post(20000) + strings.Repeat("x", 20000))
		server.noteBytes(io.ReadAll(server.readRequest()))
		server.send(ok(strings.Repeat("x", 20000)))
		client.readResponse()
	})
	c.check("client reads 20000 bytes: ok")
}

func TestListenerUpdatesKeepIdleConnections(t *testing.T) {
	t.Parallel()
	c := newPodComparison(t)
	c.sync()
	resume := map[*podExchange]func(){}
	for _, x := range c.exchanges {
		x.serve(func(_ int, r *http.Request) string {
			if r.Header.Get("Upgrade") != "" {
				return upgradeResponse + "\r\n"
			}
			return ok("done")
		})
		unused, used, upgraded := x.dial(0), x.dial(0), x.dial(0)
		used.send(getRoot)
		used.readResponse()
		upgraded.send(upgradeRequest)
		upgraded.readHead()
		resume[x] = func() {
			for i, client := range []*end{unused, used, upgraded} {
				x.note("the %s connection:", []string{"unused", "used", "upgraded"}[i])
				client.send(getRoot)
				client.readResponse()
			}
		}
	}
	server := c.pods[true][2]
	c.service("another", isHTTP, server.endpoint(echoPort))
	c.sync()
	c.put(plan.Mesh, "shop", &meshv1.Telemetry{AccessLogsEnabled: true})
	c.sync()
	wait.Until(t, "Envoy updates a listener", func() bool { return c.stat("listener_manager.listener_in_place_updated") > 0 })
	c.each(func(x *podExchange) { resume[x]() })
	c.check("upgraded connection:\n  client reads status 200")
	// Envoy closes the connections of a draining listener or filter chain only after its drain time.
	for _, name := range []string{"total_listeners_draining", "total_filter_chains_draining"} {
		if n := c.stat("listener_manager." + name); n != 0 {
			t.Errorf("%s is %d, want 0", name, n)
		}
	}
}
