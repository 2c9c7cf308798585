//go:build component

package auth_test

import (
	"bufio"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/framework/extproc"
	"aether.io/aether/test/framework/must"
)

// inspected returns a policy that gives the route of the same name a processor.
func inspected(name, fields string) string {
	return fmt.Sprintf(`apiVersion: config.aether.io/v1
kind: InspectionPolicy
metadata: {name: %[1]s}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: %[1]s}]
  processor: {backendRef: {name: processor, port: 80}, %[2]s}`, name, fields)
}

// mirror responds with the request's body, and reports its length. It also accepts upgrades and conditional requests.
func mirror(w http.ResponseWriter, r *http.Request) {
	switch {
	case r.Header.Get("X-Status") != "":
		w.WriteHeader(must.OrPanic(strconv.Atoi(r.Header.Get("X-Status"))))
		_, _ = io.WriteString(w, "secret")
	case r.Header.Get("Upgrade") != "":
		conn, rest, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer conn.Close()
		_, _ = io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
		_, _ = io.Copy(conn, rest)
	case r.Header.Get("If-None-Match") != "":
		w.WriteHeader(http.StatusNotModified)
	default:
		body, _ := io.ReadAll(r.Body)
		w.Header().Set("X-Length", fmt.Sprint(r.ContentLength))
		_, _ = w.Write(append(body, " is no secret"...))
	}
}

// answer returns the request header that dictates the processor's answer to a message.
func answer(message, response string) headers {
	return headers{extproc.ScriptPrefix + message: response}
}

// change is like answer for the fields of a CommonResponse.
func change(message, fields string) headers {
	return answer(message, fmt.Sprintf(`{%q: {"response": {%s}}}`, message, fields))
}

func setHeaders(fields headers) string {
	var list []string
	for name, value := range fields {
		list = append(list, fmt.Sprintf(`{"header": {"key": %q, "rawValue": %q}}`, name, base64.StdEncoding.EncodeToString([]byte(value))))
	}
	return `"setHeaders": [` + strings.Join(list, ", ") + `]`
}

func respond(status int) string {
	return fmt.Sprintf(`{"immediateResponse": {"status": {"code": %d}, "body": "RVhUUkE="}}`, status)
}

// exchange is a connection on which a test can see the bytes that follow a response.
type exchange struct {
	net.Conn
	reader *bufio.Reader
}

func (r *rig) connect(t *testing.T) exchange {
	t.Helper()
	conn := must.Get(new(net.Dialer).DialContext(t.Context(), "tcp", fmt.Sprintf("127.0.0.1:%d", r.port)))(t)
	t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(waitTimeout))
	return exchange{conn, bufio.NewReader(conn)}
}

// send takes a line such as "GET host.test", and returns the response and its body.
func (e exchange) send(t *testing.T, line string, fields headers, body string) (response, string) {
	t.Helper()
	method, host, _ := strings.Cut(line, " ")
	req := must.Get(http.NewRequestWithContext(t.Context(), method, "http://"+host, strings.NewReader(body)))(t)
	for name, value := range fields {
		req.Header.Set(name, value)
	}
	go func() { _ = req.Write(e) }() // The response may come before the proxy has read the body.
	resp, err := http.ReadResponse(e.reader, req)
	if err != nil {
		t.Fatalf("%s with %v: %v", line, fields, err)
	}
	defer resp.Body.Close()
	return response{status: resp.StatusCode, header: resp.Header}, string(must.Get(io.ReadAll(resp.Body))(t))
}

func testProcessor(t *testing.T, r *rig) {
	const shortAudit = "\n  firewall: {mode: Audit, bodyLimitKiB: 1}"
	mirrored := func(name, fields string) string {
		return strings.Replace(route(name, "/"), "name: shop", "name: mirror", 1) + "\n---\n" + inspected(name, fields)
	}
	r.apply(t, service(t, "processor", extproc.Redactor()), service(t, "mirror", http.HandlerFunc(mirror)),
		secret("keyed", "ann", "key"), protected("keyed", "apiKey: {secretRef: {name: keyed}, clientHeader: X-Client}"), inspected("keyed", ""),
		mirrored("headers", "response: Headers"),
		mirrored("buffered", "request: BufferedBody, response: BufferedBody"),
		mirrored("streamed", "request: StreamedBody, response: StreamedBody"),
		mirrored("lenient", "request: StreamedBody, failOpen: true, timeoutMilliseconds: 300"),
		mirrored("audited-stream", "request: StreamedBody")+shortAudit,
		mirrored("audited-buffer", "request: BufferedBody")+shortAudit,
		mirrored("audited-headers", "")+shortAudit,
		mirrored("both", "request: BufferedBody")+"\n  firewall: {mode: Enforce}",
		mirrored("impatient", "timeoutMilliseconds: 50"),
		mirrored("optional", "timeoutMilliseconds: 50, failOpen: true"))
	for name, test := range map[string]func(*testing.T, *rig){
		"it cannot change the route or the identity": testProtectedHeaders,
		"it changes bodies":                          testProcessedBodies,
		"it gets only the headers of upgrades":       testProcessedUpgrades,
		"it cannot break the framing of responses":   testProcessedFraming,
		"it follows the firewall":                    testProcessorWithFirewall,
		"it keeps streamed bodies intact":            testStreamedBodiesStayIntact,
		"it fails closed":                            testProcessorFailures,
	} {
		t.Run(name, func(t *testing.T) { test(t, r) })
	}
}

