//go:build component

package agent_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/nftables"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/nameserver"
	"aether.io/aether/test/framework/netns"
)

// addressRig has the dual-stack pod "client". Each of its outside hosts answers HTTP on port 80 with its address. On
// ports 443, 3306 and 5432, it speaks first and then echoes.
type addressRig struct {
	*rig
	dns *nameserver.Zone
}

func (r addressRig) host(name string) *netns.Pod {
	host := netns.NewWith(r.t, r.t.TempDir(), netns.DualStack)
	for _, port := range []string{":443", ":3306", ":5432"} {
		go greet(host.Listen(r.t, port))
	}
	go http.Serve(host.Listen(r.t, ":80"), http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, host.IP) }))
	r.dns.Set(name, host.IP.String(), host.IPv6.String())
	return host
}

func (r addressRig) apply(p mesh.Policies) {
	r.t.Helper()
	r.cluster.schedule("client", p.Encode)
	record := resource.Name{TypeURL: resource.OwnTypePrefix + "mesh.v1.Workload", Name: "client"}
	r.await(r.t, "the agent to apply the policy", func() error {
		return expect(r.cluster.Cache.Verdict(must.OrPanic(scope.Node(nodeName)), []resource.Name{record}, 0).IsLive(), true)
	})
}

func (r addressRig) resolve(transport, family, name string) netip.Addr {
	found := must.OrPanic(nameserver.Resolver(r.client, transport).LookupNetIP(r.t.Context(), family, name+"."))
	return found[0].Unmap()
}

func (r addressRig) lookUp(name string) netip.Addr { return r.resolve("udp", "ip4", name) }

func (r addressRig) dial(ip netip.Addr, port uint16) net.Conn {
	r.t.Helper()
	conn, err := r.client.DialContext(r.t.Context(), "tcp", netip.AddrPortFrom(ip, port).String())
	must.NoError(r.t, err)
	r.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// greeted returns a connection on which the server has spoken.
func (r addressRig) greeted(ip netip.Addr, port uint16) net.Conn {
	r.t.Helper()
	conn := r.dial(ip, port)
	must.NoError(r.t, readByte(conn))
	return conn
}

func (r addressRig) alive(want bool, connections ...net.Conn) {
	r.t.Helper()
	for _, conn := range connections {
		_, _ = conn.Write([]byte{1}) // the read fails too
		err := readByte(conn)
		if (err == nil) != want || os.IsTimeout(err) {
			r.t.Fatalf("the connection to %s returned %v, want it open: %t", conn.RemoteAddr(), err, want)
		}
	}
}

// ask checks the start of a response's body.
func (r addressRig) ask(conn net.Conn, target, host, want string) {
	r.t.Helper()
	fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: %s\r\n\r\n", target, host)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	must.NoError(r.t, err)
	if got := string(must.OrPanic(io.ReadAll(response.Body))); !strings.HasPrefix(got, want) {
		r.t.Errorf("Host %s at %s gives %q, want %q", host, conn.RemoteAddr(), got, want)
	}
}

// forge answers a query of the pod from another server than the cluster's.
func (r addressRig) forge(server *netns.Pod, name string, ip netip.Addr) {
	var conn net.PacketConn
	must.NoError(r.t, server.Do(func() (err error) {
		conn, err = net.ListenPacket("udp", addressOf(server, 53))
		return err
	}))
	nameserver.Serve(r.t, conn).Set(name, ip.String())
	resolver := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return r.client.DialContext(ctx, "udp", addressOf(server, 53))
	}}
	must.OrPanic(resolver.LookupNetIP(r.t.Context(), "ip4", name+"."))
}

func (r addressRig) hasEgressTable() bool {
	return r.client.Do(func() error {
		_, err := new(nftables.Conn).ListTableOfFamily("aether_egress", nftables.TableFamilyINet)
		return err
	}) == nil
}

func (r addressRig) awaitCounts() {
	r.t.Helper()
	r.await(r.t, "the connections in top", func() error {
		var traffic inspect.Traffic
		err := r.inspect.Get(r.t.Context(), inspect.TrafficPath, &traffic)
		return errors.Join(err, expect(slices.ContainsFunc(traffic.Series, func(s inspect.Series) bool {
			return s.Flow == inspect.Flow{Client: "shop/client", Host: "db.sql.test", Port: 443, TCP: true} && s.Count == 4 && s.Open == 4
		}), true))
	})
	const want = `envoy_aether_pod_connections_total{cluster="aether-egress/direct",destination_host="db.sql.test",destination_port="443",source_namespace="shop",source_pod="client"} 4`
	page := must.OrPanic(get(&http.Client{}, r.config.MetricsAddress+inspect.MetricsPath))
	must.NoError(r.t, expect(strings.Contains(page, want), true))
}

// awaitBytes makes a connection in each IP family, which sends 3,000 bytes and receives them after a greeting of 1,000.
func (r addressRig) awaitBytes(name string) {
	r.t.Helper()
	serveLines(strings.Repeat("a", 1000))(r.t, r.host(name).Listen(r.t, ":7000"))
	for _, family := range []string{"ip4", "ip6"} {
		conn := must.OrPanic(r.client.DialContext(r.t.Context(), "tcp", netip.AddrPortFrom(r.resolve("udp", family, name), 7000).String()))
		must.OrPanic(conn.Write(make([]byte, 3000)))
		must.OrPanic(io.ReadFull(conn, make([]byte, 4000)))
		conn.Close()
	}
	series := `_bytes_total{cluster="aether-egress/direct",destination_host="` + name + `",destination_port="7000",source_namespace="shop",source_pod="client"} `
	for _, want := range []string{"sent" + series + "6000\n", "received" + series + "800[0-2]\n"} { // The server's FIN may count.
		r.await(r.t, want, func() error {
			page, err := get(&http.Client{}, r.config.MetricsAddress+inspect.MetricsPath)
			return errors.Join(err, expect(regexp.MustCompile(want).MatchString(page), true))
		})
	}
}

