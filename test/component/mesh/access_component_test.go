//go:build component && linux

package mesh_test

import (
	"bytes"
	"crypto/sha256"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/internal/proxy/livestats"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

const dbPort = 3306

// allow restricts a pod to the grants.
func (r *rig) allow(p *pod, grants ...mesh.Grant) {
	r.t.Helper()
	slices.SortFunc(grants, mesh.Grant.Compare)
	r.setAccess(p, &mesh.Rules{Grants: grants}, nil)
}

// setAccess changes a pod's access as an agent does, and waits until Envoy has accepted it.
func (r *rig) setAccess(p *pod, enforced, audit *mesh.Rules) {
	r.t.Helper()
	admin := envoyadmin.New(r.plane.AdminSocket())
	defer admin.Close()
	var open []mesh.OpenStream
	wait.For(r.t, "Envoy lists its connections", func() (err error) {
		open, err = livestats.OpenStreams(r.t.Context(), admin)
		return err
	})
	byChain := map[string][]mesh.Grant{}
	for _, s := range open {
		if s.Pod == p.name {
			byChain[s.Chain] = append(byChain[s.Chain], mesh.Grant{Principal: s.Caller, Port: s.Port})
		}
	}
	p.plan.Access = p.plan.Access.Next(enforced, audit).Review(byChain)
	must.NoError(r.t, r.planner.SetPod(p.plan))
	r.sync()
}

func (p *pod) may(port uint32) mesh.Grant { return mesh.Grant{Principal: p.identity, Port: port} }

// session is a TCP connection through the mesh, with both of its ends.
type session struct{ client, app stream }

// connect opens a session in which the server speaks first.
func (p *pod) connect(t *testing.T, address string, l net.Listener) session {
	t.Helper()
	s := session{client: p.dial(t, address), app: accept(t, l)}
	s.app.send("greeting")
	s.client.receive("greeting")
	return s
}

func (s session) works() {
	s.client.t.Helper()
	s.client.send("question")
	s.app.receive("question")
	s.app.send("answer")
	s.client.receive("answer")
}

// isCut checks that the client's next data ends the session, and does not reach the application.
func (s session) isCut() {
	s.client.t.Helper()
	s.client.send("question")
	s.app.ends()
	s.client.ends()
}

func (r *rig) awaitMetric(filter string, lines ...string) {
	r.t.Helper()
	wait.For(r.t, "the metrics appear", func() error {
		page, err := r.plane.Admin(r.t.Context(), "/stats/prometheus?filter="+filter)
		must.NoError(r.t, err)
		for _, want := range lines {
			if !strings.Contains(page, want+"\n") {
				return fmt.Errorf("want %s in:\n%s", want, page)
			}
		}
		return nil
	})
}

// denials returns the series of a TCP connection to any port, or of a request to echoPort.
func denials(from, to *pod, protocol string, n int) string {
	port := map[string]string{"http": fmt.Sprintf(`,destination_port="%d"`, echoPort)}[protocol]
	return fmt.Sprintf("envoy_aether_access_denied_total{source_identity=%q,destination_identity=%q,destination_namespace=%q,destination_pod=%q,protocol=%q%s} %d",
		from.identity, to.identity, to.namespace, to.name, protocol, port, n)
}

func TestAccessPolicyOnHTTP(t *testing.T) {
	t.Parallel()
	bothModes(t, func(t *testing.T, r *rig) {
		t.Helper()
		front, admin, to := r.pod("web", "front"), r.pod("web", "front-admin"), r.pod("shop", "cart")
		to.serve(t, echoPort)
		to.serve(t, echoPort+1)
		cart, other := r.service("cart", isHTTP, to.endpoint(echoPort)), r.service("other", isHTTP, to.endpoint(echoPort+1))
		r.allow(to, front.may(echoPort))
		for _, h2 := range versions {
			for _, address := range []string{cart.address, to.address(echoPort)} {
				front.client(t, h2).get(address)
				got := admin.client(t, h2).expect(http.StatusForbidden, http.MethodGet, address, "", "x-forwarded-client-cert", "URI="+front.identity)
				if want := "no AccessPolicy in namespace shop allows " + admin.identity + " to call port 8080 of this pod"; got.body != want {
					t.Errorf("body %q, want %q", got.body, want)
				}
			}
		}
		front.client(t, false).expect(http.StatusForbidden, http.MethodGet, cart.address, "", "echo-status", "403") // not a denial
		front.client(t, false).expect(http.StatusForbidden, http.MethodPost, other.address, "x")
		grpc := admin.client(t, true).expect(http.StatusOK, http.MethodPost, cart.address, "", "content-type", "application/grpc")
		if got := grpc.header.Get("grpc-status"); got != "7" {
			t.Errorf("gRPC status %q, want PERMISSION_DENIED", got)
		}
		r.awaitMetric("aether_access", denials(admin, to, "http", 5), strings.Replace(denials(front, to, "http", 1), "8080", "8081", 1)) // none was retried

		upgrade := admin.dial(t, cart.address)
		upgrade.send("GET / HTTP/1.1\r\nHost: cart\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		if got := upgrade.response(); got.status != http.StatusForbidden {
			t.Errorf("an upgrade of a denied caller gets status %d", got.status)
		}

		// Open connections follow each edit.
		const request = "GET / HTTP/1.1\r\nHost: cart\r\n\r\n"
		kept := map[*pod]stream{front: front.dial(t, to.address(echoPort)), admin: admin.dial(t, to.address(echoPort))}
		await := func(from *pod, status int) {
			t.Helper()
			wait.For(t, "the policy applies", func() error {
				kept[from].send(request)
				if got := kept[from].response(); got.closing {
					t.Fatalf("Envoy closes the connection of %s", from.name)
				} else if got.status != status {
					return fmt.Errorf("%s gets status %d, want %d", from.name, got.status, status)
				}
				return nil
			})
		}
		await(front, http.StatusOK)
		await(admin, http.StatusForbidden)
		r.allow(to, mesh.Grant{Principal: identity("web", "")})
		await(admin, http.StatusOK)
		await(front, http.StatusOK)
		r.allow(to)
		await(front, http.StatusForbidden)
		r.setAccess(to, nil, nil)
		await(front, http.StatusOK)
		r.allow(to, admin.may(echoPort))
		await(front, http.StatusForbidden)
	})
}

func TestAccessPolicyOnTCP(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "access.log")
	r := newRig(t, plan.Config{AccessLog: file})
	api, other, to := r.pod("web", "api"), r.pod("web", "api-2"), r.pod("shop", "db")
	listener := to.Listen(t, ":3306")
	to.Listen(t, ":3307")
	db, web := r.service("db", isTCP, to.endpoint(dbPort)), r.service("web", isHTTP, to.endpoint(echoPort))
	r.put(plan.Mesh, "shop", &meshv1.Telemetry{Namespace: "shop", AccessLogsEnabled: true})
	r.allow(to, api.may(dbPort))

	other.dial(t, db.address).ends()
	other.dial(t, to.address(dbPort)).ends()
	api.dial(t, to.address(dbPort+1)).ends()
	other.client(t, false).expect(http.StatusForbidden, http.MethodGet, web.address, "")
	r.awaitMetric("aether_access", denials(other, to, "tcp", 2), denials(api, to, "tcp", 1))
	want := []string{"HTTP/1.1 8080 " + other.identity, "tcp 3306 " + other.identity, "tcp 3306 " + other.identity, "tcp 3307 " + api.identity}
	wait.For(t, "the denials are logged", func() error {
		text, err := os.ReadFile(file)
		must.NoError(r.t, err)
		var got []string
		for line := range bytes.Lines(text) {
			var e map[string]any
			if json.Unmarshal(line, &e) == nil && e["access_policy"] == "denied" && e["destination_identity"] == to.identity {
				got = append(got, fmt.Sprintf("%v %v %v", e["protocol"], e["destination_port"], e["source_identity"]))
			}
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			return fmt.Errorf("the log has:\n%s\nwant:\n%s", text, strings.Join(want, "\n"))
		}
		return nil
	})

	// The certificate decides, whatever the client offers in ALPN.
	outsider, sum := r.plainPod("other", "outsider"), sha256.Sum256([]byte(api.identity))
	dial := func(id string, alpn ...string) stream {
		return newStream(t, tls.Client(outsider.dial(t, to.address(mesh.InboundPort)).Conn, &tls.Config{
			InsecureSkipVerify: true, ServerName: "3306", NextProtos: alpn, Certificates: []tls.Certificate{*r.issue(r.ca, id).TLS()},
		}))
	}
	apiHint := fmt.Sprintf("from-%x", sum[:8])
	dial(other.identity, mesh.ALPNTCP, apiHint).ends()
	dial(other.identity, mesh.ALPNTCP).ends()
	asHTTP := dial(other.identity, "http/1.1")
	asHTTP.send("GET / HTTP/1.1\r\nHost: db\r\n\r\n")
	if got := asHTTP.response(); got.status != http.StatusForbidden {
		t.Errorf("an HTTP request to a TCP port gets status %d", got.status)
	}
	if n := r.stat("cluster.aether-application.upstream_cx_total"); n != 0 {
		t.Errorf("Envoy opened %d connections to the application for denied callers", n)
	}
	_, err := io.WriteString(dial(api.identity, mesh.ALPNTCP, apiHint), "hello")
	must.NoError(r.t, err)
	accept(t, listener).receive("hello")
	api.connect(t, db.address, listener).works()
	api.connect(t, to.address(dbPort), listener).works()
}