func testProtectedHeaders(t *testing.T, r *rig) {
	r.expect(t, 401, "http://keyed.test/", answer("requestHeaders", respond(200)))
	forged := headers{":path": "/forged", ":method": "DELETE", ":authority": "headers.test", "host": "headers.test", "content-length": "9", "x-own": "set", "": "empty"}
	for name := range strings.FieldsSeq("X-Client x_client x-forwarded-for x-forwarded-client-cert ssl-client-verify x-real-ip x-aether-access x-envoy-x upgrade") {
		forged[name] = "forged"
	}
	for host, status := range map[string]string{"keyed.test": "CONTINUE", "Keyed.test": "CONTINUE_AND_REPLACE"} {
		sent := change("requestHeaders", fmt.Sprintf(`"status": %q, "clearRouteCache": true, "headerMutation": {"removeHeaders": ["x-client"], %s}`, status, setHeaders(forged)))
		sent["X-API-Key"] = "key"
		got := r.expect(t, 200, "http://"+host+"/", sent)
		got.expectReceived(t, "x-client", "ann")
		got.expectReceived(t, "x-own", "set")
		if got.seen.Method != http.MethodGet || !strings.EqualFold(got.seen.Host, host) || strings.Contains(fmt.Sprint(got.seen), "forged") {
			t.Errorf("with %s, the backend saw %+v", status, got.seen)
		}
	}
}

func testProcessedBodies(t *testing.T, r *rig) {
	large := strings.Repeat("a", 600<<10)
	moreParts := answer("requestHeaders", `{"requestHeaders": {}, "modeOverride": {"requestBodyMode": "BUFFERED"}}`)
	for _, tt := range []struct {
		host       string
		fields     headers
		sent, want string
		length     int
	}{
		{"buffered.test", nil, "my secret", "my *** is no ***", 6},
		{"buffered.test", nil, large, large + " is no ***", len(large)},
		{"Buffered.test", nil, large, large + " is no ***", len(large)},
		{"streamed.test", nil, "my secret", "my *** is no ***", -1},
		{"streamed.test", nil, large + large + large, large + large + large + " is no ", -1},
		{"headers.test", moreParts, "my secret", "my secret is no secret", 9},
	} {
		got, body := r.connect(t).send(t, "POST "+tt.host, tt.fields, tt.sent)
		if !strings.HasPrefix(body, tt.want) || got.header.Get("X-Length") != fmt.Sprint(tt.length) || got.header.Get("X-Processed") == "" {
			t.Errorf("%d bytes to %s: got %d, %v and %.40q", len(tt.sent), tt.host, got.status, got.header, body)
		}
	}
	got, _ := r.connect(t).send(t, "POST buffered.test", nil, large+large)
	if got.status != 413 {
		t.Errorf("a body above the buffer got %d, want 413", got.status)
	}
}

// Envoy can repeat bytes that the router holds for a retry, when the filter stops processing an unfinished body.
func testStreamedBodiesStayIntact(t *testing.T, r *rig) {
	for _, tt := range []struct {
		host   string
		fields headers
	}{
		{"lenient.test", nil},
		{"lenient.test", answer("requestHeaders", "malformed")},
		{"lenient.test", answer("requestBody", "malformed")},
		{"audited-stream.test", nil},
		{"audited-buffer.test", nil},
		{"audited-headers.test", nil},
	} {
		for _, trailer := range []http.Header{nil, {"X-Sum": {"1"}}} {
			for _, size := range []int{10, 100 << 10} {
				sent := strings.Repeat("a", size) + strings.Repeat("b", size)
				got := r.upload(t, tt.host, tt.fields, sent, trailer)
				if got != sent+" is no secret" {
					t.Errorf("%d bytes with %v and the trailers %v: got %d bytes: %.30q", len(sent), tt, trailer, len(got), got)
				}
			}
		}
	}
}

// upload sends a body without a length over HTTP/2, and returns that of the response.
func (r *rig) upload(t *testing.T, host string, fields headers, body string, trailer http.Header) string {
	t.Helper()
	req := must.Get(http.NewRequestWithContext(t.Context(), http.MethodPut, fmt.Sprintf("http://127.0.0.1:%d", r.port), strings.NewReader(body)))(t)
	req.Host = host
	req.ContentLength = -1
	req.Trailer = trailer
	for name, value := range fields {
		req.Header.Set(name, value)
	}
	transport := &http.Transport{Protocols: &http.Protocols{}, DisableKeepAlives: true}
	transport.Protocols.SetUnencryptedHTTP2(true)
	resp := must.Get(transport.RoundTrip(req))(t)
	defer resp.Body.Close()
	return string(must.Get(io.ReadAll(resp.Body))(t))
}

