//go:build component && linux

package mesh_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/proxy/livestats"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/nameserver"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/wait"
)

// egressRig is a node with the dual-stack pod "app", and two namespaces that stand in for outside hosts. The names
// under good.test belong to one, and evil.test to the other.
type egressRig struct {
	*rig
	t               *testing.T
	app, good, evil *pod
	dns             *nameserver.Zone
	log             string
}

func newEgressRig(t *testing.T, c plan.Config) *egressRig {
	t.Helper()
	dns := nameserver.Start(t)
	c.AccessLog = filepath.Join(t.TempDir(), "access.log")
	r := &egressRig{rig: newRig(t, c), t: t, dns: dns, log: c.AccessLog}
	dualStack := func(name string) *pod {
		return &pod{Pod: netns.NewWith(t, r.dir, netns.DualStack), namespace: "shop", name: name}
	}
	r.app, r.good, r.evil = dualStack("app"), dualStack("good"), dualStack("evil")
	r.enroll(r.app, identity("shop", "app"))
	secure := &tls.Config{Certificates: []tls.Certificate{*keypair.New(t, &x509.Certificate{DNSNames: []string{"test"}}, r.ca).TLS()}}
	for _, host := range []*pod{r.good, r.evil} {
		for port, config := range map[int]*tls.Config{80: nil, 8080: nil, 443: secure, 8443: secure} {
			must.NoError(t, host.Do(func() error {
				server, err := echo.Start(t.Context(), echo.Config{Name: host.name, Address: "::", Port: port, TLS: config.Clone()})
				if err == nil {
					t.Cleanup(server.Close)
				}
				return err
			}))
		}
	}
	for _, name := range []string{"api.good.test", "db.good.test", "a.b.cdn.good.test", "cdn.good.test"} {
		dns.Set(name, r.good.IP.String(), r.good.IPv6.String())
		dns.Set(name+".svc.test", r.evil.IP.String()) // in the search domain
	}
	dns.Set("evil.test", r.evil.IP.String(), r.evil.IPv6.String())
	dns.Set("gone.cdn.good.test.svc.test", r.evil.IP.String())
	r.planner.SetClusterAddresses(true)
	return r
}

func allowing(list ...mesh.Outside) *mesh.Egress {
	return &mesh.Egress{Allow: slices.SortedFunc(slices.Values(list), mesh.Outside.Compare)}
}

// setPolicies does the agent's job. It returns once the workers have the change.
func (r *egressRig) setPolicies(enforced *mesh.Egress) {
	r.t.Helper()
	e, addresses := r.app.plan.Egress.Next(enforced), map[string][]netip.Addr{}
	for _, name := range e.Names() {
		addresses[name] = []netip.Addr{r.good.IP, r.good.IPv6}
	}
	r.app.plan.Egress = e.WithAddresses(addresses)
	must.NoError(r.t, r.planner.SetPod(r.app.plan))
	r.sync()
	wait.For(r.t, "the listeners are active", func() error {
		if n := r.stat("listener_manager.total_listeners_warming"); n > 0 {
			return fmt.Errorf("%d listeners are warming", n)
		}
		return nil
	})
}

func at(ip netip.Addr, port uint16) string { return netip.AddrPortFrom(ip, port).String() }

// dialTLS starts TLS with any SNI.
func (r *egressRig) dialTLS(address, name string) (stream, error) {
	conn := tls.Client(r.app.dial(r.t, address).Conn, &tls.Config{ServerName: name, InsecureSkipVerify: true})
	return newStream(r.t, conn), conn.HandshakeContext(r.t.Context())
}

// ask sends a request on an open connection, and returns the name of the host that answers, or else the status.
func ask(s stream, host string) string {
	s.t.Helper()
	s.send("GET / HTTP/1.1\r\nHost: " + host + "\r\n\r\n")
	got := s.response()
	if got.status != http.StatusOK {
		return fmt.Sprint(got.status)
	}
	return got.Backend
}

// overTLS returns the name of the host that answers, or "closed".
func (r *egressRig) overTLS(address, name string) string {
	r.t.Helper()
	s, err := r.dialTLS(address, name)
	if err != nil {
		return "closed"
	}
	defer s.Close()
	return ask(s, "any")
}

func (r *egressRig) overHTTP(address, host string) string {
	r.t.Helper()
	s := r.app.dial(r.t, address)
	defer s.Close()
	return ask(s, host)
}

