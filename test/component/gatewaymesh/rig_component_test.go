//go:build component

// Package gatewaymesh_test runs a gateway proxy and a real Envoy in front of TLS servers that stand in for
// the mesh's inbound port. The routing graph and the discovery stream are real too.
package gatewaymesh_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spiffe/go-spiffe/v2/spiffeid"

	"aether.io/aether/internal/discovery/cache"
	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/discovery/server"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/telemetry"
	"aether.io/aether/internal/proxy"
	"aether.io/aether/internal/proxy/core"
	"aether.io/aether/internal/proxy/drain"
	"aether.io/aether/internal/routing"
	"aether.io/aether/test/framework/controller"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/spireagent"
	"aether.io/aether/test/framework/wait"
)

const timeout = time.Minute

const gateway = `
{kind: Namespace, metadata: {name: shop, labels: {aether.io/managed: "true"}}}
---
{kind: GatewayClass, metadata: {name: aether}, spec: {controllerName: aether}}
---
{kind: Gateway, metadata: {namespace: shop, name: web}, spec: {gatewayClassName: aether, listeners: [{name: http, protocol: HTTP, port: %d}]}}
`

// rig is a control plane with one proxy.
type rig struct {
	t       *testing.T
	ca      *controller.Controller // issues SVIDs
	graph   *routing.Graph
	cache   *cache.Cache
	streams *server.Server
	config  proxy.Config
	port    int // the Gateway's port
	client  *http.Client

	stopStreams, stopProxy, stopEnvoy func()
}

func start(t *testing.T) *rig {
	t.Helper()
	return startWith(t, nil)
}

// startWith uses SPIRE for the mesh, unless spire is nil.
func startWith(t *testing.T, spire *spireagent.Agent) *rig {
	t.Helper()
	domain := controller.TrustDomain
	if spire != nil {
		domain = spireagent.TrustDomain
	}
	r := &rig{t: t, ca: controller.New(t), cache: cache.New(cache.Config{}), port: freeport.One(t)}
	r.client = &http.Client{Timeout: timeout, Transport: &http.Transport{MaxIdleConnsPerHost: 8}}
	t.Cleanup(r.client.CloseIdleConnections)
	dir, err := os.MkdirTemp("", "ae") //nolint:usetesting // Unix socket paths are limited to 107 bytes
	must.NoError(r.t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	r.graph, err = routing.New(routing.Config{
		ControllerName: "aether", ReleaseNamespace: "aether-system", Address: "127.0.0.1", Mesh: true, TrustDomain: domain,
	})
	must.NoError(r.t, err)
	r.config = proxy.Config{Scope: scope.SharedPool(), Drain: drain.Timing{Timeout: time.Second}, Config: core.Config{
		BootstrapEndpoint: r.ca.Bootstrap.Endpoint(), TokenPath: r.ca.TokenPath(), BundlePath: r.ca.BundlePath(),
		TrustDomain: spiffeid.RequireTrustDomainFromString(controller.TrustDomain), ServerID: spiffeid.RequireFromString(controller.ServerID),
		PodName: "proxy", NodeID: "proxy", ClusterName: "test",
		XDSSocket: filepath.Join(dir, "xds.sock"), AdminSocket: filepath.Join(dir, "admin.sock"), InspectSocket: filepath.Join(dir, "inspect.sock"),
		EnvoyBootstrapPath: filepath.Join(dir, "boot.json"), LastGoodDir: filepath.Join(dir, "last-good"),
		Log: slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn})),
	}}
	if spire != nil {
		r.config.SPIRETrustDomain, r.config.SPIRESocket = spiffeid.RequireTrustDomainFromString(domain), spire.Address
	}
	r.startStreams()
	r.startProxy()
	r.startEnvoy()
	r.cache.SetSynced()
	r.apply(fmt.Sprintf(gateway, r.port))
	return r
}

// background runs a component until the test ends or stop is called.
func (r *rig) background(run func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(r.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := run(ctx); err != nil && ctx.Err() == nil {
			r.t.Error(err)
		}
	})
	stop = func() { cancel(); running.Wait() }
	r.t.Cleanup(stop)
	return stop
}

