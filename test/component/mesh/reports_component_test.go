//go:build component && linux

package mesh_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
)

const (
	// stepTimeout limits one step of an exchange in this file.
	stepTimeout = 5 * time.Second

	upgradeHeaders  = "Connection: Upgrade\r\nUpgrade: websocket\r\n"
	upgradeRequest  = "GET / HTTP/1.1\r\nHost: app\r\n" + upgradeHeaders + "\r\n"
	upgradeResponse = "HTTP/1.1 101 Switching Protocols\r\n" + upgradeHeaders
)

func (x *exchange) acceptSoon() *end { return x.acceptAt(x.listener) }

func (x *exchange) acceptAt(l *net.TCPListener) *end {
	_ = l.SetDeadline(time.Now().Add(stepTimeout))
	conn, err := l.Accept()
	return x.end("server", conn, err).within(stepTimeout)
}

// openSoon is like open, with stepTimeout as the limit.
func (x *exchange) openSoon(text string) (client, server *end) {
	client = x.dial(0).within(stepTimeout)
	client.send(text)
	return client, x.acceptSoon()
}

// readHead reads the head of a response, and returns its body.
func (e *end) readHead() io.Reader {
	response, err := http.ReadResponse(e.in, nil)
	if err != nil {
		e.x.note("%s reads no response: %s", e.name, outcome(err))
		return http.NoBody
	}
	e.x.note("%s reads status %d", e.name, response.StatusCode)
	return response.Body
}

// respond completes a request that the client has sent.
func respond(client, server *end) {
	server.within(stepTimeout).readRequest()
	server.send(ok("done"))
	client.within(stepTimeout).readResponse()
}

// converse sends one message in each direction.
func converse(client, server *end) {
	client.within(stepTimeout).send("ping")
	server.within(stepTimeout).read(len("ping"))
	server.send("pong")
	client.read(len("pong"))
}

// upgrade opens a WebSocket connection whose 101 response has the additional headers.
func (x *exchange) upgrade(headers string) (client, server *end) {
	client, server = x.openSoon(upgradeRequest)
	server.readRequest()
	server.send(upgradeResponse + headers + "\r\n")
	for line, err := "", error(nil); line != "\r\n" && err == nil; {
		line, err = client.in.ReadString('\n')
		switch lower := strings.ToLower(line); {
		case strings.HasPrefix(lower, "http/"), strings.HasPrefix(lower, "content-length"):
			x.note("client reads %q", line)
		case strings.HasPrefix(lower, "transfer-encoding") && headers == "":
			x.note("client reads the added header %q", line)
		}
	}
	return client, server
}

// splitWriter divides its first write into pieces, and pauses between them.
type splitWriter struct {
	net.Conn
	split func([]byte) [][]byte
}

func (w *splitWriter) Write(data []byte) (int, error) {
	if w.split == nil {
		return w.Conn.Write(data)
	}
	pieces := w.split(data)
	w.split = nil
	for _, piece := range pieces {
		if _, err := w.Conn.Write(piece); err != nil {
			return 0, err
		}
		time.Sleep(50 * time.Millisecond)
	}
	return len(data), nil
}

func inSegments(data []byte) [][]byte { return [][]byte{data[:1], data[1:4], data[4:9], data[9:]} }

// inRecords divides one TLS record into records of 500 bytes.
func inRecords(record []byte) (records [][]byte) {
	for part := range slices.Chunk(record[5:], 500) {
		records = append(records, slices.Concat(record[:3], []byte{byte(len(part) >> 8), byte(len(part))}, part))
	}
	return records
}