func TestEgressFollowsDNSAnswers(t *testing.T) {
	dns, c := nameserver.Start(t), newCluster(t)
	r := addressRig{&rig{node: newNode(t, c), cluster: c, stopServers: c.serve()}, dns}
	r.client = netns.NewWith(t, r.config.NetnsDir, netns.DualStack)
	c.podStats.Store(true)
	r.config.MetricsAddress = "127.0.0.1:7020"
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")
	c.schedule("client", running(r.client))
	must.NoError(t, r.add(t, "client", r.client, timeout))
	api, evil, ranged, site := r.host("api.test"), r.host("evil.test"), r.host("ranged.test"), r.host("a.site.test")
	policy := &mesh.Egress{Allow: []mesh.Outside{
		{Host: "*.site.test", Port: 80},
		{Host: "api.test", Port: 443},
		{Host: "relay.test", Port: 3306},
		{Host: ranged.IPv6.String() + "/128", Port: 443},
		{Host: "*.sql.test", ByAddress: true},
	}}

	// An audit proxies nothing. Enforcement ends only the denied connections.
	older, olderDenied := r.greeted(api.IP, 443), r.greeted(evil.IP, 443)
	must.NoError(t, expect(r.hasEgressTable(), false))
	r.apply(mesh.Policies{EgressAudit: &mesh.Egress{}})
	must.NoError(t, expect(r.client.CheckListeners(mesh.EgressPort) != nil, true))
	r.awaitBytes("audited.sql.test")
	first := r.host("pool.sql.test")
	pool, audited := r.greeted(r.lookUp("pool.sql.test"), 5432), r.greeted(r.resolve("udp", "ip6", "evil.test"), 443)
	r.apply(mesh.Policies{Egress: policy})
	r.alive(true, older, pool)
	r.alive(false, olderDenied, audited)

	// Each new address works at once. Envoy would wait for the client at port 443, and then deny it.
	for _, transport := range []string{"udp", "tcp"} {
		r.host("db.sql.test")
		r.host("relay.test")
		for _, family := range []string{"ip4", "ip6"} {
			r.greeted(r.resolve(transport, family, "DB.sql.test"), 443)
			r.greeted(r.resolve(transport, family, "relay.test"), 3306)
		}
	}
	r.awaitCounts()
	r.awaitBytes("enforced.sql.test")
	byRange := r.greeted(ranged.IPv6, 443)
	search := r.host("search.sql.test")
	dns.Alias("search.shop.svc.test", "search.sql.test")
	r.ask(r.dial(r.lookUp("search.shop.svc.test"), 80), "/", "search", search.IP.String())
	r.ask(r.dial(search.IP, 80), "http://evil.test/", "evil.test", search.IP.String())

	// Other answers allow nothing.
	hidden := r.host("hidden.sql.test")
	dns.Alias("alias.test", "hidden.sql.test")
	r.lookUp("alias.test")
	r.forge(evil, "forged.sql.test", evil.IP)
	r.forge(r.client, "forged.sql.test", evil.IP)
	must.NoError(t, errors.Join(r.denied(r.client, hidden), r.denied(r.client, evil), r.denied(r.client, ranged)))
	r.ask(r.dial(evil.IP, 80), "/", "db.sql.test", "no EgressPolicy")

	// A rule by name keeps its check, and reports a pinned address.
	proxied := r.dial(r.lookUp("a.site.test"), 80)
	r.ask(proxied, "/", "evil.test", "no EgressPolicy")
	r.ask(r.dial(evil.IP, 80), "/", "a.site.test", site.IP.String())
	r.await(t, "a warning", func() error { return c.warned("client", mesh.ReasonEgressRedirected, evil.IP.String()) })
	policy.Allow[0].ByAddress = true
	r.apply(mesh.Policies{Egress: policy})
	r.ask(proxied, "/", "a.site.test", site.IP.String())

	// Without the agent, known addresses work and no other does. They survive its restart.
	r.stopAgent()
	r.greeted(first.IP, 443)
	r.lookUp("hidden.sql.test")
	must.NoError(t, r.denied(r.client, hidden))
	r.startAgent()
	r.awaitHealth(t, health.Ready, "")
	policy.Allow = append(policy.Allow[:3], mesh.Outside{Host: "*.sql.test", Port: 5432, ByAddress: true})
	r.apply(mesh.Policies{Egress: policy})
	r.alive(true, older, pool, r.greeted(first.IP, 5432), r.greeted(r.lookUp("hidden.sql.test"), 5432))
	r.alive(false, byRange)
	must.NoError(t, r.denied(r.client, first))

	r.apply(mesh.Policies{})
	r.await(t, "the table to go", func() error { return expect(r.hasEgressTable(), false) })
	r.alive(true, older, pool, r.greeted(evil.IP, 443))
}