// awaitLog waits for entries with the protocol, host, port, egress_policy and egress_audit of each line.
func (r *egressRig) awaitLog(want ...string) {
	r.t.Helper()
	wait.For(r.t, "the calls are logged", func() error {
		text, err := os.ReadFile(r.log)
		must.NoError(r.t, err)
		got := map[string]bool{}
		for line := range bytes.Lines(text) {
			var e map[string]any
			if err := json.Unmarshal(line, &e); err != nil {
				return fmt.Errorf("%w in %q", err, line)
			}
			got[strings.TrimSpace(fmt.Sprintln(e["protocol"], e["destination_host"], e["destination_port"], e["egress_policy"], e["egress_audit"]))] = true
		}
		if !slices.Equal(slices.Sorted(maps.Keys(got)), slices.Sorted(slices.Values(want))) {
			return fmt.Errorf("the log has:\n%s\nwant:\n%s", text, strings.Join(want, "\n"))
		}
		return nil
	})
}

func egressCount(metric, host string, port int, protocol string, n int) string {
	return fmt.Sprintf(`envoy_aether_egress_%s_total{source_namespace="shop",source_pod="app",destination_host=%q,destination_port="%d",protocol=%q} %d`, metric, host, port, protocol, n)
}

func TestEgressHostnames(t *testing.T) {
	r := newEgressRig(t, plan.Config{Slot: 1})
	r.setPolicies(allowing(
		mesh.Outside{Host: "api.good.test"}, mesh.Outside{Host: "*.cdn.good.test", Port: 443}, mesh.Outside{Host: "*.cdn.good.test", Port: 80},
	))
	for family, ips := range map[string][2]netip.Addr{"IPv4": {r.good.IP, r.evil.IP}, "IPv6": {r.good.IPv6, r.evil.IPv6}} {
		good, evil := ips[0], ips[1]
		for name, c := range map[string]struct {
			ip        netip.Addr
			otherPort bool
			host      string
			allowed   bool
		}{
			"a listed name":                       {good, false, "api.good.test", true},
			"another port":                        {good, true, "api.good.test", true},
			"upper case":                          {good, false, "API.Good.test", true},
			"a forged name reaches only its host": {evil, false, "api.good.test", true},
			"a forged name at another port":       {evil, true, "api.good.test", true},
			"a wildcard":                          {evil, false, "a.b.cdn.good.test", true},
			"a wildcard at an unlisted port":      {good, true, "a.b.cdn.good.test", false},
			"the parent of a wildcard":            {good, false, "cdn.good.test", false},
			"an unlisted name":                    {evil, false, "evil.test", false},
			"an unlisted name at a listed host":   {good, false, "evil.test", false},
			"the same at another port":            {good, true, "evil.test", false},
			"a longer name":                       {good, false, "api.good.test.evil.test", false},
			"a port before the wildcard":          {evil, false, "evil.test:443:.cdn.good.test", false},
			"no name":                             {good, false, good.String(), false},
		} {
			secure, plain, want := at(c.ip, 443), at(c.ip, 80), "good good"
			if c.otherPort {
				secure, plain = at(c.ip, 8443), at(c.ip, 8080)
			}
			if !c.allowed {
				want = "closed 403"
			}
			if got := r.overTLS(secure, c.host) + " " + r.overHTTP(plain, c.host); got != want {
				t.Errorf("%s over %s: TLS and HTTP give %q, want %q", name, family, got, want)
			}
		}
	}
	if got := r.overTLS(at(r.evil.IP, 443), "gone.cdn.good.test") + " " + r.overHTTP(at(r.evil.IP, 80), "gone.cdn.good.test"); got != "closed 503" {
		t.Errorf("a name that exists only in a search domain gives %q", got)
	}

	s := r.app.dial(t, at(r.evil.IP, 80))
	for _, step := range [][2]string{{"api.good.test", "good"}, {"evil.test", "403"}, {"api.good.test.:443", "good"}} {
		if got := ask(s, step[0]); got != step[1] {
			t.Errorf("Host %s on an open connection gives %s, want %s", step[0], got, step[1])
		}
	}
	s.send("GET / HTTP/1.1\r\nHost: evil.test\r\nx-aether-egress-host: api.good.test\r\n\r\n")
	if got, want := s.response().body, "no EgressPolicy in namespace shop allows pod app to reach port 80 of evil.test"; got != want {
		t.Errorf("body %q, want %q", got, want)
	}
	s.send("GET /a/../b HTTP/1.1\r\nHost: api.good.test:80\r\nX-One: 1\r\n\r\n")
	if got := s.response(); got.Host != "api.good.test:80" || got.Path != "/a/../b" || len(got.Headers) != 1 {
		t.Errorf("the server received %+v, want the request as it was sent", got.Seen)
	}
	s.send("CONNECT api.good.test:80 HTTP/1.1\r\nHost: api.good.test:80\r\n\r\n")
	if got := s.head(); !strings.HasPrefix(got, "HTTP/1.1 403") {
		t.Errorf("CONNECT gives %q", got)
	}
	r.app.client(t, true).expect(http.StatusForbidden, http.MethodGet, at(r.good.IP, 8080), "")
}

