//go:build component && linux

package mesh_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/wait"
)

const forged = "By=x;URI=spiffe://example.org/ns/web/sa/admin"

func (r *rig) setOnDemand(namespaces ...string) {
	r.t.Helper()
	r.put(plan.Mesh, "mesh", &meshv1.Settings{ManagedNamespaces: []string{"shop", "web"}, OnDemandNamespaces: namespaces})
}

func (r *rig) removeRecord(from plan.Source, kind, name string) {
	r.planner.Update(from, resource.Update{Removed: []resource.Name{{TypeURL: resource.OwnTypePrefix + "mesh.v1." + kind, Name: name}}})
}

// isParsed waits until new connections get the identity header, or until they do not.
func (p *pod) isParsed(t *testing.T, address string, want bool) {
	t.Helper()
	c := p.client(t, false)
	c.DisableKeepAlives = true
	wait.For(t, "the port changes its protocol", func() error {
		if got := c.get(address).caller() == p.identity; got != want {
			return fmt.Errorf("requests of %s to %s are parsed: %t", p.name, address, got)
		}
		return nil
	})
}

func TestHTTPOnDemandSwitchesOnlyNewConnections(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, neighbor, to := r.pod("web", "front"), r.pod("other", "job"), r.pod("shop", "cart")
	to.serve(t, echoPort)
	r.setOnDemand("shop")
	cart := r.service("cart", isHTTP, to.endpoint(echoPort))
	port := &meshv1.PortRef{Namespace: "shop", Name: "cart", Port: 80}

	type open struct {
		stream
		caller string
	}
	var all []open
	useAll := func() {
		t.Helper()
		for _, c := range all {
			if c.send(getRoot); c.response().caller() != c.caller {
				t.Fatal("an open connection changed its protocol")
			}
		}
	}
	for _, step := range []struct {
		change         func()
		from, everyone bool // whose requests are parsed
	}{
		{change: func() {}},
		{change: func() { r.put(plan.Mesh, "cart", &meshv1.RoutedPort{Port: port}) }, everyone: true},
		{change: func() { r.removeRecord(plan.Mesh, "RoutedPort", "cart") }},
		{change: func() { r.put(plan.Mesh, "web", &meshv1.Telemetry{AccessLogsEnabled: true}) }, from: true},
		{change: func() { r.put(plan.Mesh, "shop", &meshv1.Telemetry{EmitStatsPod: true}) }, everyone: true},
		{change: func() { r.removeRecord(plan.Mesh, "Telemetry", "shop"); r.removeRecord(plan.Mesh, "Telemetry", "web") }},
		{change: func() { r.setOnDemand() }, everyone: true},
		{change: func() { cart.HttpOnDemand = new(true); r.setEndpoints(cart, to.endpoint(echoPort)) }},
	} {
		step.change()
		r.sync()
		from.isParsed(t, cart.address, step.from || step.everyone)
		neighbor.isParsed(t, cart.address, step.everyone)
		neighbor.isParsed(t, to.address(echoPort), step.everyone)
		for _, address := range []string{cart.address, to.address(echoPort)} {
			c := from.dial(t, address)
			c.send(getRoot)
			all = append(all, open{c, c.response().caller()})
		}
		useAll()
	}

	all = all[len(all)-2:] // carried as TCP
	r.removeRecord(plan.Registry, "Service", "shop/cart")
	r.sync()
	useAll()
}

// The Service is laid out like that of Argo CD.
func TestAPortThatServesBothHTTPAndTLS(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, denied, to := r.pod("web", "front"), r.pod("web", "other"), r.pod("shop", "argocd")
	listener := to.Listen(t, ":8080")
	certificate := keypair.New(t, &x509.Certificate{}, nil).TLS()
	s := r.service("server", isHTTP)
	s.Ports = append(s.Ports, &meshv1.Port{Port: 443, Endpoints: []*meshv1.Endpoint{to.endpoint(8080)}})
	r.setEndpoints(s, to.endpoint(8080))
	second := r.service("second", isTCP, to.endpoint(8080))
	r.allow(to, from.may(8080))

	for _, address := range []string{s.address, strings.TrimSuffix(s.address, "80") + "443", second.address, to.address(8080)} {
		client := tls.Client(from.dial(t, address).Conn, &tls.Config{InsecureSkipVerify: true})
		go func() { _, _ = io.WriteString(client, "hello") }() // the server reports a failure
		newStream(t, tls.Server(accept(t, listener).Conn, &tls.Config{Certificates: []tls.Certificate{*certificate}})).receive("hello")
		if tls.Client(denied.dial(t, address).Conn, &tls.Config{InsecureSkipVerify: true}).HandshakeContext(t.Context()) == nil {
			t.Errorf("%s: TLS bypassed the AccessPolicy", address)
		}

		for _, prefix := range []string{"", "\r\n"} {
			from.dial(t, address).send(prefix + "GET / HTTP/1.1\r\nHost: a\r\nX-Forwarded-Client-Cert: " + forged + "\r\n\r\n")
			if head := accept(t, listener).head(); strings.Contains(head, forged) || !strings.Contains(head, ";URI="+from.identity) {
				t.Errorf("%s: the application received:\n%s", address, head)
			}
		}
		denied.client(t, false).expect(http.StatusForbidden, http.MethodGet, address, "")

		tunnel := from.dial(t, address)
		tunnel.send("CONNECT a:80 HTTP/1.1\r\nHost: a:80\r\n\r\n")
		if head := tunnel.head(); !strings.HasPrefix(head, "HTTP/1.1 403 ") {
			t.Errorf("%s: CONNECT to a strict pod returned:\n%s", address, head)
		}
	}
}

func TestAPortThatIsAlsoDeclaredAsTCPIsNotParsed(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.pod("web", "front"), r.pod("shop", "db")
	listener := to.Listen(t, ":8080")
	r.service("admin", isHTTP, to.endpoint(8080))
	native := r.service("native", isTCP)
	native.Ports[0].Opaque = true
	r.setEndpoints(native, to.endpoint(8080))
	r.sync()
	from.connect(t, native.address, listener).works()
}
