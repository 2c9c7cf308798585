//go:build component

package gatewaymesh_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// recorded returns the request counters on the proxy's inspection page, without their values.
func (r *rig) recorded(c *inspect.Client) string {
	var traffic inspect.Traffic
	must.NoError(r.t, c.Get(r.t.Context(), inspect.TrafficPath, &traffic))
	var lines []string
	for _, s := range traffic.Series {
		if s.Count > 0 {
			lines = append(lines, fmt.Sprintf("%s %q %s:%d failed=%t %q", s.Gateway, s.Route, s.Service, s.Port, s.Failed, s.Security))
		}
	}
	slices.Sort(lines)
	return strings.Join(slices.Compact(lines), "\n")
}

func TestProxyRecordsTrafficForTop(t *testing.T) {
	r := start(t)
	a, plain, impostor := r.startPod("a", "a"), r.startPod("plain", "plain"), r.startPod("impostor", "a")
	r.apply(a.manifest("True"), plain.manifest("False"), impostor.manifest("True"), service("mixed", "http", a, plain), service("wrong", "http", impostor))
	r.reach("mixed", a.meshed("http/1.1"))
	r.reach("mixed", plain.plain())
	r.reach("wrong", "503 ")
	c := inspect.NewClient(r.config.InspectSocket)
	defer c.Close()

	const want = `shop/web "" :0 failed=true ""
shop/web "shop/mixed" shop/mixed:80 failed=false "mTLS"
shop/web "shop/mixed" shop/mixed:80 failed=false "plaintext"
shop/web "shop/wrong" shop/wrong:80 failed=true ""`
	check := func() {
		wait.Contains(r.t, "<"+want+">", func() string {
			for _, host := range []string{"mixed", "wrong", "unknown"} {
				r.post(host, "/")
			}
			return "<" + r.recorded(c) + ">"
		})
	}
	check()

	r.stopEnvoy() // the next Envoy starts without the runtime key
	r.startEnvoy()
	r.reach("mixed", a.meshed("http/1.1"))
	check()
}
