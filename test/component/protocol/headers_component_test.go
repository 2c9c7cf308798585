//go:build component

package protocol_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

const redirectFilter = "filters: [{type: RequestRedirect, requestRedirect: {scheme: https}}]"

func TestUnderscoreSetting(t *testing.T) {
	g := shared(t, "Single").newGateway(t, "", startEcho(t).Port)
	g.put(t, "routes", routeManifest("HTTPRoute", "eu", "", "{matches: [{headers: [{name: shop_region, value: eu}]}], "+redirectFilter+"}"))
	if resp, seen := g.get(t, "/", "shop_region: eu"); resp.StatusCode != http.StatusOK || seen.Headers["shop_region"] != nil {
		t.Errorf("by default: got %s, the backend saw %v", resp.Status, seen.Headers)
	}
	switchTo := func(action string, status int) {
		g.configure(t, "headersWithUnderscores: "+action)
		wait.Until(t, action, func() bool {
			resp, _ := g.get(t, "/", "shop_region: eu")
			return resp.StatusCode == status
		}, wait.Dump(g.in.Dump))
	}
	switchTo("Allow", http.StatusFound)
	_, seen := g.get(t, "/", "session_id: 7", "X_Forwarded_For: spoofed", "X-Forwarded_Host: spoofed", "X_Real-IP: spoofed",
		"X_Envoy_Internal: spoofed", "Transfer_Encoding: spoofed", "Content_Length: spoofed")
	if seen.Headers["session_id"] == nil || strings.Contains(fmt.Sprint(seen.Headers), "spoofed") {
		t.Errorf("with Allow, the backend saw %v", seen.Headers)
	}
	switchTo("Reject", http.StatusBadRequest)
}

func TestRequestHeaderLimitCanBeRaised(t *testing.T) {
	g := shared(t, "Single").newGateway(t, "", serveHTTP(t, func(http.ResponseWriter, *http.Request) {}))
	served := func(h2 bool, count, size int) bool {
		req, _ := http.NewRequest(http.MethodGet, "http://"+g.address(), http.NoBody)
		for i := range count {
			req.Header.Set(fmt.Sprint("X-", i), strings.Repeat("X", size)) // HPACK cannot compress this letter
		}
		resp, err := plainClient(t, h2).Do(req)
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
	}
	expect := func(want bool, count, size int) {
		t.Helper()
		for _, h2 := range []bool{false, true} {
			if served(h2, count, size) != want {
				t.Errorf("%d headers of %d bytes, HTTP/2 %t: want served=%t", count, size, h2, want)
			}
		}
	}
	expect(true, 1, 58<<10)
	expect(false, 1, 62<<10)
	expect(true, 480, 1)
	expect(false, 510, 1)
	g.configure(t, "maxHeadersKiB: 360")
	wait.Until(t, "the new limit", func() bool { return served(false, 1, 62<<10) }, wait.Dump(g.in.Dump))
	expect(true, 1, 250<<10)
	expect(true, 550, 600)
	expect(false, 2, 185<<10)
	expect(false, 610, 1)
}

func TestAllCookiesOfABrowserPassInBothDirections(t *testing.T) {
	const cookies = 180
	g := shared(t, "Single").newGateway(t, "", serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
		for _, c := range r.Cookies() {
			http.SetCookie(w, c)
		}
	}))
	for _, h2 := range []bool{false, true} {
		req := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+g.address(), http.NoBody))(t)
		for i := range cookies {
			req.Header.Add("Cookie", fmt.Sprintf("c%d=1", i))
		}
		resp := must.Get(plainClient(t, h2).Do(req))(t)
		must.NoError(t, resp.Body.Close())
		if got := len(resp.Cookies()); got != cookies {
			t.Errorf("HTTP/2 %t: got %s with %d cookies, want %d", h2, resp.Status, got, cookies)
		}
	}
}

