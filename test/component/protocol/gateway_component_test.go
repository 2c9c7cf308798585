//go:build component

package protocol_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"aether.io/aether/internal/controller/propagation"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/freeport"
)

// testGateway is a Gateway that one test owns, on a shared instance. Its rig connects to its port.
type testGateway struct {
	*rig
	name     string
	declared int // the listener port before the instance's offset
}

// toBackend is the backendRefs field for the Service of a testGateway.
const toBackend = "backendRefs: [{name: $NAME, port: 80}]"

// reserveGateway picks the name and port of a Gateway.
func (w *rig) reserveGateway(t testing.TB) *testGateway {
	t.Helper()
	var port int
	for port <= max(w.offset, 0) {
		port = freeport.One(t)
	}
	return &testGateway{rig: &rig{in: w.in, offset: port - 8080}, name: fmt.Sprint("gw-", port), declared: port - w.offset}
}

// newGateway creates an HTTP Gateway with the given client settings, and a route without hostnames
// to the backend port.
func (w *rig) newGateway(t testing.TB, clients string, backend int) *testGateway {
	t.Helper()
	g := w.reserveGateway(t)
	g.create(t, "[{name: http, protocol: HTTP, port: $PORT}]", clients, backend)
	return g
}

func (g *testGateway) create(t testing.TB, listeners, clients string, backend int) {
	t.Helper()
	g.configure(t, clients)
	g.put(t, "gateway", fmt.Sprintf(`apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: $NAME}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: $NAME}}
  listeners: %s
---
apiVersion: v1
kind: Service
metadata: {name: $NAME}
spec: {ports: [{port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: $NAME, labels: {kubernetes.io/service-name: $NAME}}
addressType: IPv4
ports: [{port: %d}]
endpoints: [{addresses: [127.0.0.1]}]
`, listeners, backend)+routeManifest("HTTPRoute", "all", "", "{"+toBackend+"}"))
}

// configure writes the Gateway's client settings. It waits for the controller, but not for Envoy.
func (g *testGateway) configure(t testing.TB, clients string) {
	t.Helper()
	g.write(t, "parameters", "apiVersion: config.aether.io/v1\nkind: GatewayParameters\nmetadata: {name: $NAME}\nspec: {clients: {"+clients+"}}\n")
}

// put writes a manifest and waits until it is live.
func (g *testGateway) put(t testing.TB, file, text string) {
	t.Helper()
	if e := g.write(t, file, text); e.State != propagation.Live {
		t.Fatalf("the controller reports: %s\n%s", e, g.in.Dump())
	}
}

// write writes a manifest, in which $NAME and $PORT stand for those of the Gateway.
func (g *testGateway) write(t testing.TB, file, text string) propagation.Entry {
	t.Helper()
	text = strings.NewReplacer("$NAME", g.name, "$PORT", fmt.Sprint(g.declared)).Replace(text)
	e, err := g.in.Apply(t.Context(), g.name+"-"+file+".yaml", text)
	if err != nil {
		t.Fatalf("%v\n%s", err, g.in.Dump())
	}
	return e
}

func routeManifest(kind, name, hostnames string, rules ...string) string {
	return fmt.Sprintf(`---
apiVersion: gateway.networking.k8s.io/v1
kind: %s
metadata: {name: $NAME-%s}
spec: {parentRefs: [{name: $NAME}], hostnames: [%s], rules: [%s]}
`, kind, name, hostnames, strings.Join(rules, ", "))
}

func (g *testGateway) address() string { return fmt.Sprintf("127.0.0.1:%d", 8080+g.offset) }

// get sends a request with the given header lines. It returns the response, and the request as an
// echo backend saw it.
func (g *testGateway) get(t *testing.T, path string, headers ...string) (*http.Response, echo.Seen) {
	t.Helper()
	resp, body, err := g.roundTrip(t, strings.Join(append([]string{"GET " + path + " HTTP/1.1", "Host: a.example"}, headers...), "\r\n")+"\r\n\r\n")
	if err != nil {
		t.Fatal(err)
	}
	var seen echo.Seen
	_ = json.Unmarshal([]byte(body), &seen) // the proxy's own responses are not JSON
	return resp, seen
}

// plainClient returns a client for HTTP/1.1, or for HTTP/2 with prior knowledge.
func plainClient(t testing.TB, h2 bool) *http.Client {
	transport := &http.Transport{Protocols: new(http.Protocols)}
	transport.Protocols.SetHTTP1(!h2)
	transport.Protocols.SetUnencryptedHTTP2(h2)
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport, Timeout: waitTimeout}
}