func TestFirstWrites(t *testing.T) {
	certificate := keypair.New(t, &x509.Certificate{}, nil).TLS()
	// handshake enlarges the ClientHello with ALPN names.
	handshake := func(extraKiB int, split func([]byte) [][]byte) func(*exchange) {
		return func(x *exchange) {
			config := &tls.Config{InsecureSkipVerify: true, NextProtos: slices.Repeat([]string{strings.Repeat("p", 255)}, 4*extraKiB)}
			client := x.end("client", tls.Client(&splitWriter{x.dial(0), split}, config), nil).within(stepTimeout)
			var sent error
			var sending sync.WaitGroup
			sending.Go(func() { _, sent = io.WriteString(client, "hello") })
			x.end("server", tls.Server(x.acceptSoon(), &tls.Config{Certificates: []tls.Certificate{*certificate}}), nil).
				within(stepTimeout).read(len("hello"))
			sending.Wait()
			x.note("client sends: %s", outcome(sent))
		}
	}
	const hello = `server reads "hello"`
	compare(t, []behavior{
		{name: "a request in short writes", direct: `"done"`, run: func(x *exchange) {
			client := x.end("client", &splitWriter{x.dial(0), inSegments}, nil)
			client.send(getRoot)
			respond(client, x.acceptSoon())
		}},
		{name: "a binary greeting of 3 bytes", direct: `server reads "\x05\x01\x00"`, parsed: `client reads "": timeout`, run: func(x *exchange) {
			client, server := x.openSoon("\x05\x01\x00")
			server.read(3)
			server.send("\x05\x00")
			client.within(quiet).read(2)
		}},
		{name: "a ClientHello in short writes", direct: hello, run: handshake(0, inSegments)},
		{name: "a ClientHello in several records", direct: hello, run: handshake(0, inRecords)},
		{name: "a ClientHello of 13 KiB", direct: hello, run: handshake(12, nil)},
		{name: "a ClientHello of 21 KiB", direct: hello, parsed: "server cannot open", run: handshake(20, nil)},
	})
}

func TestInterimResponses(t *testing.T) {
	const expecting = "PUT / HTTP/1.1\r\nHost: app\r\nExpect: 100-continue\r\nContent-Length: 4\r\n\r\n"
	// interim sends the statuses before a 200.
	interim := func(request string, statuses ...int) func(*exchange) {
		return func(x *exchange) {
			client, server := x.openSoon(request)
			body := server.readRequest()
			for _, status := range statuses {
				server.within(stepTimeout).send(fmt.Sprintf("HTTP/1.1 %d %s\r\n\r\n", status, http.StatusText(status)))
				client.within(3 * quiet).readHead()
			}
			if client.within(stepTimeout); request == expecting {
				client.send("data")
				server.within(stepTimeout).noteBytes(io.ReadAll(body))
			}
			server.send(ok("done"))
			client.readResponse()
		}
	}
	compare(t, []behavior{
		{name: "an upload that is rejected before its body", direct: "status 401", run: func(x *exchange) {
			client, server := x.openSoon(expecting)
			server.readRequest()
			server.send("HTTP/1.1 401 Unauthorized\r\nConnection: close\r\nContent-Length: 5\r\n\r\nlogin")
			_ = server.Close()
			client.readResponse()
		}},
		{name: "a server that ignores Expect", direct: `server reads "data"`, run: interim(expecting)},
		{name: "103", direct: "status 103", run: interim(getRoot, http.StatusEarlyHints)},
		{name: "103 and then 100", direct: "status 100", parsed: "103\n  client reads no response", run: interim(expecting, http.StatusEarlyHints, http.StatusContinue)},
		{name: "102 twice", direct: "status 102", parsed: "102\n  client reads no response", run: interim(getRoot, http.StatusProcessing, http.StatusProcessing)},
	})
}

func TestUpgradedAndStreamedResponses(t *testing.T) {
	const streamHead = "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n"
	compare(t, []behavior{
		{name: "a WebSocket", direct: `"pong"`, run: func(x *exchange) { converse(x.upgrade("")) }},
		{name: "a 101 with Transfer-Encoding", direct: `"pong"`, parsed: "502 Bad Gateway", run: func(x *exchange) {
			converse(x.upgrade("Transfer-Encoding: chunked\r\n"))
		}},
		{name: "a half-close after an upgrade", direct: `client reads "output": ok`, parsed: `client reads "": ok`, run: func(x *exchange) {
			client, server := x.upgrade("")
			client.send("input")
			client.closeWrite()
			server.readAll()
			_, _ = io.WriteString(server, "output") // the client reports whether it arrives
			_ = server.Close()
			client.readAll()
		}},
		{name: "events without delay", direct: "within 30 ms: true", run: func(x *exchange) {
			client, server := x.openSoon(getRoot)
			server.readRequest()
			server.send(streamHead)
			body := client.readHead()
			var delays []time.Duration
			for range 30 {
				start := time.Now()
				server.send("1\r\na\r\n")
				time.Sleep(time.Millisecond) // Nagle's algorithm would hold the second write for 40 ms
				server.send("1\r\nb\r\n")
				if _, err := io.ReadFull(body, make([]byte, 2)); err != nil {
					x.note("client reads no event: %s", outcome(err))
					return
				}
				delays = append(delays, time.Since(start))
			}
			slices.Sort(delays)
			x.note("half of the events arrive within 30 ms: %t", delays[len(delays)/2] < 30*time.Millisecond)
		}},
	})
}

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
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()
	conn, err := p.DialContext(ctx, "tcp", address)
	return x.end("client", conn, err).within(stepTimeout)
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