// A warning that a match is unreachable must be true, and must not be missing.
func TestUnmatchableAgreesWithEnvoy(t *testing.T) {
	headers := []string{
		"x-a: 1", "x_a: 1", "x_real_ip: 1", "x-real-ip: 1", "forwarded: for=a", "x-forwarded-user: a", "x-forwarded-proto: http",
		"x-forwarded-host: a.example", "x-forwarded-client-cert: a", "x-envoy-a: 1", "keep-alive: 5", "proxy-connection: close",
		"connection: keep-alive", "connection: upgrade\r\nupgrade: websocket", "te: gzip", "te: trailers", "expect: 100-continue",
		"upgrade: WebSocket\r\nconnection: upgrade", "upgrade: derp\r\nconnection: upgrade", "transfer-encoding: chunked\r\n\r\n0",
	}
	first := func(lines string) (name, value string) {
		line, _, _ := strings.Cut(lines, "\r\n")
		name, value, _ = strings.Cut(line, ": ")
		return name, value
	}
	var matches []string
	for i, lines := range headers {
		name, value := first(lines)
		matches = append(matches, fmt.Sprintf("{path: {value: /%d}, headers: [{name: %s, value: %q}]}", i, name, value))
	}
	for clients, config := range map[string]hcm.Config{
		"": {},
		"trustedHops: 1, headersWithUnderscores: Allow, upgrades: [DERP]": {
			TrustedHops: 1, Settings: hcm.Settings{Underscores: hcm.AllowUnderscores, Upgrades: []string{"DERP"}},
		},
	} {
		g := shared(t, "Single").newGateway(t, clients, startEcho(t).Port)
		g.put(t, "routes", routeManifest("HTTPRoute", "headers", "", "{matches: ["+strings.Join(matches, ", ")+"], "+redirectFilter+"}"))
		for i, lines := range headers {
			c, r := g.dial(t)
			fmt.Fprintf(c, "POST /%d HTTP/1.1\r\nHost: a.example\r\n%s\r\n\r\n", i, lines)
			resp, err := http.ReadResponse(r, nil)
			if err == nil && resp.StatusCode == http.StatusContinue {
				resp, err = http.ReadResponse(r, nil)
			}
			if err != nil {
				t.Fatalf("%q: %v", lines, err)
			}
			name, value := first(lines)
			if why := config.Unmatchable(name, value, false); (why == "") != (resp.StatusCode == http.StatusFound) {
				t.Errorf("clients {%s}, %q: got %s and the warning %q", clients, lines, resp.Status, why)
			}
		}
	}
}

func TestHopByHopChangesAreIgnored(t *testing.T) {
	g := shared(t, "Single").newGateway(t, "", startEcho(t).Port)
	const change = "{add: [{name: Connection, value: keep-alive}], set: [{name: Keep-Alive, value: max=9}, {name: X-Kept, value: a}]}"
	g.put(t, "routes", routeManifest("HTTPRoute", "feed", "a.example", "{filters: [{type: RequestHeaderModifier, requestHeaderModifier: "+change+
		"}, {type: ResponseHeaderModifier, responseHeaderModifier: "+change+"}], "+toBackend+"}"))
	resp, seen := g.get(t, "/")
	if h := resp.Header; resp.StatusCode != http.StatusOK || h.Get("X-Kept") == "" || h.Get("Connection")+h.Get("Keep-Alive") != "" {
		t.Errorf("got %s with %v", resp.Status, h)
	}
	if h := seen.Headers; h["x-kept"] == nil || h["connection"] != nil || h["keep-alive"] != nil {
		t.Errorf("the backend saw %v", h)
	}
}

func TestHTTP10WithoutHostReachesOnlyHostlessRoutes(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *rig) {
		g := w.newGateway(t, "", startEcho(t).Port)
		g.put(t, "routes", routeManifest("HTTPRoute", "named", `localhost, "*.example"`, "{}")+
			routeManifest("HTTPRoute", "moved", "", "{matches: [{path: {value: /moved}}], "+redirectFilter+"}"))
		for _, method := range []string{"GET", "OPTIONS"} {
			resp, body, err := g.roundTrip(t, method+" /healthz HTTP/1.0\r\n\r\n")
			if err != nil || resp.StatusCode != http.StatusOK || !strings.Contains(body, `"host": "[::]"`) {
				t.Errorf("%s: got %v, %s, %v", method, resp, body, err)
			}
		}
		if resp, _, err := g.roundTrip(t, "GET /moved HTTP/1.0\r\n\r\n"); err != nil || resp.Header.Get("Location") != "https://[::]/moved" {
			t.Errorf("redirect: got %v, %v", resp, err)
		}
		if resp, _, err := g.roundTrip(t, "GET / HTTP/1.1\r\n\r\n"); err != nil || resp.StatusCode != http.StatusBadRequest {
			t.Errorf("HTTP/1.1: got %v, %v", resp, err)
		}
	})
}