// NetworkPolicies and the outside host must see the pod's address, also where Envoy resolves the name.
func TestEgressLeavesFromThePod(t *testing.T) {
	r := newEgressRig(t, plan.Config{})
	second, l := r.pod("shop", "second"), r.good.Listen(t, ":9000")
	policy := allowing(mesh.Outside{Host: "*.good.test"})
	second.plan.Egress = second.plan.Egress.Next(policy)
	must.NoError(t, r.planner.SetPod(second.plan))
	r.setPolicies(policy)
	for _, c := range []struct {
		pod      *pod
		from, to netip.Addr
	}{{r.app, r.app.IP, r.evil.IP}, {r.app, r.app.IPv6, r.evil.IPv6}, {second, second.IP, r.evil.IP}} {
		c.pod.dial(t, at(c.to, 9000)).send("GET / HTTP/1.1\r\nHost: api.good.test\r\n\r\n")
		secure := tls.Client(c.pod.dial(t, at(c.to, 9000)).Conn, &tls.Config{ServerName: "api.good.test"})
		go func() { _ = secure.HandshakeContext(t.Context()) }() // ends with the test
		for range 2 {
			if got := accept(t, l).RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap(); got != c.from {
				t.Errorf("the server sees %s, want %s", got, c.from)
			}
		}
	}
}

func TestEgressSizeMatchesEnvoy(t *testing.T) {
	r := newRig(t, plan.Config{AccessLog: os.DevNull})
	pods := []*pod{r.pod("shop", "first"), r.pod("shop", "second")}
	var list []mesh.Outside
	for i := range 30 {
		list = append(list, mesh.Outside{Host: fmt.Sprintf("host-%d.test", i), Port: 443})
	}
	for i, p := range pods {
		r.sync()
		before := r.heap()
		p.plan.Egress = p.plan.Egress.Next(allowing(list[:i*len(list)]...))
		must.NoError(t, r.planner.SetPod(p.plan))
		r.sync()
		_, grants := p.plan.Egress.Limit(math.MaxInt)
		used, estimate := r.heap()-before, grants*envoymesh.GrantSize
		t.Logf("%d hostnames take %d KiB, and the estimate is %d KiB", len(p.plan.Egress.Allow), used>>10, estimate>>10)
		if estimate < used*8/10 || estimate > used*3 {
			t.Error("the estimate is too far off")
		}
	}
}

// connect opens a connection on which the server speaks first.
func (r *egressRig) connect(address string, l net.Listener) (client, server stream) {
	r.t.Helper()
	client, server = r.app.dial(r.t, address), accept(r.t, l)
	server.send("hello")
	client.receive("hello")
	return client, server
}

func pingOver(client, server stream) {
	client.t.Helper()
	client.send("ping")
	server.receive("ping")
}