func (r *rig) startStreams() {
	c := r.config
	own, err := identity.New(identity.Config{Endpoint: c.BootstrapEndpoint, TokenPath: c.TokenPath, BundlePath: c.BundlePath, TrustDomain: c.TrustDomain, ServerID: c.ServerID})
	must.NoError(r.t, err)
	r.ca.Answer(r.ca.AnswerForPod(controller.ServerID, "", time.Hour))
	r.background(own.Run)
	wait.Contains(r.t, "true", func() string { return fmt.Sprint(own.Current() != nil, own.Failure()) })
	r.ca.Answer(r.ca.AnswerForPod(controller.ProxyID, c.PodName, time.Hour))

	r.streams, err = server.New(server.Config{
		TrustDomain: c.TrustDomain, Authorizer: server.Rule{TrustDomain: c.TrustDomain, ReleaseNamespace: "aether-system"},
		Subscribe: func(ctx context.Context, s scope.Scope, p fleet.Peer, have snapshot.ClientState, superseded func()) (server.Subscription, error) {
			return r.cache.Subscribe(ctx, s, p, have, superseded)
		},
	})
	must.NoError(r.t, err)
	l, err := new(net.ListenConfig).Listen(r.t.Context(), "tcp", fmt.Sprint("127.0.0.1:", freeport.One(r.t)))
	must.NoError(r.t, err)
	r.config.DiscoveryEndpoint = "https://" + l.Addr().String()
	r.stopStreams = r.background(func(ctx context.Context) error { return r.streams.Serve(ctx, l, own.ServerTLS()) })
}

func (r *rig) startProxy() {
	c := r.config
	var err error
	c.Metrics = prometheus.NewRegistry()
	c.Telemetry, err = telemetry.New(telemetry.Config{Service: "aether-proxy"})
	must.NoError(r.t, err)
	r.stopProxy = r.background(func(ctx context.Context) error { return proxy.Run(ctx, c) })
	wait.Contains(r.t, "200 ", func() string { return r.page(c.InspectSocket, "/v1/resources") })
}

func (r *rig) startEnvoy() {
	envoy := programs.Envoy(r.t)
	r.stopEnvoy = r.background(func(ctx context.Context) error {
		cmd := exec.CommandContext(ctx, envoy, "--config-path", r.config.EnvoyBootstrapPath, "--log-level", "error", "--concurrency", "2", "--disable-hot-restart")
		cmd.SysProcAttr, cmd.Stderr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}, r.t.Output()
		return cmd.Run()
	})
}

// apply passes YAML documents to the routing graph, and waits until the proxy has acknowledged the result.
func (r *rig) apply(manifests ...string) {
	r.t.Helper()
	changes := controlplane.Changes(r.t, manifests...)
	r.cache.Publish(r.graph.Apply(changes).Resources, resource.Watermark{})
	wait.Contains(r.t, r.cache.Version(scope.SharedPool())+" [] []", func() string {
		for _, p := range r.cache.Proxies() {
			return fmt.Sprint(p.Version, " ", p.Pending, " ", p.Refused)
		}
		return "no proxy"
	})
}

// post sends a request that Envoy may retry only if no backend received it. It claims a client identity.
// The result is the status code, the body and the response headers, or the error.
func (r *rig) post(host, path string) string {
	return do(r.t.Context(), r.client, http.MethodPost, fmt.Sprintf("http://127.0.0.1:%d%s", r.port, path), host)
}

// page reads a page from a Unix socket.
func (r *rig) page(socket, path string) string {
	return do(r.t.Context(), &http.Client{Timeout: timeout, Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		},
	}}, http.MethodGet, "http://localhost"+path, "localhost")
}

// do sends a request with further headers, given as pairs of name and value.
func do(ctx context.Context, client *http.Client, method, url, host string, headers ...string) string {
	var body io.Reader = http.NoBody
	if method == http.MethodPost {
		body = strings.NewReader("order")
	}
	q, err := http.NewRequestWithContext(ctx, method, url, body)
	if err != nil {
		return err.Error()
	}
	q.Host = host
	q.Header.Set("X-Forwarded-Client-Cert", "URI=spiffe://forged")
	for pair := range slices.Chunk(headers, 2) {
		q.Header.Set(pair[0], pair[1])
	}
	resp, err := client.Do(q)
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	return fmt.Sprintf("%d %s %v", resp.StatusCode, text, resp.Header)
}
