//go:build component && linux

package mesh_test

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func (r *rig) applyYAML(p *pod, specs ...string) {
	r.t.Helper()
	list := make([]configv1.AccessPolicySpec, len(specs))
	for i, text := range specs {
		must.NoError(r.t, yaml.UnmarshalStrict([]byte(text), &list[i]))
	}
	r.applyPolicies(p, list...)
}

// gets waits until a request gets the status, and returns the response.
func (c client) gets(status int, method, target string, headers ...string) (got reply) {
	c.t.Helper()
	wait.For(c.t, "the policy applies", func() (err error) {
		got, err = c.try(method, target, "", headers...)
		return wait.Expect(err == nil && got.status == status, "%s %s: status %d, want %d; error %v", method, target, got.status, status, err)
	})
	return got
}

func TestRequestRules(t *testing.T) {
	t.Parallel()
	bothModes(t, func(t *testing.T, r *rig) {
		t.Helper()
		front, to := r.pod("web", "front"), r.pod("shop", "cart")
		to.serve(t, echoPort)
		cart := r.service("cart", isHTTP, to.endpoint(echoPort))
		r.applyYAML(to, `{rules: [{action: Allow, from: [{namespace: web}], ports: [8080],
  http: [{methods: [GET], paths: [/files/*, /doc*, "/users/{id}"]}], grpc: [{service: shop.Cart, methods: [Add]}]}]}`,
			`{rules: [{action: Deny, ports: [8080], http: [{paths: [/files/secret/*, /docs/draft*]}]}]}`)
		const call = " spiffe://example.org/ns/web/sa/front to call port 8080 of this pod with this request"
		for _, address := range []string{cart.address, to.address(echoPort)} {
			c := front.client(t, false)
			for _, path := range []string{"/files", "/docs/a", "/files/a%2Fb//c;v=1", "/files/100%25%20sure.txt", "/files/.hidden/...", "/users/a%40b.example?next=/../x"} {
				c.get(address + path)
			}
			for path, cause := range map[string]string{
				"/users/7/keys": "no AccessPolicy in namespace shop allows", "/files/SECRET;x/": "a Deny rule of an AccessPolicy in namespace shop forbids",
				"/docs//Drafts/7": "a Deny rule of an AccessPolicy in namespace shop forbids",
			} {
				if got := c.expect(http.StatusForbidden, http.MethodGet, address+path, ""); got.body != cause+call {
					t.Errorf("%s: body %q", path, got.body)
				}
			}
			for method, want := range map[string]string{"Add": "0", "Empty": "7"} {
				got := front.client(t, true).expect(http.StatusOK, http.MethodPost, address+"/shop.Cart/"+method, "", "content-type", "application/grpc")
				if status := got.header.Get("grpc-status") + got.trailer.Get("grpc-status"); status != want {
					t.Errorf("%s has the gRPC status %q, want %s", method, status, want)
				}
			}
		}
	})
}

func TestWholeValuesOfHeaders(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	front, to := r.pod("web", "front"), r.pod("shop", "cart")
	to.serve(t, echoPort)
	r.applyYAML(to, `{rules: [{action: Allow, from: [{namespace: web}], ports: [8080], http: [{headers: [
  {name: X-Role, values: [admin, "team-*"], wholeValue: true}, {name: X-Debug, notValues: ["*"], wholeValue: true}]}]}]}`)
	c, target := front.client(t, false), to.address(echoPort)
	c.gets(http.StatusForbidden, http.MethodGet, target)
	for status, requests := range map[int][]string{
		http.StatusOK:        {"X-Role: admin", "X-Role: team-a\r\nX-Role: guest", "X-Role: team-\xff"},
		http.StatusForbidden: {"X-Role: Admin", "X-Role: admin\r\nX-Role: admin", "X-Role: guest, team-a", "X-Role: admin\r\nX-Debug:"},
	} {
		for _, headers := range requests {
			conn := front.dial(t, target)
			conn.send("GET / HTTP/1.1\r\nHost: cart\r\n" + headers + "\r\n\r\n")
			conn.receive(fmt.Sprint("HTTP/1.1 ", status))
		}
	}
}

