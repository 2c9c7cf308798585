//go:build cluster

package sharedlimit_test

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const (
	port = 8080
	// quota is the daily limit for each key on the routes "quota" and "local".
	quota = 40
	// rate is the limit per second on the route "rate".
	rate = 20
)

func route(name, limits string) string {
	return fmt.Sprintf(`---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: %[1]s}
spec:
  parentRefs: [{name: web}]
  hostnames: [%[1]s.example.com, www.%[1]s.example.com]
  rules: [{backendRefs: [{name: shop, port: 80}]}]
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: %[1]s}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: %[1]s}]
  rateLimits: [%[2]s]
`, name, limits)
}

// proxy is a standalone instance.
type proxy struct {
	*instance.Instance
	url string
}

// startProxy serves the example and further routes with the programs in a directory.
func startProxy(t *testing.T, bin string, v *valkey, installation string) proxy {
	t.Helper()
	dir, offset := t.TempDir(), must.Get(freeport.Offset(port))(t)
	perKey := fmt.Sprintf("requests: %d, unit: Day, per: Header, header: X-Key", quota)
	routes := route("quota", "{shared: true, "+perKey+"}") + route("local", "{"+perKey+"}") +
		route("rate", fmt.Sprintf("{shared: true, requests: %d, unit: Second, per: ClientAddress}", rate)) +
		route("both", "{shared: true, requests: 10, unit: Day}, {shared: true, requests: 2, unit: Day, per: Header, header: X-Key}")
	must.NoError(t, os.CopyFS(dir, os.DirFS("../../../examples/shared-rate-limit")))
	must.NoError(t, os.WriteFile(filepath.Join(dir, "routes.yaml"), []byte(routes), 0o600))
	must.NoError(t, os.WriteFile(filepath.Join(dir, "secret.yaml"), []byte(v.secret(t, password, v.ca)), 0o600))
	backend := must.Get(instance.StartBackend("shop", 0))(t)
	t.Cleanup(backend.Close)
	backends := filepath.Join(dir, "backends.yaml")
	moved := strings.ReplaceAll(string(must.Get(os.ReadFile(backends))(t)), "18081", fmt.Sprint(backend.Port))
	must.NoError(t, os.WriteFile(backends, []byte(moved), 0o600))
	const flag = "--controller-flag=--rate-limit-store"
	in := must.Get(instance.Start(t.Context(), instance.Config{
		Aetherctl: filepath.Join(bin, "aetherctl"), Envoy: programs.Envoy(t), Dir: dir, StateDir: t.TempDir(), Offset: offset,
		Args: []string{"--debug", "--drain=0", flag + "=" + v.Options().Addr, flag + "-secret=valkey", flag + "-timeout=900ms", flag + "-installation=" + installation},
	}))(t)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(in.Dump())
		}
		in.Stop()
	})
	return proxy{in, fmt.Sprint("http://127.0.0.1:", port+offset)}
}

// admits sends a request. Any status but 200 and 429 fails the test.
func (p proxy) admits(t *testing.T, host, key string) bool {
	request := must.OrPanic(http.NewRequestWithContext(t.Context(), http.MethodGet, p.url, http.NoBody))
	request.Host = host + ".example.com"
	request.Header.Set("X-Key", key)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Error(err)
		return false
	}
	defer response.Body.Close()
	limited := response.StatusCode == http.StatusTooManyRequests && response.Header.Get("Retry-After") != ""
	if response.StatusCode != http.StatusOK && !limited {
		t.Errorf("%s answers %s with %v", host, response.Status, response.Header)
	}
	return response.StatusCode == http.StatusOK
}

func (p proxy) aetherctl(t *testing.T, args ...string) string {
	t.Helper()
	out, _ := exec.Command(programs.Path(t, "aetherctl"), append(args, "--state-dir", p.State.Root())...).CombinedOutput()
	return string(out)
}

// check returns the state and the reason of the proxy's check of the store.
func (p proxy) check(t *testing.T) string {
	client := inspect.NewClient(p.State.ProxySocket())
	defer client.Close()
	var state health.State
	err := client.Get(t.Context(), inspect.ReadyPath, &state)
	for _, c := range state.Checks {
		if c.Name == fleet.CheckRateLimitStore {
			return c.State + ": " + c.Reason
		}
	}
	return fmt.Sprint("no check: ", err)
}

func metrics(t *testing.T, socket string) string {
	t.Helper()
	client := inspect.NewClient(socket)
	defer client.Close()
	return string(must.Get(client.GetText(t.Context(), inspect.MetricsPath, 1<<24))(t))
}

type proxies []proxy

func newKey() string { return "CanaryKey" + rand.Text() }

// expect sends n requests to each proxy in parallel, and compares the number of admitted ones.
func (all proxies) expect(t *testing.T, host, key string, n, want int) {
	t.Helper()
	var admitted atomic.Int64
	var group sync.WaitGroup
	for _, p := range all {
		group.Go(func() {
			for range n {
				if p.admits(t, host, key) {
					admitted.Add(1)
				}
			}
		})
	}
	group.Wait()
	if got := int(admitted.Load()); got != want {
		t.Errorf("%s admitted %d of %d requests with the key %.20q, want %d", host, got, n*len(all), key, want)
	}
}

func (all proxies) await(t *testing.T, check string) {
	t.Helper()
	for _, p := range all {
		wait.Contains(t, check, func() string { return p.check(t) }, wait.Timeout(time.Minute))
	}
}

func (all proxies) expectShared(t *testing.T) {
	t.Helper()
	all.await(t, "ok: ")
	all.expect(t, "quota", newKey(), quota, quota)
	wait.For(t, "a status without the problem", func() error {
		status := all[0].aetherctl(t, "status")
		return wait.Expect(strings.Contains(status, "TrafficPolicy") && !strings.Contains(status, "RateLimitStore"), "%s", status)
	})
}

// expectFallback sends no request until the failure is reported.
func (all proxies) expectFallback(t *testing.T, reason string) {
	t.Helper()
	all.await(t, reason)
	wait.Contains(t, reason, func() string { return all[0].aetherctl(t, "status") })
	wait.Contains(t, "\naether_rate_limit_store_failing 1", func() string { return metrics(t, all[0].State.ProxySocket()) })
	wait.Contains(t, "\naether_rate_limit_unshared_proxies 1", func() string { return metrics(t, all[0].State.ControllerSocket()) })
	all.expect(t, "quota", newKey(), quota+5, quota*len(all))
}

func (all proxies) write(t *testing.T, file, text string) {
	t.Helper()
	for _, p := range all {
		must.Get(p.Write(file, text))(t)
	}
}
