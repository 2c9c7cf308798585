//go:build cluster

// Package overload_test overloads a standalone instance on loopback, with Envoy under a real memory
// limit. It needs root to create cgroups.
package overload_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const (
	memoryLimit = 128 << 20
	waitTimeout = time.Minute
	host        = "shop.example.com"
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
  listeners: [{name: https, protocol: HTTPS, port: %d, tls: {certificateRefs: [{name: shop}]}}]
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
endpoints: [{addresses: [127.0.0.1]}]
`

// gateway is an instance with an HTTPS listener, whose Envoy runs in a cgroup.
type gateway struct {
	*instance.Instance
	cgroup
	address string
	tls     *tls.Config
}

// start limits Envoy to memoryLimit, and tells Aether that the limit is declared.
func start(t *testing.T, declared int) gateway {
	t.Helper()
	backend := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { _, _ = io.Copy(io.Discard, r.Body) }))
	t.Cleanup(backend.Close)
	ca := keypair.Authority(t, "ca", nil)
	pair := keypair.New(t, &x509.Certificate{DNSNames: []string{host}}, ca)
	port, dir := freeport.One(t), t.TempDir()
	text := fmt.Appendf(nil, manifests, port, pair.CertPEM(), pair.KeyPEM(t), backend.Listener.Addr().(*net.TCPAddr).Port)
	must.NoError(t, os.WriteFile(filepath.Join(dir, "all.yaml"), text, 0o600))

	group := newCgroup(t, memoryLimit)
	in, err := instance.Start(t.Context(), instance.Config{
		Aetherctl: programs.Path(t, "aetherctl"), Envoy: group.wrap(t, programs.Envoy(t)),
		Dir: dir, StateDir: filepath.Join(t.TempDir(), "state"), Args: []string{"--drain=0", fmt.Sprint("--envoy-memory-limit=", declared)},
	})
	must.NoError(t, err)
	t.Cleanup(func() {
		t.Logf("peak memory in bytes: %d", group.peakMemory())
		if t.Failed() {
			t.Log(in.Dump())
		}
		must.NoError(t, in.Stop())
	})
	g := gateway{in, group, fmt.Sprint("127.0.0.1:", port), &tls.Config{RootCAs: ca.Pool(), ServerName: host, CurvePreferences: []tls.CurveID{tls.X25519}}}
	wait.Until(t, "the gateway serves", g.serves)
	return g
}

func (g gateway) serves() bool {
	client := http.Client{Timeout: waitTimeout, Transport: &http.Transport{TLSClientConfig: g.tls, DisableKeepAlives: true}}
	resp, err := client.Get("https://" + g.address)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	return resp.StatusCode == http.StatusOK
}

func TestOverload(t *testing.T) {
	for name, send := range map[string]load{"idle connections": idleConnections, "HTTP1 uploads": slowUploads(false), "HTTP2 uploads": slowUploads(true)} {
		t.Run(name+" kill an unprotected Envoy", func(t *testing.T) {
			g := start(t, 0)
			pid, err := g.PID("envoy")
			must.NoError(t, err)
			send(t.Context(), g.address, g.tls)
			// At the limit, the kernel can evict Envoy's code repeatedly instead of killing it. Envoy then
			// stops answering probes, and aetherctl kills it.
			wait.Until(t, "Envoy is killed at its memory limit", func() bool {
				return g.oomKilled(t) || g.peakMemory() >= memoryLimit*99/100 && !instance.Alive(pid)
			})
		})
		t.Run(name+" are shed", func(t *testing.T) {
			g := start(t, memoryLimit)
			pid, err := g.PID("envoy")
			must.NoError(t, err)
			send(t.Context(), g.address, g.tls)
			wait.Until(t, "the gateway recovers while the clients hold on", g.serves)
			if g.oomKilled(t) || !instance.Alive(pid) {
				t.Fatalf("Envoy exited; OOM-killed: %t", g.oomKilled(t))
			}
			admin := envoyadmin.New(g.State.AdminSocket())
			defer admin.Close()
			wait.Until(t, "metrics show the overload", func() bool {
				shed, _ := admin.Counters(t.Context(), `overload.*(count|reject|close)$`)
				t.Log(shed)
				return len(shed) > 0
			})
		})
	}
}
