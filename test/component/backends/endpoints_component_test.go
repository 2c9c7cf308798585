//go:build component

package backends_test

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"aether.io/aether/test/framework/wait"
)

// slice returns an IPv4 EndpointSlice manifest. endpoints is a YAML fragment.
func slice(name, service string, at int, endpoints string) string {
	return fmt.Sprintf(`---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: %s, labels: {kubernetes.io/service-name: %s}}
addressType: IPv4
ports: [{name: web, port: %d}]
endpoints: [%s]
`, name, service, at, endpoints)
}

func TestServiceTypesAndEndpointConditions(t *testing.T) {
	a, h2 := serve(t, "a", false, nil), serve(t, "h2", true, nil)
	var text strings.Builder
	add := func(name, manifests string) { text.WriteString(manifests + route(name, name)) }
	add("h2c", service("h2c", "kubernetes.io/h2c", h2.port, ready))
	add("ws", service("ws", "kubernetes.io/ws", a.port, ready))
	add("tcp", service("tcp", "tcp", a.port, ready))
	add("tls", service("tls", "tls", a.port, ready))
	add("unknown", service("unknown", "mysql", a.port, ready))
	add("empty", service("empty", "http", a.port, ""))
	add("not-ready", service("not-ready", "http", a.port, `{addresses: [127.0.0.1], conditions: {ready: false, serving: false}}`))
	add("starting", service("starting", "http", a.port, `{addresses: [127.0.0.1], conditions: {ready: false, serving: true}}`))
	add("leaving", service("leaving", "http", a.port, `{addresses: [127.0.0.1], conditions: {ready: false, serving: true, terminating: true}}`))
	add("one-leaves", service("one-leaves", "http", a.port, ready)+
		slice("one-leaves-2", "one-leaves", h2.port, `{addresses: [127.0.0.1], conditions: {ready: false, serving: true, terminating: true}}`))
	add("other-port", service("other-port", "http", a.port, "")+strings.ReplaceAll(slice("other-port-2", "other-port", a.port, ready), "name: web", "name: other"))
	add("headless", "---\napiVersion: v1\nkind: Service\nmetadata: {name: headless}\nspec: {clusterIP: None, ports: [{name: web, port: 80, targetPort: 9999}]}\n"+slice("headless", "headless", a.port, ready))
	add("external", "---\napiVersion: v1\nkind: Service\nmetadata: {name: external}\nspec: {type: ExternalName, externalName: localhost, ports: [{name: web, port: 80}]}\n")
	add("dual", service("dual", "http", a.port, ready)+strings.Replace(slice("dual-6", "dual", a.port, `{addresses: ["::1"], conditions: {ready: false}}`), "IPv4", "IPv6", 1))
	w := start(t, map[string]string{"all.yaml": text.String()})
	for host, want := range map[string]struct {
		code    int
		backend string
		reason  string
	}{
		"h2c":        {200, "h2", "ResolvedRefs"},
		"ws":         {200, "a", "ResolvedRefs"},
		"tcp":        {200, "a", "ResolvedRefs"},
		"tls":        {500, "", "UnsupportedProtocol"},
		"unknown":    {500, "", "UnsupportedProtocol"},
		"empty":      {503, "", "ResolvedRefs"},
		"not-ready":  {503, "", "ResolvedRefs"},
		"starting":   {503, "", "ResolvedRefs"},
		"leaving":    {200, "a", "ResolvedRefs"},
		"one-leaves": {200, "a", "ResolvedRefs"},
		"other-port": {503, "", "ResolvedRefs"},
		"headless":   {200, "a", "ResolvedRefs"},
		"external":   {500, "", "InvalidKind"},
		"dual":       {200, "a", "ResolvedRefs"},
		"nowhere":    {404, "", ""},
	} {
		for range 4 {
			if got := w.waitForCode(port, host, want.code); want.backend != "" && got.Backend != want.backend {
				t.Errorf("%s: %q answered, want %q", host, got.Backend, want.backend)
			}
		}
		if want.reason != "" {
			w.waitForStatus("httproute", host, want.reason)
		}
	}
}

// traffic sends continuous requests to one host from several clients.
type traffic struct {
	stop    chan struct{}
	clients sync.WaitGroup
	mu      sync.Mutex
	codes   []int // status codes in arrival order, without consecutive duplicates
	counts  map[int]int
}

func (w *rig) traffic(host string) *traffic {
	f := &traffic{stop: make(chan struct{}), counts: map[int]int{}}
	for range 4 {
		f.clients.Go(func() { // returns when stop is closed
			client := &http.Client{Transport: &http.Transport{}, Timeout: waitTimeout}
			defer client.CloseIdleConnections()
			for {
				select {
				case <-f.stop:
					return
				default:
				}
				code, _ := w.Get(w.t.Context(), client, port, host+".example.com", "/")
				f.add(code)
			}
		})
	}
	wait.For(w.t, "the clients of "+host+" have a first response", func() error {
		f.mu.Lock()
		defer f.mu.Unlock()
		return wait.Expect(len(f.counts) > 0, "no response")
	})
	return f
}

func (f *traffic) add(code int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.counts[code]++
	if len(f.codes) == 0 || f.codes[len(f.codes)-1] != code {
		f.codes = append(f.codes, code)
	}
}

