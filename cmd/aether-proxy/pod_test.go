package main

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aether.io/aether/internal/proxy/drain"
	"aether.io/aether/test/framework/wait"
)

const testTimeout = 30 * time.Second

// arguments returns a proxy's required flags, with all files in one temporary directory. No controller
// or Envoy is running.
func arguments(t *testing.T, more ...string) []string {
	t.Helper()
	dir, err := os.MkdirTemp("", "ap") //nolint:usetesting // t.TempDir is too long for a socket path
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	controller := httptest.NewServer(http.NotFoundHandler()) // plain HTTP, so every handshake fails
	t.Cleanup(controller.Close)
	endpoint := "https://" + controller.Listener.Addr().String()
	at := func(name string) string { return filepath.Join(dir, name) }
	return append([]string{
		"--discovery-endpoint=" + endpoint, "--discovery-bootstrap-endpoint=" + endpoint,
		"--discovery-server-id=spiffe://cluster.local/ns/aether-system/sa/aether-controller", "--proxy-id=pod-1", "--scope=shared",
		"--discovery-sa-token-path=" + at("token"), "--discovery-ca-bundle-path=" + at("ca.crt"),
		"--xds-socket=" + at("xds.sock"), "--envoy-admin-socket=" + at("admin.sock"), "--envoy-bootstrap=" + at("envoy.json"),
		"--last-good-dir=" + at("last-good"), "--drain-socket=" + at("drain.sock"),
	}, more...)
}

// address returns a free loopback address.
func address(t *testing.T) string {
	t.Helper()
	var lc net.ListenConfig
	l, err := lc.Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().String()
}

// dial returns an error unless a server accepts connections at address.
func dial(t *testing.T, network, address string) error {
	t.Helper()
	var d net.Dialer
	c, err := d.DialContext(t.Context(), network, address)
	if err != nil {
		return err
	}
	return c.Close()
}

func get(t *testing.T, address, path string) (code int, body string) {
	t.Helper()
	client := &http.Client{Timeout: testTimeout, Transport: &http.Transport{DisableKeepAlives: true}}
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+address+path, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := client.Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return resp.StatusCode, string(text)
}

func TestEndpointsFromStartupToDrain(t *testing.T) {
	health, metrics := address(t), address(t)
	_, inspect, _ := net.SplitHostPort(address(t))
	args := arguments(t, "--inspect-port="+inspect, "--health-probe-bind-address="+health, "--metrics-bind-address="+metrics, "--drain-delay=10ms")
	ctx, stop := context.WithCancel(context.Background())
	cmd := root()
	cmd.SetArgs(args)
	cmd.SetErr(io.Discard)
	done := make(chan error, 1)
	go func() { done <- cmd.ExecuteContext(ctx) }()
	var socket string
	for _, a := range args {
		if path, ok := strings.CutPrefix(a, "--drain-socket="); ok {
			socket = path
		}
	}
	// The servers start concurrently, so wait for each of them.
	wait.For(t, "the servers start", func() error {
		code, body := get(t, health, "/startz")
		err := errors.Join(dial(t, "tcp", metrics), dial(t, "unix", socket))
		return wait.Expect(code == http.StatusOK && err == nil, "/startz: %d %s; other servers: %v", code, body, err)
	})
	for path, want := range map[string]struct {
		code int
		text string
	}{
		"/healthz": {http.StatusOK, "ok"},
		"/readyz":  {http.StatusServiceUnavailable, `"reason":"NoIdentity"`},
		"/drain":   {http.StatusNotFound, ""}, // a drain cannot be started over the network
	} {
		if code, body := get(t, health, path); code != want.code || !strings.Contains(body, want.text) {
			t.Errorf("%s: %d %s, want %d with %q", path, code, body, want.code, want.text)
		}
	}
	code, body := get(t, metrics, "/metrics")
	for _, want := range []string{"\naether_envoy_metrics_up 0\n", "\ncoxswain_discovery_client_state{state=\"NotReady\"} 1\n", "\naether_drain_phase 0\n"} {
		if code != http.StatusOK || !strings.Contains(body, want) {
			t.Errorf("/metrics: %d, has no %q", code, want)
		}
	}

	drained := make(chan string, 1)
	go func() { // the kubelet runs Envoy's preStop hook concurrently
		_, body := get(t, health, drain.DonePath)
		drained <- body
	}()
	ask := root()
	ask.SetArgs([]string{"drain", "--drain-socket=" + socket, "--timeout=" + testTimeout.String()})
	if err := ask.ExecuteContext(t.Context()); err != nil {
		t.Fatal(err)
	}
	if body := <-drained; !strings.HasPrefix(body, "drained after ") {
		t.Errorf("/drained: %s", body)
	}
	if code, body := get(t, health, "/readyz"); code != http.StatusServiceUnavailable || !strings.Contains(body, `"reason":"Draining"`) {
		t.Errorf("/readyz: %d %s", code, body)
	}
	stop()
	if err := <-done; err != nil {
		t.Errorf("the proxy exited with %v", err)
	}
}

func TestInvalidFlagsAreRejected(t *testing.T) {
	for name, c := range map[string]struct {
		more []string
		want string
	}{
		"no inspection endpoint":               {nil, "inspect-socket inspect-port"},
		"two inspection endpoints":             {[]string{"--inspect-port=8083", "--inspect-socket=/s"}, "inspect-port inspect-socket"},
		"port zero":                            {[]string{"--inspect-port=0"}, "--inspect-port 0"},
		"an address without a colon":           {[]string{"--inspect-port=8083", "--metrics-bind-address=8080"}, "--metrics-bind-address"},
		"a host name instead of an IP address": {[]string{"--inspect-port=8083", "--health-probe-bind-address=localhost:80"}, "--health-probe-bind-address"},
		"a probe address without an IP":        {[]string{"--inspect-port=8083", "--envoy-probe-bind-address=:8084"}, "--envoy-probe-bind-address"},
		"a memory limit in the wrong unit":     {[]string{"--inspect-port=8083", "--envoy-memory-limit=512"}, "--envoy-memory-limit: 512 bytes"},
		"a delay equal to the timeout":         {[]string{"--inspect-port=8083", "--drain-delay=45s"}, "--drain-timeout"},
	} {
		t.Run(name, func(t *testing.T) {
			cmd := root()
			cmd.SetArgs(arguments(t, c.more...))
			err := cmd.ExecuteContext(t.Context())
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want it to name %q", err, c.want)
			}
		})
	}
}

func TestDrainFailsWithoutRunningProxy(t *testing.T) {
	cmd := root()
	cmd.SetArgs([]string{"drain", "--drain-socket=" + filepath.Join(t.TempDir(), "none")})
	if err := cmd.ExecuteContext(t.Context()); err == nil {
		t.Error("drain succeeded without a running proxy")
	}
}
