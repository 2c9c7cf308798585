//go:build component && linux

package mesh_test

import (
	"net"
	"net/http"
	"strings"
	"testing"

	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/test/framework/must"
)

func TestTCPServerSpeaksFirstAndEachSideClosesAlone(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to, plain := r.pod("web", "front"), r.pod("shop", "db"), r.plainPod("shop", "old-db")
	meshed, unmeshed := to.Listen(t, ":3306"), plain.Listen(t, ":3306")
	db, old := r.service("db", isTCP, to.endpoint(3306)), r.service("old-db", isTCP, plain.endpoint(3306))
	r.sync()
	for name, test := range map[string]struct {
		from     *pod
		address  string
		listener net.Listener
	}{
		"Service":               {from, db.address, meshed},
		"the pod's own Service": {to, db.address, meshed},
		"pod IP":                {from, to.address(3306), meshed},
		"unenrolled endpoint":   {from, old.address, unmeshed},
	} {
		t.Run(name, func(t *testing.T) {
			for _, clientFirst := range []bool{true, false} {
				c := test.from.dial(t, test.address)
				app := accept(t, test.listener)
				if got := app.RemoteAddr().String(); !strings.HasPrefix(got, test.from.IP.String()+":") {
					t.Errorf("the application sees %s, want %s", got, test.from.IP)
				}
				app.send("greeting")
				c.receive("greeting")
				first, second := app, c
				if clientFirst {
					first, second = c, app
				}
				first.send("question")
				must.NoError(r.t, first.Conn.(*net.TCPConn).CloseWrite())
				second.receive("question")
				second.ends()
				second.send("answer")
				must.NoError(r.t, second.Close())
				first.receive("answer")
				first.ends()
			}
		})
	}
}

func TestTCPSkipsAnEndpointThatRefuses(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.pod("web", "front"), r.pod("shop", "db")
	listener := to.Listen(t, ":3306")
	db := r.service("db", isTCP, to.endpoint(3306), r.plainPod("shop", "stopped").endpoint(3306))
	r.sync()
	for range 10 {
		from.dial(t, db.address).send("hello")
		accept(t, listener).receive("hello")
	}
}

func TestEnvoysOwnPortsDoNotLoop(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.pod("web", "front"), r.pod("shop", "cart")
	r.sync()
	for _, port := range []uint16{18001, 18002, 18003, 18004, 18008} {
		from.dial(t, to.address(port)).ends()
	}
	must.NoError(r.t, from.table.Delete()) // its rules refuse direct connections before they reach Envoy
	from.client(t, false).expect(http.StatusNotFound, http.MethodGet, "127.0.0.1:18001", "")
	from.dial(t, "127.0.0.1:18002").ends()
	from.dial(t, "127.0.0.1:18003").ends()
	from.dial(t, "127.0.0.1:18004").ends()
	if n := r.stat("cluster.aether-application.upstream_cx_total"); n != 0 {
		t.Errorf("Envoy opened %d connections inside a pod", n)
	}
	if n := r.stat("listener.inbound.no_filter_chain_match"); n != 5 {
		t.Errorf("the inbound listener refused %d connections, want 5", n)
	}
}