// end stops the clients and returns the number of responses per status code.
func (f *traffic) end() map[int]int {
	close(f.stop)
	f.clients.Wait()
	return f.counts
}

func TestEndpointChangesLoseNoRequests(t *testing.T) {
	servers := []*server{serve(t, "0", false, nil), serve(t, "1", false, nil), serve(t, "2", false, nil)}
	only := func(i int) string { return service("a", "http", servers[i].port, ready) }
	w := start(t, map[string]string{"route.yaml": route("a", "a"), "a.yaml": only(0)})
	w.waitForCode(port, "a", 200)

	// A request in flight must complete even if its endpoint is removed.
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, w.url(port)+"/hold", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	request.Host = "a.example.com"
	slow, err := w.client.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer slow.Body.Close()

	f := w.traffic("a")
	for step := range 60 {
		i := (step + 1) % len(servers)
		w.write("a.yaml", only(i))
		wait.For(w.t, fmt.Sprintf("backend for step %d is %d", step, i), func() error {
			_, got := w.request(port, "a", "/")
			return wait.Expect(got.Backend == fmt.Sprint(i), "got %s", got.Backend)
		})
	}
	if counts := f.end(); len(counts) != 1 || counts[200] == 0 {
		t.Errorf("responses by status: %v, want only 200", counts)
	}
	close(servers[0].hold)
	var body bytes.Buffer
	if _, err := body.ReadFrom(slow.Body); err != nil || !strings.Contains(body.String(), `"Backend":"0"`) {
		t.Errorf("the in-flight request got %q, %v", body.String(), err)
	}
}

func TestRevokedGrantAffectsOnlyItsRoute(t *testing.T) {
	const grant = `apiVersion: gateway.networking.k8s.io/v1beta1
kind: ReferenceGrant
metadata: {name: shop, namespace: vault}
spec:
  from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: default}]
  to: [{group: "", kind: Service, name: a}]
`
	a := serve(t, "a", false, nil)
	w := start(t, map[string]string{
		"all.yaml":   route("a", "vault/a") + service("vault/a", "http", a.port, ready) + route("b", "b") + service("b", "http", a.port, ready),
		"grant.yaml": grant,
	})
	w.waitForCode(port, "a", 200)
	revoked, unrelated := w.traffic("a"), w.traffic("b")
	w.remove("grant.yaml")
	w.waitForCode(port, "a", 500)
	w.waitForStatus("httproute", "a", "RefNotPermitted")
	if counts := revoked.end(); len(counts) > 2 || counts[200] == 0 {
		t.Errorf("responses by status while revoking the grant: %v, want 200 and then 500", counts)
	}
	before := a.requests.Load()
	again := w.traffic("a")
	w.write("grant.yaml", grant)
	w.waitForCode(port, "a", 200)
	if counts := again.end(); counts[200]+counts[500] == 0 || len(counts) > 2 || counts[503] > 0 || counts[404] > 0 {
		t.Errorf("responses by status while restoring the grant: %v, want 500 and then 200", counts)
	}
	if counts := unrelated.end(); len(counts) != 1 || counts[200] == 0 {
		t.Errorf("responses by status for the unrelated route: %v, want only 200", counts)
	}
	if before == 0 {
		t.Error("the backend received no requests")
	}
}

func TestBackendTLSPolicyChangesUnderTraffic(t *testing.T) {
	ours := newAuthority(t, "ours")
	const valid = `hostname: right.test, caCertificateRefs: [{group: "", kind: ConfigMap, name: ours}]`
	next := newAuthority(t, "next")
	a, b := serve(t, "a", false, ours.server("right.test")), serve(t, "b", false, next.server("right.test"))
	w := start(t, map[string]string{
		"ca.yaml": configMap("ours", ours),
		"all.yaml": route("a", "a") + service("a", "", a.port, ready) +
			route("b", "b") + service("b", "", b.port, ready) + policy("b", valid),
		"policy.yaml": policy("a", valid),
	})
	w.waitForCode(port, "a", 200)

	// Change the CA bundle under traffic. Existing connections keep working, and new ones succeed as
	// long as the bundle contains the server's CA.
	w.waitForCode(port, "b", 503)
	f := w.traffic("a")
	w.write("ca.yaml", configMap("ours", ours, next))
	w.waitForCode(port, "b", 200)
	for range 8 {
		if code, _ := w.request(port, "a", "/close"); code != 200 {
			t.Errorf("a new connection got %d", code)
		}
	}
	if counts := f.end(); len(counts) != 1 || counts[200] == 0 {
		t.Errorf("responses by status while the CA bundle changed: %v, want only 200", counts)
	}

	// New connections fail once the server's CA is removed from the bundle.
	w.write("ca.yaml", configMap("ours", next))
	wait.For(w.t, "the server is no longer trusted", func() error {
		code, _ := w.request(port, "a", "/close")
		return wait.Expect(code == 503, "got %v", code)
	})
	// Without a CA bundle, the backend is invalid.
	w.remove("ca.yaml")
	w.waitForCode(port, "a", 500)
	w.waitForStatus("backendtlspolicy", "a", "NoValidCACertificate")
	w.write("ca.yaml", configMap("ours", ours))
	w.waitForCode(port, "a", 200)
	w.remove("policy.yaml")
	w.waitForCode(port, "a", 400) // without the policy, Envoy sends plaintext to the TLS server
}
