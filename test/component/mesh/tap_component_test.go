//go:build component && linux

package mesh_test

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/proxy/requesttap"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

const rewritingRule = `  - matches: [{path: {value: /outer}}]
    filters: [{type: URLRewrite, urlRewrite: {hostname: inner, path: {type: ReplaceFullPath, replaceFullPath: /inner}}}]
    backendRefs: [{name: v2, port: 80}]
`

func TestTapReportsTheRequestsOfPods(t *testing.T) {
	t.Parallel()
	bothModes(t, func(t *testing.T, r *rig) {
		t.Helper()
		front, back, two := r.pod("web", "front"), r.pod("shop", "back"), r.pod("shop", "v2")
		two.serve(t, echoPort)
		serveStatuses(t, two.Listen(t, ":7070"))
		cart, v1 := r.service("cart", isTCP, two.endpoint(echoPort)), r.service("v1", isHTTP, two.endpoint(echoPort))
		v2, rpc := r.service("v2", isHTTP, two.endpoint(echoPort)), r.service("rpc", isHTTP, two.endpoint(7070))
		r.translate(strings.NewReplacer("$CART", cart.GetClusterIps()[0], "$V1", v1.GetClusterIps()[0], "  rules:\n", "  rules:\n"+rewritingRule).Replace(routeManifests))
		r.sync()
		c := front.client(t, false)
		c.reaches(cart.address+"/new", "v2")

		hub := requesttap.New(requesttap.Config{Envoy: r.plane.Client, Losses: r.plane.CallLog.Losses, Log: slog.New(slog.DiscardHandler)})
		r.plane.CallLog.SubscribeTap(hub.Record)
		read := func() (lines []string) { // without a cursor, a reading has all requests of its tap
			for _, f := range []inspect.RequestFilter{{Service: "shop/v2"}, {Service: "shop/rpc", Status: "failed"}} {
				for _, q := range must.Get(hub.Read(t.Context(), inspect.TapQuery{Name: "test", Filter: f}))(t).Requests {
					lines = append(lines, fmt.Sprintf("%s %s %s%s %d %s %q %s failed=%t", q.Client, q.Method, q.Authority, q.Path, q.Status, q.GRPCStatus, q.Route, q.Security, q.Failed))
				}
			}
			return slices.Sorted(slices.Values(lines))
		}
		wait.Until(t, "the runtime key applies", func() bool {
			c.get(v2.address + "/start")
			return len(read()) > 0
		}, wait.Pause(100*time.Millisecond))

		c.expect(http.StatusServiceUnavailable, http.MethodGet, cart.address+"/again?secret", "", "echo-status", "503") // is retried
		back.client(t, true).expect(http.StatusOK, "PURGE", v2.address+"/direct;secret", "", "x-envoy-original-path", "/secret")
		for _, status := range []string{"5", "14"} {
			front.client(t, true).expect(http.StatusOK, http.MethodPost, rpc.address+"/"+status, "", "content-type", "application/grpc")
		}
		raw := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+cart.address+"?secret", http.NoBody))(t)
		raw.Host, raw.URL.Opaque = "cart", "/outer/\xff\u202e" // only HTTP/2 can carry these bytes
		response := must.Get(front.client(t, true).RoundTrip(raw))(t)
		must.Get(io.ReadAll(response.Body))(t) // closing an unread body can reset the stream, which is a failure
		must.NoError(t, response.Body.Close())
		want := []string{
			"shop/back PURGE " + v2.address + `/direct 200  "" mTLS failed=false`,
			"web/front GET " + cart.address + `/again 503  "shop/producer" mTLS failed=true`,
			`web/front GET cart/outer/%FF%E2%80%AE 200  "shop/producer" mTLS failed=false`,
			"web/front POST " + rpc.address + `/14 200 UNAVAILABLE "" mTLS failed=true`,
		}
		wait.For(t, "the taps have each request once", func() error {
			diff := cmp.Diff(want, slices.DeleteFunc(read(), func(line string) bool { return strings.Contains(line, "/start") }))
			return wait.Expect(diff == "", "-want +got:\n%s", diff)
		})
	})
}