func TestAWebSocketOnAnAllowedPathWorks(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	front, to := r.pod("web", "front"), r.pod("shop", "chat")
	listener := to.Listen(t, ":8080")
	r.applyYAML(to, `{rules: [{action: Allow, from: [{namespace: web}], ports: [8080], http: [{paths: [/chat]}]}]}`)
	client := front.dial(t, to.address(echoPort))
	client.send("GET /chat HTTP/1.1\r\nHost: chat\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
	app := accept(t, listener)
	app.head()
	app.send("HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
	client.head()
	session{client, app}.works()
}

func TestDenyRulesOnTCP(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	api, bad, to := r.pod("web", "api"), r.pod("web", "bad"), r.pod("shop", "db")
	db, other := to.Listen(t, ":3306"), to.Listen(t, ":3307")
	r.applyYAML(to, `{rules: [{action: Deny, from: [{namespace: web, serviceAccount: bad}], ports: [3306]}]}`)
	bad.dial(t, to.address(dbPort)).ends()
	r.awaitMetric("aether_access", denials(bad, to, "tcp", 1))

	// A caller that withholds its narrower hints gets the chain of the trust domain, and the certificate decides.
	hints := mesh.StreamALPN(bad.identity)
	outsider := r.plainPod("other", "outsider")
	dial := func(id string) stream {
		s := newStream(t, tls.Client(outsider.dial(t, to.address(mesh.InboundPort)).Conn, &tls.Config{
			InsecureSkipVerify: true, ServerName: "3306", NextProtos: []string{mesh.ALPNTCP, hints[3]}, Certificates: []tls.Certificate{*r.issue(r.ca, id).TLS()},
		}))
		s.send("hello")
		return s
	}
	dial(bad.identity).ends()
	if n := r.stat("cluster.aether-application.upstream_cx_total"); n != 0 {
		t.Errorf("Envoy opened %d connections to the application for a denied caller", n)
	}
	dial(api.identity)
	accept(t, db).receive("hello")
	api.connect(t, to.address(dbPort), db).works()
	bad.connect(t, to.address(dbPort+1), other).works()
}

func TestAuditModeReportsAndEnforcingKeepsAllowedConnections(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "access.log")
	r := newRig(t, plan.Config{AccessLog: file}) // the namespace's access logs are off
	api, other, to := r.pod("web", "api"), r.pod("web", "other"), r.pod("shop", "db")
	listener := to.Listen(t, ":3306")
	to.serve(t, echoPort)
	r.sync()
	oldest := api.connect(t, to.address(dbPort), listener)

	const rules = `rules: [{action: Allow, from: [{namespace: web, serviceAccount: api}], ports: [3306]},
  {action: Allow, from: [{namespace: web}], ports: [8080], http: [{paths: [/*]}]}, {action: Deny, ports: [8080], http: [{methods: [DELETE]}]}]`
	r.applyYAML(to, `{mode: Audit, `+rules+`}`)
	wait.For(t, "the listeners are replaced", func() error {
		return wait.Expect(r.stat("listener_manager.total_listeners_warming") == 0 && r.stat("listener_manager.listener_in_place_updated") >= 2, "not yet")
	})
	c := api.client(t, false)
	c.get(to.address(echoPort))
	c.expect(http.StatusOK, http.MethodDelete, to.address(echoPort)+"/7?secret", "")
	allowed, audited := api.connect(t, to.address(dbPort), listener), other.connect(t, to.address(dbPort), listener)
	audited.works()
	r.awaitMetric("aether_access", audits(api, to, "http"), audits(other, to, "tcp"))
	want := []string{api.identity + " 8080 denied /7 p0/rules[2]", other.identity + " 3306 denied <nil> <nil>"}
	wait.For(t, "the audited calls are logged", func() error {
		var got []string
		for line := range bytes.Lines(must.Get(os.ReadFile(file))(t)) {
			var e map[string]any
			must.NoError(t, json.Unmarshal(line, &e))
			got = append(got, fmt.Sprintf("%v %v %v %v %v", e["source_identity"], e["destination_port"], e["access_audit"], e["path"], e["access_audit_rule"]))
		}
		slices.Sort(got)
		return wait.Expect(slices.Equal(got, want), "the log has %q, want %q", got, want)
	})

	r.applyYAML(to, `{`+rules+`}`)
	c.gets(http.StatusForbidden, http.MethodDelete, to.address(echoPort))
	audited.isCut()
	allowed.works()
	oldest.works()
}

func TestANarrowerPolicyIsAuditedBesideAnEnforcedOne(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	api, other, to := r.pod("web", "api"), r.pod("shop", "other"), r.pod("shop", "db")
	listener := to.Listen(t, ":3306")
	to.Listen(t, ":3307")
	to.serve(t, echoPort)
	r.applyYAML(to, `{allow: [{from: [{namespace: "*"}], ports: [3306, 8080]}]}`, `{mode: Audit, rules: [{action: Allow, from: [{namespace: web}]}]}`)
	api.connect(t, to.address(dbPort), listener).works()
	api.dial(t, to.address(dbPort+1)).ends()
	other.connect(t, to.address(dbPort), listener).works()
	web := r.service("web", isHTTP, to.endpoint(echoPort))
	r.sync()
	api.client(t, false).get(web.address)
	other.client(t, false).get(web.address)
	r.awaitMetric("aether_access", audits(other, to, "tcp"), audits(other, to, "http"), denials(api, to, "tcp", 1))
	if page := must.Get(r.plane.Admin(t.Context(), "/stats/prometheus?filter=audited_total"))(t); strings.Contains(page, api.identity) {
		t.Errorf("a call that both policies allow is reported:\n%s", page)
	}
}

func audits(from, to *pod, protocol string) string {
	return strings.Replace(denials(from, to, protocol, 1), "denied_total", "audited_total", 1)
}

func TestEnvoyAcceptsTheLargestConditions(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	front, to := r.pod("web", "front"), r.pod("shop", "cart")
	to.serve(t, echoPort)
	path, values := strings.Repeat("/{a}", 64), strings.Repeat(strings.Repeat("k", 255)+"*,", 16)
	r.applyYAML(to, `{rules: [{action: Allow, from: [{namespace: web}], ports: [8080], http: [
  {paths: ["`+path+`"], headers: [{name: a, notValues: [`+values+`]}, {name: X-Forwarded-Proto, notValues: ["*"]}]},
  {notPaths: ["`+path+`"], headers: [{name: a, values: [`+values+`]}]}]}]}`)
	c, target := front.client(t, false), to.address(echoPort)+strings.Repeat("/50%25-off", 63)+"/c%23"
	c.gets(http.StatusForbidden, http.MethodGet, target, "x-forwarded-proto", "http")
	c.get(target)
}
