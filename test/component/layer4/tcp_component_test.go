//go:build component

package layer4_test

import (
	"fmt"
	"net"
	"syscall"
	"testing"

	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
)

func (r rig) testChanges(t *testing.T) {
	ca, tcp, secure := newAuthority(t), client{port: freeport.One(t)}, freeport.One(t)
	blue, green, moved := startServer(t, "blue", nil), startServer(t, "green", nil), startServer(t, "moved", nil)
	vault, spare := startServer(t, "vault", ca.issue(t, "vault.test", "other.test").TLS()), startServer(t, "spare", ca.issue(t, "vault.test").TLS())
	r.apply(t, "changes-blue", blue.service())
	r.apply(t, "changes", green.service(), vault.service(), spare.service(), secret(t, "changes", ca.issue(t, "queue.test")), gateway("changes",
		listener("tcp", "TCP", tcp.port),
		listener("pass", "TLS", secure, "tls: {mode: Passthrough}"),
		listener("end", "TLS", secure, "hostname: queue.test", "tls: {mode: Terminate, certificateRefs: [{name: changes}]}")))
	routes := func(plain, encrypted []string) {
		r.apply(t, "changes-routes", route("TCPRoute", "db", "changes/tcp", plain...),
			route("TLSRoute", "queue", "changes/end", plain...), route("TLSRoute", "vault", "changes/pass", encrypted...))
	}
	passthrough, terminated := ca.client(secure, "vault.test"), ca.client(secure, "queue.test")
	routes([]string{"blue"}, []string{"vault"})
	held := []*stream{tcp.hold(t, "blue"), terminated.hold(t, "blue"), passthrough.hold(t, "vault")}

	// Another route is added to the port, and the endpoints change.
	r.apply(t, "changes-other", route("TLSRoute", "other", "changes/pass", "vault"))
	other := ca.client(secure, "other.test").hold(t, "vault")
	r.apply(t, "changes-blue", service("blue", "TCP", moved.port))
	held = append(held, tcp.hold(t, "moved"), terminated.hold(t, "moved"))

	// The weights change, and then the old backends leave the routes.
	routes([]string{"blue=0", "green"}, []string{"vault=0", "spare"})
	held = append(held, tcp.hold(t, "green"), terminated.hold(t, "green"), passthrough.hold(t, "spare"))
	routes([]string{"green"}, []string{"spare"})

	// The connection of a deleted route closes after the drain time. Any other draining would have ended too.
	r.apply(t, "changes-other")
	ca.client(secure, "other.test").await(t, "closed")
	other.awaitClose(t)
	for _, s := range held {
		s.expectOpen(t)
	}

	// A server can still respond after the client has closed its side.
	must.NoError(t, held[0].Conn.(*net.TCPConn).CloseWrite())
	if got, err := held[0].line(); got != "bye" {
		t.Errorf("after a half-close: got %q, %v", got, err)
	}
	r.logged(t, map[string]string{
		"protocol": "tcp", "route": "TCPRoute/default/db", "client_address": "127.0.0.1",
		"upstream_host": fmt.Sprint("127.0.0.1:", blue.port), "bytes_received": "5", "bytes_sent": "14",
	})
}

func (r rig) testWeights(t *testing.T) {
	c, heavy, light := client{port: freeport.One(t)}, startServer(t, "heavy", nil), startServer(t, "light", nil)
	// One endpoint of heavy refuses connections, which Envoy then opens to the other.
	r.apply(t, "weights", gateway("weights", listener("tcp", "TCP", c.port)), service("heavy", "TCP", heavy.port, freeport.One(t)), light.service(),
		service("empty", "TCP"), route("TCPRoute", "weights", "weights/tcp", "heavy=4", "light=2", "missing=1", "empty=1"))
	c.await(t, "heavy")
	got := map[string]int{}
	for range 400 {
		got[c.result(t)]++
	}
	// The margin is at least five standard deviations.
	for result, want := range map[string]int{"heavy": 200, "light": 100, "closed": 100} {
		if got[result] < want-50 || got[result] > want+50 {
			t.Errorf("got %v, want about %d times %s", got, want, result)
		}
	}
}

func (r rig) testTakeover(t *testing.T) {
	c, first, second := client{port: freeport.One(t)}, startServer(t, "first", nil), startServer(t, "second", nil)
	r.apply(t, "takeover-first", route("TCPRoute", "first", "takeover/tcp", "first"))
	r.apply(t, "takeover", gateway("takeover", listener("tcp", "TCP", c.port)), first.service(), second.service(), route("TCPRoute", "second", "takeover/tcp", "second"))
	old := c.hold(t, "first")
	if n := second.accepted.Load(); n > 0 {
		t.Errorf("the shadowed route received %d connections", n)
	}
	r.apply(t, "takeover-first")
	c.await(t, "second")
	old.awaitClose(t)
}

func (r rig) testProxyProtocol(t *testing.T) {
	port, mail := freeport.One(t), startServer(t, "mail", nil)
	apply := func(settings string) {
		r.apply(t, "proxied", mail.service(), route("TCPRoute", "mail", "proxied/tcp", "mail"),
			"{apiVersion: config.aether.io/v1, kind: GatewayParameters, metadata: {name: proxied}, spec: {clients: {proxyProtocol: {"+settings+"}}}}",
			gatewayWithParameters("proxied", listener("tcp", "TCP", port)))
	}
	from := func(ip string) client {
		return client{port: port, header: "PROXY TCP4 " + ip + " 192.0.2.100 40000 25\r\n"}
	}
	apply("mode: Accept, trustedCIDRs: [10.0.0.0/8]")
	from("192.0.2.1").await(t, "mail")
	r.logged(t, map[string]string{"route": "TCPRoute/default/mail", "client_address": "127.0.0.1"})
	client{port: port}.await(t, "mail") // the client sends nothing until the server has spoken

	apply("mode: Require")
	client{port: port, header: "HELO example.com\r\n"}.await(t, "closed")
	from("192.0.2.2").await(t, "mail")
	r.logged(t, map[string]string{"route": "TCPRoute/default/mail", "client_address": "192.0.2.2"})
}

func (r rig) testRestarts(t *testing.T) {
	c, before, after := client{port: freeport.One(t)}, startServer(t, "before", nil), startServer(t, "after", nil)
	apply := func(backend string) {
		_, err := r.Write("restarts.yaml", file(
			gateway("restarts", listener("tcp", "TCP", c.port)), before.service(), after.service(), route("TCPRoute", "restarts", "restarts/tcp", backend),
		))
		must.NoError(t, err)
	}
	apply("before")
	held := c.hold(t, "before")
	_, err := r.Signal("proxy", syscall.SIGKILL)
	must.NoError(t, err)
	apply("after")
	c.await(t, "after")
	held.expectOpen(t)

	_, err = r.Signal("envoy", syscall.SIGKILL)
	must.NoError(t, err)
	held.awaitClose(t)
	c.await(t, "after")
}
