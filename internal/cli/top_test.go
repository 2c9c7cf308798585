package cli

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/statedir"
)

// fakeProxy serves a standalone proxy's traffic page, which gains 30 requests in 10 s with each reading.
func fakeProxy(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	d, err := statedir.Of(dir)
	if err != nil {
		t.Fatal(err)
	}
	var readings atomic.Uint64
	servePages(t, d.ProxySocket(), map[string]inspect.Page{
		inspect.TrafficPath: func(*http.Request) (any, error) {
			n := readings.Add(1)
			flow := inspect.Flow{Gateway: "edge/web", RouteKind: "HTTPRoute", Route: "shop/cart", Service: "shop/cart", Port: 80}
			return inspect.Traffic{Elapsed: time.Duration(n) * 10 * time.Second, Series: []inspect.Series{{Flow: flow, Count: 30 * n}}}, nil
		},
	})
	return dir
}

func TestTopReadsAStandaloneProxy(t *testing.T) {
	o := topOptions{at: target{Selector: instance.Selector{StateDir: fakeProxy(t)}, output: "json"}, filter: top.Filter{NoServices: true}, once: true}
	var out strings.Builder
	if err := o.run(t.Context(), &out); err != nil {
		t.Fatal(err)
	}
	var r top.Report
	if err := json.Unmarshal([]byte(out.String()), &r); err != nil || len(r.Routes) != 1 || r.Routes[0].RequestsPerSecond != 3 || r.Services != nil {
		t.Errorf("got %s %v, want only a route with 3 requests per second", &out, err)
	}
}

func TestTopRejectsBadInput(t *testing.T) {
	for args, want := range map[string]string{
		"top pods":                       "use routes or services",
		"top --interval 10ms":            "between 1s and 1m",
		"top --interval 2m":              "between 1s and 1m",
		"top -n Shop":                    `--namespace "Shop"`,
		"top -o yaml":                    "use -o json",
		"top --state-dir " + t.TempDir(): "no instance is running",
	} {
		wantError(t, args, want)
	}
}