func TestEgressAddresses(t *testing.T) {
	r := newEgressRig(t, plan.Config{Collector: true})
	other, legacy, cart := r.pod("shop", "other"), r.plainPod("legacy", "db"), r.pod("shop", "cart")
	legacy.serve(t, echoPort)
	cart.serve(t, echoPort)
	service := r.service("cart", isHTTP, cart.endpoint(echoPort))
	r.service("legacy", isTCP, legacy.endpoint(echoPort), &meshv1.Endpoint{Ip: r.good.IP.String(), Port: 80})
	mysql, postgres, smtp := r.good.Listen(t, ":3306"), r.good.Listen(t, ":5432"), r.evil.Listen(t, ":25")
	r.setPolicies(allowing(
		mesh.Outside{Host: "db.good.test", Port: 3306}, mesh.Outside{Host: "db.good.test", Port: 5432},
		mesh.Outside{Host: r.evil.IP.String() + "/32", Port: 25}, mesh.Outside{Host: r.evil.IPv6.String() + "/128"},
	))

	for _, ip := range []netip.Addr{r.good.IP, r.good.IPv6} {
		client, server := r.connect(at(ip, 3306), mysql)
		pingOver(client, server)
		if got := server.RemoteAddr().(*net.TCPAddr).AddrPort().Addr().Unmap(); got != r.app.IP && got != r.app.IPv6 {
			t.Errorf("the server sees %s, want the pod's address", got)
		}
	}
	pingOver(r.connect(at(r.good.IP, 5432), postgres)) // after the wait for the client
	for _, first := range []string{"\x00\x00\x00\x08\x04\xd2\x16\x2f", "GET key\r\n", "SSH-2.0-Test\r\n", "*1\r\n$4\r\nPING\r\n"} {
		r.app.dial(t, at(r.good.IP, 5432)).send(first)
		accept(t, postgres).receive(first)
	}
	pingOver(r.connect(at(r.evil.IP, 25), smtp))
	r.evil.Listen(t, ":3306")
	r.app.dial(t, at(r.evil.IP, 3306)).ends()
	r.app.dial(t, at(r.good.IP, 25)).ends()
	for what, c := range map[string][2]string{
		"a CIDR with any SNI":            {r.overTLS(at(r.evil.IPv6, 443), "db.good.test"), "evil"},
		"a CIDR with any Host":           {r.overHTTP(at(r.evil.IPv6, 80), "db.good.test"), "evil"},
		"an endpoint that is not a pod":  {r.overHTTP(at(r.good.IP, 80), "any"), "403"},
		"a pod outside the mesh":         {r.overHTTP(legacy.address(echoPort), "any"), "db"},
		"a Service in the mesh":          {r.overHTTP(service.address, "any"), "cart"},
		"a pod that no policy restricts": {ask(other.dial(t, at(r.evil.IP, 80)), "any"), "evil"},
	} {
		if c[0] != c[1] {
			t.Errorf("%s gives %q, want %q", what, c[0], c[1])
		}
	}
	other.Listen(t, fmt.Sprint(":", mesh.EgressPort)) // the port is still the application's
}

// Clients of Graphite and syslog, for example, close without waiting for an answer.
func TestEgressDeliversDataBeforeAnEarlyClose(t *testing.T) {
	r := newEgressRig(t, plan.Config{})
	l := r.good.Listen(t, ":2003")
	r.setPolicies(allowing(mesh.Outside{Host: "db.good.test", Port: 2003}))
	const line = "cart.items 7\n"
	for _, ip := range slices.Repeat([]netip.Addr{r.good.IP, r.good.IPv6}, 2) {
		client := r.app.dial(t, at(ip, 2003))
		client.send(line)
		must.NoError(t, client.Close())
		server := accept(t, l)
		server.receive(line)
		server.ends()
	}
}

func TestEgressTelemetry(t *testing.T) {
	r := newEgressRig(t, plan.Config{})
	policy := allowing(mesh.Outside{Host: "api.good.test"})
	mysql, evil := r.good.Listen(t, ":3306"), r.evil.IP.String()
	r.setPolicies(policy)
	calls := func(want string) {
		t.Helper()
		got := []string{
			r.overTLS(at(r.evil.IP, 443), "api.good.test"), r.overHTTP(at(r.evil.IP, 80), "api.good.test"),
			r.overTLS(at(r.evil.IP, 443), "evil.test"), r.overHTTP(at(r.evil.IP, 80), "evil.test:80"),
			r.overTLS(at(r.evil.IP, 443), "\"}\n\xff%"), r.overHTTP(at(r.evil.IP, 80), "a'b;c"),
		}
		if strings.Join(got, " ") != want {
			t.Errorf("the calls give %q, want %s", got, want)
		}
	}
	live := livestats.New(r.plane.Client, slog.New(slog.DiscardHandler))
	_, err := live.Read(t.Context())
	must.NoError(t, err)
	r.setTelemetry(&meshv1.Telemetry{Namespace: "shop", AccessLogsEnabled: true, AccessLogSuccessSampleRate: 100, EmitStatsPod: true})
	client, server := r.connect(at(r.good.IP, 3306), mysql)
	calls("good good closed 403 closed 403")
	wait.For(t, "top has the names", func() error {
		traffic, err := live.Read(t.Context())
		must.NoError(t, err)
		got := map[string]bool{}
		for _, s := range traffic.Series {
			got[fmt.Sprintf("%s %s:%d %t", s.Client, s.Host, s.Port, s.Failed)] = true
		}
		for _, s := range traffic.Denials {
			got[fmt.Sprintf("%s %s:%d tcp=%t audited=%t %d", s.Client, s.Host, s.Port, s.TCP, s.Audited, s.Count)] = true
		}
		if slices.ContainsFunc(traffic.Denials, func(s inspect.Series) bool { return s.Host == "api.good.test" }) {
			t.Fatalf("an allowed host is among the denials: %v", got)
		}
		for _, want := range []string{
			"api.good.test:443 false", "api.good.test:80 false", "api.good.test:3306 false", "evil.test:443 true", "evil.test:80 true",
			"evil.test:443 tcp=true audited=false 1", "evil.test:80 tcp=false audited=false 1",
		} {
			if !got["shop/app "+want] {
				return fmt.Errorf("want %s in %v", want, got)
			}
		}
		return nil
	})
	must.NoError(t, client.Close())
	must.NoError(t, server.Close())
	r.awaitLog(
		"tcp api.good.test 443 allowed <nil>", "HTTP/1.1 api.good.test 80 allowed <nil>", "tcp api.good.test 3306 allowed <nil>",
		"tcp evil.test 443 denied <nil>", "HTTP/1.1 evil.test 80 denied <nil>", "tcp "+evil+" 443 denied <nil>", "HTTP/1.1 "+evil+" 80 denied <nil>",
	)
	r.awaitMetric("aether_egress", egressCount("denied", "evil.test", 443, "tcp", 1), egressCount("denied", "evil.test", 80, "http", 1), egressCount("denied", evil, 443, "tcp", 1))
	r.awaitMetric("aether_pod", `envoy_aether_pod_requests_total{code="200",source_namespace="shop",source_pod="app",destination_host="api.good.test",destination_port="80",cluster="aether-egress/shop/ipv4"} 1`)
}

