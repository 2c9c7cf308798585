//go:build component

package firewall_test

import (
	"crypto/rand"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/quic-go/quic-go/http3"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

func TestFirewall(t *testing.T) {
	r := newRig(t, map[string]string{
		"audit": "mode: Audit", "exempt": "mode: Disabled", "search": "mode: Enforce, excludedRules: [{id: 942000, through: 942999}]",
		"strict": "mode: Enforce, bodyLimitKiB: 1, largerBodies: Reject", "buffered": "mode: Audit", "gated": "mode: Enforce, bodyLimitKiB: 1",
	})
	h1, h2, h3 := &http.Transport{}, &http.Transport{TLSClientConfig: r.tls.Clone(), ForceAttemptHTTP2: true}, &http3.Transport{TLSClientConfig: r.tls}
	defer h1.CloseIdleConnections()
	defer h2.CloseIdleConnections()
	defer h3.Close()
	t.Run("loading", r.checkLoading)
	t.Run("HTTP1", func(t *testing.T) { r.checkDecisions(t, h1, "http://"+r.plain, 4<<20) })
	t.Run("HTTP2", func(t *testing.T) { r.checkDecisions(t, h2, "https://"+r.secure, 4<<20) })
	t.Run("HTTP3", func(t *testing.T) { r.checkDecisions(t, h3, "https://"+r.secure, 4<<20) })
	t.Run("WebSocket", func(t *testing.T) { r.checkWebSocket(t, h1) })
	t.Run("gRPC", func(t *testing.T) { r.checkGRPC(t, h2) })
	t.Run("retries", func(t *testing.T) { r.checkRetries(t, h1) })
	t.Run("backlogs", r.checkBacklogs)
	t.Run("reports", func(t *testing.T) { r.checkReports(t, h1) })
	t.Run("a skipped processor", func(t *testing.T) { r.checkSkippedProcessor(t, h1) })
	t.Run("outage", func(t *testing.T) { r.checkOutage(t, h1) })
}

// checkLoading runs before any request. The restarted proxy restores its routes, and receives no change of them.
func (r *rig) checkLoading(t *testing.T) {
	event := regexp.MustCompile(`loaded the firewall's rules|\bReady\b`)
	events := func() []string {
		return slices.Compact(event.FindAllString(string(must.Get(os.ReadFile(r.State.Log("proxy")))(t)), -1))
	}
	const start = "loaded the firewall's rules, Ready"
	expect := func(want string) {
		wait.For(t, "the proxy's log", func() error {
			got := strings.Join(events(), ", ")
			return wait.Expect(got == want, "got %q, want %q", got, want)
		})
	}
	expect(start)
	must.Get(r.Signal("proxy", syscall.SIGKILL))(t)
	expect(start + ", " + start)
}

func (r *rig) checkDecisions(t *testing.T, client http.RoundTripper, origin string, uploadBytes int) {
	attack, order := post(jsonType, `{"id": "`+injection+`"}`), post(jsonType, `{"id": 1}`)
	large := upload("a.png", strings.Repeat(rand.Text(), uploadBytes/26))
	streamed := func(q request, trailer bool) request {
		q.chunked, q.trailer = true, trailer
		return q
	}
	for name, c := range map[string]struct {
		route string
		request
		want int
	}{
		"a page":                        {"shop", request{target: "/?q=shirt"}, 200},
		"a deletion":                    {"shop", request{method: "DELETE", target: "/orders/1"}, 200},
		"JSON":                          {"shop", order, 200},
		"keys that resemble files":      {"shop", post(jsonType, `{"profile": {"history": [{"env": 1}]}}`), 200},
		"a file as a key":               {"shop", post(jsonType, `{"a": {".bash_history": 1}}`), 403},
		"a file under such a key":       {"shop", post(jsonType, `{"profile": ".bash_history"}`), 403},
		"JSON without a length":         {"shop", streamed(order, false), 200},
		"JSON with a trailer":           {"shop", streamed(order, true), 411},
		"an upload":                     {"shop", large, 200},
		"an upload without a length":    {"shop", streamed(large, false), 200},
		"an audited upload":             {"audit", large, 200},
		"an attack in the query":        {"shop", request{target: badQuery}, 403},
		"an attack in the body":         {"shop", attack, 403},
		"an attack without a length":    {"shop", streamed(attack, false), 403},
		"an audited trailer":            {"audit", streamed(order, true), 200},
		"an attack after 100 KiB":       {"shop", upload("a.png", large.body[200:100<<10]+"\r\n--cut\r\nContent-Disposition: form-data; name=id\r\n\r\n"+injection), 403},
		"an audited attack":             {"audit", attack, 200},
		"a buffered trailer":            {"buffered", streamed(order, true), 200},
		"a buffered upload":             {"buffered", upload("a.png", large.body[200:135<<10]), 200},
		"a backend that needs a length": {"buffered", request{method: "POST", target: "/length", contentType: jsonType, body: "{}", chunked: true}, 200},
		"an exempt route":               {"exempt", attack, 200},
		"an excluded rule":              {"search", attack, 200},
		"a body above a hard limit":     {"strict", streamed(upload("a.png", strings.Repeat("a", 1024)), false), 413},
	} {
		t.Run(name, func(t *testing.T) {
			before := r.served.Load()
			got := c.send(t, client, origin, c.route)
			if reached := r.served.Load() > before; got != c.want || reached != (c.want == 200) {
				t.Errorf("got %d, want %d; the backend was reached: %t", got, c.want, reached)
			}
		})
	}
}

// converse sends each message only after the echo of the one before.
func converse(t *testing.T, w io.Writer, r io.Reader) {
	t.Helper()
	for _, message := range []string{"\x00\x00\x00\x00\x01a", "\x00\x00\x00\x00\x01b"} {
		must.Get(io.WriteString(w, message))(t)
		got := must.Get(io.ReadAll(io.LimitReader(r, int64(len(message)))))(t)
		if string(got) != message {
			t.Fatalf("got the echo %q, want %q", got, message)
		}
	}
}

func (r *rig) checkWebSocket(t *testing.T, client http.RoundTripper) {
	for want, q := range map[int]request{101: {target: "/"}, 403: {target: badQuery}, 400: post(formType, "id="+injection)} {
		handshake := q.build(t, "http://"+r.plain, "shop")
		handshake.Header.Set("Connection", "upgrade")
		handshake.Header.Set("Upgrade", "websocket")
		response := must.Get(client.RoundTrip(handshake))(t)
		if response.StatusCode != want {
			t.Errorf("%+v: got %d, want %d", q, response.StatusCode, want)
		} else if want == http.StatusSwitchingProtocols {
			converse(t, response.Body.(io.Writer), response.Body)
		}
		_ = response.Body.Close()
	}
}

func (r *rig) checkGRPC(t *testing.T, client http.RoundTripper) {
	call := request{method: "POST", target: "/shop.Cart/Watch", contentType: "application/grpc", chunked: true}.build(t, "https://"+r.secure, "grpc")
	body, messages := io.Pipe()
	call.Body = body
	response := must.Get(client.RoundTrip(call))(t)
	defer response.Body.Close()
	defer messages.Close()
	converse(t, messages, response.Body)

	claimed := must.Get(client.RoundTrip(post("application/grpc", "id=1").build(t, "https://"+r.secure, "shop")))(t)
	defer claimed.Body.Close()
	if claimed.Header.Get("Grpc-Status") != "7" {
		t.Errorf("a route without a gRPC backend answered %d %v, want PERMISSION_DENIED", claimed.StatusCode, claimed.Header)
	}
}

// awaitTapped sends an attack to a route until "aetherctl tap" prints the text.
func (r *rig) awaitTapped(t *testing.T, client http.RoundTripper, route, want string) {
	t.Helper()
	output := must.Get(os.Create(filepath.Join(t.TempDir(), "tap")))(t)
	defer output.Close()
	tap := exec.CommandContext(t.Context(), programs.Path(t, "aetherctl"), "tap", "route", route, "--state-dir", r.State.Root())
	tap.Stdout, tap.Stderr = output, output
	must.NoError(t, tap.Start())
	t.Cleanup(func() { _ = tap.Wait() })
	wait.Contains(t, want, func() string {
		request{target: badQuery}.send(t, client, "http://"+r.plain, route)
		return string(must.Get(os.ReadFile(output.Name()))(t))
	})
}

// The backend does not speak gRPC, so it fails as a processor.
func (r *rig) checkSkippedProcessor(t *testing.T, client http.RoundTripper) {
	r.serve(t, "broken", http.NotFound,
		inspectedRoute("optional", "firewall: {mode: Disabled}, processor: {backendRef: {name: broken, port: 80}, failOpen: true}"))
	r.awaitTapped(t, client, "optional", "[the processor failed and was skipped]")
}

func (r *rig) checkReports(t *testing.T, client http.RoundTripper) {
	r.awaitTapped(t, client, "shop", "firewall rule 942100 rejects the request")
	r.awaitTapped(t, client, "audit", "firewall: audited, matched 942100")
	log := func() string { return string(must.Get(os.ReadFile(r.State.Log("access")))(t)) }
	for _, result := range []string{"denied", "audited"} { // The sample rate is 0.
		wait.Contains(t, `"firewall":"`+result+`","firewall_rules":"942100"`, log)
	}
	if strings.Contains(log()+r.Dump(), injection) {
		t.Error("a log quotes a request")
	}
}

// checkOutage suspends aetherctl, so that it cannot restart the proxy.
func (r *rig) checkOutage(t *testing.T, client http.RoundTripper) {
	must.NoError(t, syscall.Kill(r.Supervisor(), syscall.SIGSTOP))
	defer func() { must.NoError(t, syscall.Kill(r.Supervisor(), syscall.SIGCONT)) }()
	must.Get(r.Signal("proxy", syscall.SIGKILL))(t)
	for route, want := range map[string]int{"shop": 503, "audit": 200, "exempt": 200} {
		got := post(jsonType, "{}").send(t, client, "http://"+r.plain, route)
		if got != want {
			t.Errorf("route %s: got %d, want %d", route, got, want)
		}
	}
}
