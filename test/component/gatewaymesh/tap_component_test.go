//go:build component

package gatewaymesh_test

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/cli/tap"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// rewriting has a wildcard host, whose requests find their route late if each host has its own scope.
const rewriting = `{kind: HTTPRoute, metadata: {namespace: shop, name: moved}, spec: {parentRefs: [{name: web}], hostnames: [moved, "*.moved"], rules: [{
  filters: [{type: URLRewrite, urlRewrite: {hostname: inner, path: {type: ReplaceFullPath, replaceFullPath: /inner}}}], backendRefs: [{name: cart, port: 80}]}]}}`

// tapped collects what a tap reports.
type tapped struct {
	r      *rig
	reader *tap.Reader
	lines  []string
}

func (r *rig) tap(f tap.Filter) *tapped {
	t := &tapped{r: r, reader: tap.NewReader(f)}
	t.reader.SetSources(map[string]*inspect.Client{"proxy": inspect.NewClient(r.config.InspectSocket)})
	r.t.Cleanup(t.reader.Close)
	t.poll()
	return t
}

// poll returns the lines so far, sorted.
func (t *tapped) poll() []string {
	b, err := t.reader.Poll(t.r.t.Context())
	must.NoError(t.r.t, err)
	for _, q := range b.Requests {
		if q.DurationMs <= 0 || q.Time.IsZero() || q.Time.After(time.Now()) || q.Gateway != "shop/web" || q.RouteKind != "HTTPRoute" {
			t.r.t.Errorf("incomplete request: %+v", q)
		}
		t.lines = append(t.lines, fmt.Sprintf("%s %s%s %d failed=%t %s>%s:%d %s %s [%s]", q.Method, q.Authority, q.Path, q.Status, q.Failed, q.Route, q.Service, q.Port, q.Endpoint, q.Security, q.Reason))
	}
	for _, gap := range b.Incomplete {
		t.lines = append(t.lines, gap.Message)
	}
	return slices.Sorted(slices.Values(t.lines))
}

// awaitStart sends requests until one is reported, because the workers get the runtime key after the admin API has answered.
func (t *tapped) awaitStart(host, path string) {
	wait.Contains(t.r.t, host+path, func() string {
		t.r.post(host, path)
		return strings.Join(t.poll(), "\n")
	}, wait.Pause(100*time.Millisecond))
}

// expect ignores the requests of awaitStart.
func (t *tapped) expect(want ...string) {
	t.r.t.Helper()
	slices.Sort(want)
	wait.For(t.r.t, "the tap has the requests", func() error {
		diff := cmp.Diff(want, slices.DeleteFunc(t.poll(), func(line string) bool { return strings.Contains(line, "/start") }))
		return wait.Expect(diff == "", "-want +got:\n%s", diff)
	})
}

// send sends a request that a Go client would change.
func (r *rig) send(line, host string) {
	conn := must.Get(new(net.Dialer).DialContext(r.t.Context(), "tcp", fmt.Sprint("127.0.0.1:", r.port)))(r.t)
	defer conn.Close()
	fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer secret\r\nUser-Agent: \xff\r\nX-Envoy-Original-Path: /secret\r\n\r\n", line, host)
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	must.NoError(r.t, err)
	must.NoError(r.t, resp.Body.Close())
}

func TestProxyReportsSingleRequests(t *testing.T) {
	r := start(t)
	a := r.startPod("a", "a")
	r.apply(a.manifest("True"), service("cart", "http", a), service("other", "http", a), service("empty", "http"), rewriting)
	r.reach("cart", a.meshed("http/1.1"))
	listeners := func() string { return r.page(r.config.AdminSocket, "/stats?filter=listener_(added|modified|in_place)") }
	before, _, _ := strings.Cut(listeners(), "map[")

	failures := r.tap(tap.Filter{Service: "shop/cart", Status: "5xx"})
	empty := r.tap(tap.Filter{Route: "shop/empty", Status: "503"})
	empty.awaitStart("empty", "/start")
	all, moved := r.tap(tap.Filter{Service: "shop/cart"}), r.tap(tap.Filter{RouteKind: "HTTPRoute", Route: "shop/moved"})
	all.awaitStart("cart", "/start")
	top := inspect.NewClient(r.config.InspectSocket)
	defer top.Close()
	wait.Contains(t, "shop/other", func() string { // its key is in the same runtime layer
		r.post("other", "/")
		return r.recorded(top)
	})

	r.post("cart", "/fail?token=secret")
	r.post("empty", "/")
	r.send("GET /a;jsessionid=secret/b;c=secret?secret", "cart")
	r.send("GET http://user:secret@cart/absolute", "cart")
	r.send("GET /"+strings.Repeat("x", 5000), "cart")
	r.send("GET /outer?secret", "moved")
	r.send("GET /late?secret", "a.moved")
	via := fmt.Sprintf(">shop/cart:80 %s:%d mTLS []", a.ip, mesh.InboundPort)
	failed := "POST cart/fail 503 failed=true shop/cart" + via
	rewritten := []string{"GET moved/outer 200 failed=false shop/moved" + via, "GET a.moved/late 200 failed=false shop/moved" + via}
	all.expect(append([]string{
		failed, "GET cart/a/b 200 failed=false shop/cart" + via, "GET cart/absolute 200 failed=false shop/cart" + via,
		"GET cart/" + strings.Repeat("x", 511) + "… 200 failed=false shop/cart" + via,
	}, rewritten...)...)
	moved.expect(rewritten...)
	failures.expect(failed)
	empty.expect("POST empty/ 503 failed=true shop/empty>shop/empty:80   [no healthy upstream]")
	if after := listeners(); !strings.HasPrefix(after, before) {
		t.Errorf("the taps have changed a listener: %s, then %s", before, after)
	}

	// So many hosts give each its own scope.
	var hosts []string
	for n := range 200 {
		hosts = append(hosts, fmt.Sprintf(`{kind: HTTPRoute, metadata: {namespace: shop, name: h%[1]d}, spec: {parentRefs: [{name: web}], hostnames: [h%[1]d]}}`, n))
	}
	r.apply(hosts...)
	wait.Contains(t, "aether.miss", func() string { return r.page(r.config.AdminSocket, "/config_dump?resource=dynamic_listeners") })
	r.stopStreams()
	r.stopEnvoy() // the next Envoy starts without the runtime key
	r.startEnvoy()
	moved.awaitStart("moved", "/start/again")
	wait.Contains(t, "requests may be missing", func() string { return strings.Join(moved.poll(), "\n") })
	moved.lines = nil
	r.send("GET /outer?secret", "moved")
	r.send("GET /late?secret", "a.moved")
	moved.expect(rewritten...)

	for _, one := range []*tapped{failures, empty, all, moved} {
		one.reader.Close()
	}
	wait.Until(t, "Envoy stops streaming", func() bool { return !strings.Contains(r.page(r.config.AdminSocket, "/runtime"), "aether.tap") })
}