// cut checks that a connection ends when its client sends data.
func cut(client stream) {
	client.t.Helper()
	wait.For(client.t, "the connection ends", func() error {
		_, _ = io.WriteString(client, "x") // fails once it has ended
		_ = client.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
		if _, err := client.in.ReadByte(); err == nil || os.IsTimeout(err) {
			return fmt.Errorf("a read returned %w", err)
		}
		return nil
	})
}

func TestEgressEdits(t *testing.T) {
	r := newEgressRig(t, plan.Config{})
	api, db := mesh.Outside{Host: "api.good.test", Port: 443}, mesh.Outside{Host: "db.good.test", Port: 3306}
	web := mesh.Outside{Host: r.good.IP.String() + "/32", Port: 80}
	mysql, ssh := r.good.Listen(t, ":3306"), r.evil.Listen(t, ":22")
	dialAPI := func() stream {
		s, err := r.dialTLS(at(r.good.IP, 443), api.Host)
		must.NoError(t, err)
		return s
	}
	r.setPolicies(allowing(api, db, mesh.Outside{Host: "api.good.test", Port: 80}))
	early, plain := dialAPI(), r.app.dial(t, at(r.good.IP, 80))
	open := []stream{early, plain}
	stillOpen := func(when string) {
		t.Helper()
		for i, s := range open {
			if got := ask(s, "any"); got != "good" {
				t.Fatalf("%s, connection %d gives %s", when, i, got)
			}
		}
	}
	ask(plain, api.Host)

	r.setPolicies(allowing(api, db, web, mesh.Outside{Host: "0.0.0.0/0", Port: 22}))
	open = append(open, dialAPI())
	dbClient, dbServer := r.connect(at(r.good.IP, 3306), mysql)
	removed, _ := r.connect(at(r.evil.IP, 22), ssh)
	r.setPolicies(allowing(api, db, web))
	cut(removed)
	open = append(open, dialAPI())
	stillOpen("without another destination")
	pingOver(dbClient, dbServer)

	r.setPolicies(allowing(mesh.Outside{Host: "*.good.test", Port: 443}, web))
	cut(dbClient)
	stillOpen("with a wider destination")

	r.setPolicies(nil)
	stillOpen("without a policy")
	if got := r.overTLS(at(r.evil.IP, 443), "evil.test"); got != "evil" {
		t.Errorf("without a policy, a new connection gives %s", got)
	}
	direct := r.app.dial(t, fmt.Sprint("127.0.0.1:", mesh.EgressPort))
	direct.send("\x00\x00\x00\x00\x00\x00")
	direct.ends()
	if n := r.stat("listener_manager.listener_modified") - r.stat("listener_manager.listener_in_place_updated"); n != 0 {
		t.Errorf("%d updates replaced a whole listener", n)
	}
}