func TestAccessPolicyEditsEndOnlyTheConnectionsOfRemovedGrants(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	api, backup, to := r.pod("web", "api"), r.pod("web", "backup"), r.pod("shop", "db")
	listener := to.Listen(t, ":3306")
	db := r.service("db", isTCP, to.endpoint(dbPort))
	r.sync()
	// Envoy counts a chain as draining once its workers have the new listener, which follows the runtime.
	draining := func(n int) {
		t.Helper()
		n *= 2 // the relay has the same chains
		wait.For(t, "filter chains drain", func() error {
			if got := r.stat("listener_manager.total_filter_chains_draining"); got != n {
				return fmt.Errorf("%d filter chains are draining, want %d", got, n)
			}
			return nil
		})
	}
	before := backup.connect(t, db.address, listener)
	r.allow(to, api.may(dbPort))
	draining(1)
	before.isCut()

	stays := api.connect(t, db.address, listener)
	r.allow(to, api.may(dbPort), api.may(dbPort+1), backup.may(dbPort))
	revoked := backup.connect(t, db.address, listener)
	revoked.works()
	stays.works()
	r.allow(to, api.may(dbPort), api.may(dbPort+1))
	draining(2)
	revoked.isCut()
	backup.dial(t, db.address).ends()
	stays.works()

	// A wider grant replaces that of the open connection, and then the policy is deleted.
	r.allow(to, mesh.Grant{Principal: identity("web", "")})
	wide := backup.connect(t, db.address, listener)
	stays.works()
	draining(2)
	r.setAccess(to, nil, nil)
	draining(3) // the chain for denials
	stays.works()
	wide.works()
	r.awaitMetric("rbac.denied", `envoy_rbac_denied{envoy_rbac_prefix="inbound"} 2`)
}