// runCommand runs a program in the pod's network namespace.
func (p *pod) runCommand(t *testing.T, command string) {
	t.Helper()
	args := strings.Fields(command)
	if _, err := exec.LookPath(args[0]); err != nil {
		t.Skipf("install %s to run this test", args[0])
	}
	must.NoError(t, p.Do(func() error {
		out, err := exec.CommandContext(t.Context(), args[0], args[1:]...).CombinedOutput()
		if err != nil || len(out) > 0 {
			t.Logf("%s:\n%s", command, out)
		}
		return err
	}))
}

func TestAPodCallsItself(t *testing.T) {
	c := newPodComparison(t)
	c.sync()
	c.each(func(x *podExchange) {
		client := x.dialFrom(x.server, x.address)
		client.send(getRoot)
		server := x.acceptSoon()
		x.note("from its own IP: %t", strings.Contains(server.RemoteAddr().String(), x.ip(x.server).String()))
		respond(client, server)
	})
	c.check(`"done"`)
}

func TestAServerKeepsItsBindAddress(t *testing.T) {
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
				respond(x.openSoon(getRoot))
				return
			}
			// The mesh accepts a connection to a closed port, so only the server's observation is compared.
			if conn, err := x.connect(0); err == nil {
				defer conn.Close()
				_, _ = io.WriteString(conn, getRoot) // the server reports whether it arrives
			}
			x.acceptSoon()
		})
	}
	c.check("\"done\": ok\n  server cannot open: timeout")
}

