//go:build component

package backends_test

import (
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/internal/controller/propagation"
	"aether.io/aether/test/framework/echo"
)

// setSpare replaces the route "spare" and its Service, and waits until the proxy has acknowledged them.
func (w *policyRig) setSpare(t *testing.T, appProtocol string, at int, endpoints string) {
	t.Helper()
	text := strings.ReplaceAll(route("spare", "spare"), ", {name: known}", "") + service("spare", appProtocol, at, endpoints)
	if entry, err := w.Apply(t.Context(), "spare.yaml", text); err != nil || entry.State != propagation.Live {
		t.Fatalf("apply the route: %v, %v", entry, err)
	}
}

func startSpare(t *testing.T) int {
	t.Helper()
	server, err := echo.Start(t.Context(), echo.Config{Name: "spare"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Close)
	return server.Port
}

func (w *policyRig) bucketsSurviveEndpointChanges(t *testing.T) {
	at := startSpare(t)
	w.setSpare(t, "http", at, ready)
	w.setPolicy(t, "HTTPRoute", "pool", "rateLimits: [{requests: 1, unit: Hour}]")
	w.until(t, "429", func() string { return w.send(t, "pool", "/", nil) })
	for _, step := range []struct{ endpoints, want string }{{"", "503"}, {ready, "200"}} {
		w.setSpare(t, "http", at, step.endpoints)
		w.until(t, step.want, func() string { return w.send(t, "spare", "/", nil) })
		if got := w.send(t, "pool", "/", nil); !strings.HasPrefix(got, "429") {
			t.Errorf("after another route's endpoints became [%s]: got %s, want 429", step.endpoints, got)
		}
	}
}

func (w *policyRig) bucketsSurviveRouteChanges(t *testing.T) {
	at, revision := startSpare(t), 0
	// change replaces the route scope. The new route has the same policy, but its own buckets.
	change := func() {
		revision++
		host := fmt.Sprint("other", revision)
		text := strings.Replace(route("spare", "spare"), "hostnames: [", "hostnames: [alias-"+host+".example.com, ", 1) + route(host, "spare")
		if _, err := w.Apply(t.Context(), "spare.yaml", strings.ReplaceAll(text, ", {name: known}", "")+service("spare", "http", at, ready)); err != nil {
			t.Fatal(err)
		}
		w.until(t, "200", func() string { return w.send(t, host, "/", nil) })
	}
	for _, tc := range []struct {
		per          string
		spent, fresh []string // headers
	}{
		{"Route", nil, nil},
		{"ClientAddress", []string{"X-Forwarded-For", "192.0.2.1"}, []string{"X-Forwarded-For", "192.0.2.2"}},
		{"Header, header: X-Key", []string{"X-Key", "a"}, []string{"X-Key", "b"}},
		{"Header, header: X-Absent", nil, []string{"X-Absent", "a"}},
	} {
		expect := func(want, host string, header []string) {
			t.Helper()
			if got := w.send(t, host, "/", strings.NewReader("body"), header...); !strings.HasPrefix(got, want) {
				t.Errorf("per %s, %s, %q: got %.40s, want %s", tc.per, host, header, got, want)
			}
		}
		w.setPolicy(t, "Gateway", "web", "rateLimits: [{requests: 3, unit: Hour, per: "+tc.per+"}]")
		for _, want := range []string{"200", "200", "200", "429"} {
			change()
			expect(want, "pool", tc.spent)  // only other routes changed
			expect(want, "spare", tc.spent) // the route itself changed
		}
		if tc.fresh != nil {
			expect("200", "pool", tc.fresh)
		}
	}
}

// extremeValues checks that Envoy accepts the values at the limits of the CRD, for HTTP/1.1 and HTTP/2 backends.
func (w *policyRig) extremeValues(t *testing.T) {
	const most, longest = "2147483647", "99999h99999h99999h99999h"
	name, mediaType := strings.Repeat("_.-A", 64), strings.Repeat("a.+_-", 25)+"/a"
	var punctuation strings.Builder
	for c := '!'; c <= '~'; c++ {
		if c != '#' {
			punctuation.WriteRune(c)
		}
	}
	path := fmt.Sprintf("%q", ("/%REQ(a)%" + strings.Repeat(punctuation.String(), 12))[:1024])
	w.setSpare(t, "kubernetes.io/h2c", startSpare(t), ready)
	for i, settings := range []string{
		`compression: {algorithms: [Zstd, Brotli, Gzip], minBytes: ` + most + `, contentTypes: [` + mediaType + `]}, maxRequestBodyKiB: ` + most + `,
  rateLimits: [{requests: ` + most + `, unit: Second}, {requests: ` + most + `, unit: Second}, {requests: 1, unit: Hour, burst: ` + most + `, per: ClientAddress},
    {requests: ` + most + `, unit: Hour, burst: 1, per: Header, header: ` + name + `}],
  timeouts: {request: ` + longest + `, backendRequest: ` + longest + `}, retry: {attempts: 20, codes: [400, 599], backoff: ` + longest + `},
  loadBalancer: {type: ConsistentHash, hash: {source: Header, name: ` + name + `}},
  circuitBreaker: {maxConnections: 65536, maxPendingRequests: 65536, maxRequests: 65536},
  healthCheck: {http: {path: ` + path + `}, host: ` + strings.Repeat("a.", 126) + `a, intervalSeconds: 3600, timeoutSeconds: 5, failureThreshold: 100, successThreshold: 100}`,

		`compression: {algorithms: [Zstd], minBytes: 0}, maxRequestBodyKiB: 1, rateLimits: [{requests: 1, unit: Second, per: Header, header: host}],
  timeouts: {request: 0s, backendRequest: 0s}, retry: {attempts: 0, backoff: 0s}, loadBalancer: {type: ConsistentHash, hash: {source: Cookie, name: "-"}},
  circuitBreaker: {maxConnections: 1, maxPendingRequests: 1, maxRequests: 1},
  healthCheck: {grpc: {service: "\0\r\n%é"}, host: "0", intervalSeconds: 1, timeoutSeconds: 5, failureThreshold: 1, successThreshold: 1}`,

		`timeouts: {request: 10s, backendRequest: ` + longest + `}, retry: {attempts: 20, backoff: 1ms},
  loadBalancer: {type: ConsistentHash, hash: {source: QueryParameter, name: ` + name + `}}, healthCheck: {grpc: {}}`,
	} {
		policy := fmt.Sprint(strings.Repeat("p.", 100), i)
		w.setNamedPolicy(t, policy, "Gateway", "web", settings)
		in := *w.rig
		in.t = t
		in.waitForStatus("trafficpolicy", policy, "reason: Accepted")
		for _, host := range []string{"pool", "spare"} {
			w.until(t, "200", func() string { return w.send(t, host, "/", nil) })
		}
	}
}