func testProcessedUpgrades(t *testing.T, r *rig) {
	for _, host := range []string{"buffered.test", "streamed.test"} {
		conn := r.connect(t)
		got, _ := conn.send(t, "GET "+host, headers{"Connection": "Upgrade", "Upgrade": "websocket"}, "")
		must.Get(io.WriteString(conn, "secret\n"))(t)
		frame := must.Get(conn.reader.ReadString('\n'))(t)
		if got.status != 101 || got.header.Get("X-Processed") == "" || frame != "secret\n" {
			t.Errorf("%s: got %d, %v and %q", host, got.status, got.header, frame)
		}
	}
	for _, status := range []string{"200", "404"} {
		got, body := r.connect(t).send(t, "GET buffered.test", headers{"Connection": "Upgrade", "Upgrade": "websocket", "X-Status": status}, "")
		if fmt.Sprint(got.status) != status || body != "" {
			t.Errorf("a handshake that the backend answers with %s got %d and the unprocessed body %q", status, got.status, body)
		}
	}
	got, _ := r.connect(t).send(t, "POST buffered.test", headers{"Connection": "Upgrade", "Upgrade": "websocket"}, "secret")
	if got.status != 400 {
		t.Errorf("a handshake with a body got %d, want 400", got.status)
	}
	_, body := r.connect(t).send(t, "POST buffered.test", headers{"Connection": "Upgrade", "Upgrade": "other"}, "secret")
	if body != "*** is no ***" {
		t.Errorf("a request that only claims an upgrade got %q", body)
	}
}

func testProcessedFraming(t *testing.T, r *rig) {
	const addBody = `"status": "CONTINUE_AND_REPLACE", "bodyMutation": {"body": "RVhUUkE="}`
	conditional := change("responseHeaders", addBody)
	conditional["If-None-Match"] = "*"
	for _, host := range []string{"headers.test", "buffered.test", "streamed.test"} {
		conn := r.connect(t) // Surplus bytes would spoil the next response.
		conn.send(t, "HEAD "+host, change("responseHeaders", addBody), "")
		conn.send(t, "GET "+host, conditional, "")
		conn.send(t, "GET "+host, answer("requestHeaders", respond(204)), "")
		conn.send(t, "GET "+host, answer("responseHeaders", respond(304)), "")
		conn.send(t, "GET "+host, change("responseHeaders", `"headerMutation": {`+setHeaders(headers{"content-length": "1", ":status": "204"})+`}`), "")
		conn.send(t, "GET "+host, nil, "")
	}
	const streamed = `{"streamedImmediateResponse": {"headersResponse": {"headers": {"headers": [{"key": ":status", "rawValue": "MjAw"}]}}}}|` +
		`{"streamedImmediateResponse": {"bodyResponse": {"body": "RVhUUkE=", "endOfStream": true}}}`
	for script, want := range map[string]string{streamed: "", respond(200): "EXTRA"} {
		_, body := r.connect(t).send(t, "GET headers.test", answer("requestHeaders", script), "")
		if body != want {
			t.Errorf("the answer %s gave the body %q, want %q", script, body, want)
		}
	}
}

func testProcessorFailures(t *testing.T, r *rig) {
	const moreTime, malformed = `{"overrideMessageTimeout": "600s"}`, "the processor cannot parse this"
	for _, tt := range []struct {
		host, message, response string
		want                    int
	}{
		{"buffered.test", "requestBody", respond(422), 422},
		{"streamed.test", "requestBody", respond(422), 422},
		{"buffered.test", "responseBody", respond(422), 422},
		{"headers.test", "requestHeaders", malformed, 500},
		{"headers.test", "responseHeaders", malformed, 500},
		{"headers.test", "requestHeaders", `{"responseBody": {}}`, 500},
		{"impatient.test", "requestHeaders", moreTime, 504},
		{"optional.test", "requestHeaders", moreTime, 200},
		{"optional.test", "requestHeaders", malformed, 200},
	} {
		got, _ := r.connect(t).send(t, "POST "+tt.host, answer(tt.message, tt.response), "body")
		if got.status != tt.want {
			t.Errorf("%s with the answer %s to %s: got %d, want %d", tt.host, tt.response, tt.message, got.status, tt.want)
		}
	}
}

func testProcessorWithFirewall(t *testing.T, r *rig) {
	form := headers{"Content-Type": "application/x-www-form-urlencoded"}
	got, body := r.connect(t).send(t, "POST both.test", form, "q=secret")
	if body != "q=*** is no secret" {
		t.Errorf("a harmless form got %d and %q", got.status, body)
	}
	got, _ = r.connect(t).send(t, "POST both.test", form, "q=<script>alert(1)</script>")
	if got.status != 403 {
		t.Errorf("a script in a form got %d, want 403", got.status)
	}
}