// FTP opens its data connections like this, in active and in passive mode.
func TestDataConnectionsUseTheAddressesOfTheControlConnection(t *testing.T) {
	c := newPodComparison(t)
	c.sync()
	active, passive := map[*podExchange]net.Listener{}, map[*podExchange]net.Listener{}
	for _, x := range c.exchanges {
		active[x], passive[x] = x.caller.Listen(t, ":0"), x.server.Listen(t, ":0")
	}
	c.each(func(x *podExchange) {
		host := func(a net.Addr) string { ip, _, _ := net.SplitHostPort(a.String()); return ip }
		client, server := x.openSoon(getRoot)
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

// Envoy chooses a source port in the server's pod. A connection from before the pods joined may already have that port.
func TestNewConnectionsLeaveOlderPlaintextConnectionsAlone(t *testing.T) {
	for name, test := range map[string]struct {
		paths        []string
		ports        string
		older, newer int
	}{
		"16 ports":      {ports: "40000 40015", older: 8, newer: 8},
		"default ports": {paths: []string{"TCP port"}, ports: "32768 60999", older: 200, newer: 4000},
	} {
		t.Run(name, func(t *testing.T) {
			c := newPodComparison(t, test.paths...)
			for _, pods := range c.pods {
				pods[0].setSysctl(t, "ip_local_port_range", test.ports)
				pods[2].setSysctl(t, "ip_local_port_range", test.ports)
			}
			older := map[*podExchange][][2]*end{}
			for _, x := range c.exchanges {
				for i := range test.older {
					if test.paths == nil { // the lower half of the range
						x.caller.setSysctl(t, "ip_local_port_range", fmt.Sprint(40000+i, 40000+i))
					}
					older[x] = append(older[x], [2]*end{x.dialFrom(x.caller, x.serverAddress()), x.acceptSoon()})
				}
				x.caller.setSysctl(t, "ip_local_port_range", "32768 60999")
			}
			c.sync()
			c.each(func(x *podExchange) {
				_ = x.listener.SetDeadline(time.Time{})
				x.serve(func(int, *http.Request) string { return ok("") })
				results := map[string]int{}
				for range test.newer {
					client := x.dialFrom(x.caller, x.address)
					client.send(getRoot)
					line, err := client.in.ReadString('\n')
					_ = client.Close()
					if results[fmt.Sprintf("%q: %s", line, outcome(err))]++; err != nil {
						break
					}
				}
				x.note("new connections: %v", results)

				clear(results)
				for _, pair := range older[x] {
					_, err := io.WriteString(pair[1].within(stepTimeout), "x")
					if err == nil {
						_, err = pair[0].within(quiet / 2).in.ReadByte()
					}
					results[outcome(err)]++
				}
				x.note("older connections: %v", results)
			})
			c.check(fmt.Sprintf("older connections: map[ok:%d]", test.older))
		})
	}
}

// VPN clients and firewalls in a pod make changes like these.
func TestAPodWithItsOwnNetworkSettings(t *testing.T) {
	const table, setMark = "nft add table inet own", "nft add rule inet own out ct state new ct mark set 7"
	marks := func(priority string) string {
		return "nft add chain inet own out { type route hook output priority " + priority + " ; }"
	}
	// tunnel replaces the default route for unmarked packets, and keeps the more specific routes.
	tunnel := func(first, second string) []string {
		return []string{
			"ip route add blackhole default table 100", "ip rule add not fwmark 100 table 100 " + first,
			"ip rule add table main suppress_prefixlength 0 " + second, "ip rule show",
		}
	}
	for name, test := range map[string]struct{ sysctls, commands []string }{
		"strict reverse path filtering":            {sysctls: []string{"conf/all/rp_filter", "conf/all/src_valid_mark"}},
		"a smaller MTU":                            {commands: []string{"ip link set eth0 mtu 1280"}},
		"routing rules with priorities":            {commands: tunnel("priority 101", "priority 100")},
		"routing rules without priorities":         {commands: tunnel("", "")},
		"a rule that restores packet marks":        {commands: []string{table, marks("mangle"), "nft add rule inet own out meta mark set ct mark"}},
		"an early rule that sets connection marks": {commands: []string{table, marks("mangle - 1"), setMark}},
		"a late rule that sets connection marks":   {commands: []string{table, marks("mangle + 1"), setMark}},
		"a firewall that admits the application's ports and 18008": {commands: []string{
			table, "nft add chain inet own in { type filter hook input priority 0 ; }",
			"nft add rule inet own in iif != lo ct state new tcp dport != { 2000-2100, 18008 } drop",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newPodComparison(t, "TCP port", "on demand at the pod IP", "declared", "declared over IPv6")
			c.sync()
			for _, pods := range c.pods {
				for _, sysctl := range test.sysctls {
					pods[2].setSysctl(t, sysctl, "1")
				}
				for _, command := range test.commands {
					pods[2].runCommand(t, command)
				}
			}
			c.each(func(x *podExchange) {
				client, server := x.openSoon(post(20000) + strings.Repeat("x", 20000))
				server.noteBytes(io.ReadAll(server.readRequest()))
				server.send(ok(strings.Repeat("x", 20000)))
				client.readResponse()
			})
			c.check("client reads 20000 bytes: ok")
		})
	}
}

func TestListenerUpdatesKeepIdleConnections(t *testing.T) {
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
				client.within(stepTimeout).send(getRoot)
				client.readResponse()
			}
		}
	}
	server := c.pods[true][2]
	c.service("another", isHTTP, server.endpoint(echoPort))
	c.sync()
	c.put(plan.Mesh, "shop", &meshv1.Telemetry{AccessLogsEnabled: true})
	c.sync()
	time.Sleep(quiet)
	c.each(func(x *podExchange) { resume[x]() })
	c.check("upgraded connection:\n  client reads status 200")
	// Envoy closes the connections of a draining listener or filter chain only after its drain time.
	for _, name := range []string{"total_listeners_draining", "total_filter_chains_draining"} {
		if n := c.stat("listener_manager." + name); n != 0 {
			t.Errorf("%s is %d, want 0", name, n)
		}
	}
	if c.stat("listener_manager.listener_in_place_updated") == 0 {
		t.Error("Envoy updated no listener")
	}
}

// Envoy's default circuit breakers stop at 1,024 connections or requests.
func TestManyWebSocketsFromOneCaller(t *testing.T) {
	const count = 1100
	c := newPodComparison(t, "TCP port", "declared", "declared at the pod IP")
	c.sync()
	for _, x := range c.exchanges {
		x.serve(func(int, *http.Request) string { return upgradeResponse + "\r\n" })
		open := 0
		for ; open < count; open++ {
			client := x.dial(0).within(stepTimeout)
			client.send(upgradeRequest)
			if line, err := client.in.ReadString('\n'); !strings.Contains(line, " 101 ") {
				x.note("client reads %q: %s", line, outcome(err))
				break
			}
		}
		x.note("%d connections are open", open)
		x.close()
	}
	c.check(fmt.Sprint(count, " connections are open"))
}
