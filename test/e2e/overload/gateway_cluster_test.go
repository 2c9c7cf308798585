//go:build cluster

// Package overload_test overloads a standalone instance on loopback, with Envoy under a real memory
// limit. It needs root to create cgroups.
package overload_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/memgroup"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const (
	memoryLimit = 128 << 20
	waitTimeout = time.Minute
	host        = "shop.example.com"
	otherHost   = "other.example.com"
	shedMetric  = "aether_proxy_shed_connections_total"
)

const manifests = `
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}
  listeners:
  - {name: https, protocol: HTTPS, port: %d, tls: {certificateRefs: [{name: shop}]}}
  - {name: http, protocol: HTTP, port: %d}
  - {name: tcp, protocol: TCP, port: %d}
---
apiVersion: v1
kind: Secret
metadata: {name: shop}
type: kubernetes.io/tls
stringData: {tls.crt: %q, tls.key: %q}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec: {parentRefs: [{name: web}], rules: [{backendRefs: [{name: shop, port: 80}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: other}
spec: {parentRefs: [{name: web}], hostnames: [` + otherHost + `], rules: [{backendRefs: [{name: shop, port: 80}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata: {name: shop}
spec: {parentRefs: [{name: web}], rules: [{backendRefs: [{name: shop, port: 80}]}]}
---
apiVersion: v1
kind: Service
metadata: {name: shop}
spec: {ports: [{port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: shop, labels: {kubernetes.io/service-name: shop}}
addressType: IPv4
ports: [{port: %d}]
endpoints: [{addresses: [%s]}]
`

func parameters(spec string) string {
	return "{apiVersion: config.aether.io/v1, kind: GatewayParameters, metadata: {name: web}, spec: {" + spec + "}}"
}

func TestMain(m *testing.M) {
	netns.Main()
	os.Exit(m.Run())
}

// gateway is an instance whose Envoy runs in a cgroup.
type gateway struct {
	*instance.Instance
	memgroup.Group
	address            string // of the HTTPS listener
	plainPort, tcpPort int
	tls                *tls.Config
}

// start tells Aether that the limit is declared, and limits Envoy to that or, if it is 0, to memoryLimit.
// others holds further manifests.
func start(t testing.TB, declared int, others ...string) gateway {
	t.Helper()
	backend, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must.NoError(t, err)
	flood.Serve(t, backend, &flood.Server{})
	return startWith(t, backend.Addr().(*net.TCPAddr), declared, others...)
}

// startWith is like start for a backend that is already running.
func startWith(t testing.TB, endpoint *net.TCPAddr, declared int, others ...string) gateway {
	t.Helper()
	ca := keypair.Authority(t, "ca", nil)
	pair := keypair.New(t, &x509.Certificate{DNSNames: []string{host}}, ca)
	port, plainPort, tcpPort, dir := freeport.One(t), freeport.One(t), freeport.One(t), t.TempDir()
	text := fmt.Appendf(nil, manifests, port, plainPort, tcpPort, pair.CertPEM(), pair.KeyPEM(t), endpoint.Port, endpoint.IP)
	for _, manifest := range others {
		text = fmt.Appendf(text, "---\n%s\n", manifest)
	}
	must.NoError(t, os.WriteFile(filepath.Join(dir, "all.yaml"), text, 0o600))
	must.NoError(t, os.WriteFile(filepath.Join(dir, "parameters.yaml"), []byte(parameters("")), 0o600))

	group := memgroup.New(t, max(memoryLimit, declared))
	in, err := instance.Start(t.Context(), instance.Config{
		Aetherctl: programs.Path(t, "aetherctl"), Envoy: group.Wrap(t, programs.Envoy(t)),
		Dir: dir, StateDir: filepath.Join(t.TempDir(), "state"), Args: []string{"--drain=0", fmt.Sprint("--envoy-memory-limit=", declared)},
	})
	must.NoError(t, err)
	t.Cleanup(func() {
		t.Logf("peak memory %d MiB", group.Peak()>>20)
		if t.Failed() {
			t.Log(in.Dump())
		}
		must.NoError(t, in.Stop())
	})
	g := gateway{
		Instance: in, Group: group, address: fmt.Sprint("127.0.0.1:", port), plainPort: plainPort, tcpPort: tcpPort,
		tls: &tls.Config{RootCAs: ca.Pool(), ServerName: host, CurvePreferences: []tls.CurveID{tls.X25519}},
	}
	wait.Until(t, "the gateway serves", g.serves)
	return g
}

func urlOf(port int) string { return fmt.Sprint("http://127.0.0.1:", port) }

func (g gateway) serves() bool {
	client := http.Client{Timeout: waitTimeout, Transport: &http.Transport{TLSClientConfig: g.tls, DisableKeepAlives: true}}
	resp, err := client.Get("https://" + g.address)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	return resp.StatusCode == http.StatusOK
}

// metric returns a metric of aether-proxy that has no labels.
func (g gateway) metric(t *testing.T, name string) float64 {
	t.Helper()
	proxy := inspect.NewClient(g.State.ProxySocket())
	defer proxy.Close()
	page, err := proxy.GetText(t.Context(), inspect.MetricsPath, 1<<20)
	must.NoError(t, err)
	line := regexp.MustCompile(`(?m)^` + name + ` (.*)`).FindSubmatch(page)
	if line == nil {
		t.Fatalf("the proxy has no metric %s", name)
	}
	return must.OrPanic(strconv.ParseFloat(string(line[1]), 64))
}

// shed returns the counters of closed connections and refused requests that are not 0.
func (g gateway) shed(t *testing.T) map[string]uint64 {
	t.Helper()
	admin := envoyadmin.New(g.State.AdminSocket())
	defer admin.Close()
	var counters map[string]uint64
	wait.For(t, "Envoy's counters", func() (err error) {
		counters, err = admin.Counters(t.Context(), `overload.*(stream.count|shed_load_count|reject|close)$`)
		return err
	})
	if n := g.metric(t, shedMetric); n > 0 {
		counters[shedMetric] = uint64(n)
	}
	return counters
}
