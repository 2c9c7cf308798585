//go:build component

package envoy_test

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"syscall"
	"testing"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/test/framework/wait"
)

// serveEmptyListener adds a listener that answers 404, and returns its port.
func (r *rig) serveEmptyListener(t *testing.T) uint32 {
	t.Helper()
	port := freePort(t)
	r.serve(t, envoy.Runtime{}, envoy.Scope{Table: "web", Host: "*"}, envoy.Listener{
		Name: "web", Address: "127.0.0.1", Port: port, Chains: []envoy.Chain{{Name: "web"}},
	})
	r.awaitListener(t, port)
	return port
}

// holdConnection opens a connection that stays idle until the test ends.
func holdConnection(t *testing.T, port uint32) {
	t.Helper()
	conn, err := net.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
}

func TestProbesAdminAndXDSBypassOverload(t *testing.T) {
	for name, tt := range map[string]struct {
		memory, connections uint64
		metric              string
	}{
		"a full heap":          {1 << 20, 1000, "envoy_overload_envoy_resource_monitors_fixed_heap_pressure"},
		"the connection limit": {0, 1, "envoy_listener_downstream_global_cx_overflow"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			probe := netip.MustParseAddrPort(fmt.Sprintf("127.0.0.1:%d", freePort(t)))
			r := newRig(t, func(c *bootstrap.Config) {
				c.MemoryLimit, c.MaxConnections, c.ProbeAddress = tt.memory, tt.connections, probe
			})
			port := r.serveEmptyListener(t)
			wait.Until(t, "rejected connections", func() bool {
				holdConnection(t, port)
				return status(port, "a.example") == 0 && strings.Contains(r.get("/stats/prometheus?usedonly"), tt.metric)
			}, wait.Dump(func() string { return r.get("/stats") }))

			for path, want := range map[string]int{bootstrap.ProbePath: http.StatusOK, "/config_dump": http.StatusNotFound} {
				resp, err := (&http.Client{Timeout: waitTimeout}).Get("http://" + probe.String() + path)
				if err != nil {
					t.Fatal(err)
				}
				_ = resp.Body.Close()
				if resp.StatusCode != want {
					t.Errorf("%s on the probe port: %s, want %d", path, resp.Status, want)
				}
			}
			if stats := r.get(fmt.Sprintf("/stats?filter=probe|_%d", probe.Port())); stats != "" {
				t.Errorf("probes count as traffic:\n%s", stats)
			}
			r.serve(t, cluster("ns/late/80", envoy.HTTP1)...)
			wait.Contains(t, "ns/late/80", func() string { return r.get("/clusters") })
		})
	}
}

func TestWorkersGetEqualConnections(t *testing.T) {
	const each = 100
	r := newRig(t)
	port := r.serveEmptyListener(t)
	for range 2 * each {
		holdConnection(t, port)
	}
	wait.Until(t, "an even spread", func() bool {
		const gauge = "listener.127.0.0.1_%d.worker_%d.downstream_cx_active"
		// The connection that detected the listener may close late.
		return min(r.stat(t, fmt.Sprintf(gauge, port, 0)), r.stat(t, fmt.Sprintf(gauge, port, 1))) >= each-1
	}, wait.Dump(func() string { return r.get("/stats?filter=downstream_cx_active") }))
}

// Silence would look like a freeze, and restart an Envoy that is waiting for its first configuration.
func TestProbesAreRefusedUntilWorkersStart(t *testing.T) {
	var socket string
	r := newRig(t, func(c *bootstrap.Config) {
		socket = c.AdminSocket + ".probe"
		c.ProbeSocket, c.XDSSocket = socket, c.XDSSocket+".absent"
	})
	wait.Contains(t, "INITIALIZING", func() string { return r.get("/ready") })
	if _, err := net.Dial("unix", socket); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("got %v, want a refused connection", err)
	}
}
