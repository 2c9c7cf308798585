package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/xds"
	"aether.io/aether/test/framework/freeport"
)

const table = "bench/web/8080"

// floor measures the lower bound: it applies ready-made routes directly to the xDS server, without a
// controller. It does not measure memory.
func floor(ctx context.Context, envoyPath string, backend, n, edits int) (footprint, error) {
	work, err := os.MkdirTemp("", "aether-floor-")
	if err != nil {
		return footprint{}, err
	}
	defer os.RemoveAll(work)
	port, err := freeport.Offset(0)
	if err != nil {
		return footprint{}, err
	}
	all, err := envoyResources(port, backend, n, false)
	if err != nil {
		return footprint{}, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	began := time.Now()
	server, stop, err := startEnvoy(ctx, work, envoyPath)
	if err != nil {
		return footprint{}, err
	}
	defer stop()
	var set resource.Set
	for _, r := range all {
		set.Add(r.Name, r.Hash)
	}
	if _, err := server.Apply(ctx, resource.Update{Version: set.Version(), Full: true, Changed: all}); err != nil {
		return footprint{}, err
	}
	if err := awaitStart(ctx, port, n); err != nil {
		return footprint{}, err
	}
	f := footprint{start: time.Since(began)}
	applied := make(chan error, 1)
	applied <- nil
	f.newRoute, err = measure(ctx, port, n, edits, func(i int) (time.Time, error) {
		r, err := scopeOf(i).Resource()
		if err := errors.Join(err, <-applied); err != nil {
			return time.Time{}, err
		}
		set.Add(r.Name, r.Hash)
		at := time.Now()
		go func() { // the route may serve before Apply returns
			_, err := server.Apply(ctx, resource.Update{Version: set.Version(), Changed: []*resource.Resource{r}})
			applied <- err
		}()
		return at, nil
	})
	return f, err
}

// startEnvoy runs a local xDS server and an Envoy fed by it.
func startEnvoy(ctx context.Context, work, path string) (*xds.Server, func(), error) {
	socket, admin, file := filepath.Join(work, "xds.sock"), filepath.Join(work, "admin.sock"), filepath.Join(work, "bootstrap.json")
	server, err := xds.New(xds.Config{Socket: socket, AdminSocket: admin})
	if err != nil {
		return nil, nil, err
	}
	text, err := bootstrap.New(bootstrap.Config{NodeID: "bench", Cluster: "bench", XDSSocket: socket, AdminSocket: admin})
	if err != nil {
		return nil, nil, err
	}
	if err := os.WriteFile(file, text, 0o600); err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	served := make(chan error, 1)
	go func() { served <- server.Run(ctx) }()
	cmd := exec.Command(path, "--config-path", file, "--log-level", "warn", "--concurrency", "2", "--disable-hot-restart")
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		cancel()
		return nil, nil, err
	}
	return server, func() { _ = cmd.Process.Kill(); _ = cmd.Wait(); cancel(); <-served }, nil
}

// envoyResources returns a listener, the clusters with their endpoints, and n route scopes. If collector is
// true, the listener exports telemetry.
func envoyResources(port, backend, n int, collector bool) ([]*resource.Resource, error) {
	models := []interface {
		Resource() (*resource.Resource, error)
	}{
		envoy.Listener{Name: table, Address: "127.0.0.1", Port: uint32(port), Chains: []envoy.Chain{{Name: table, PerHost: true, Collector: collector}}},
		envoy.Scope{Table: table, Host: "*", PerHost: true},
	}
	for i := range services {
		name := cluster(i)
		models = append(models, envoy.Cluster{Name: name, Pool: envoy.Pool{ConnectTimeout: time.Second}},
			envoy.Endpoints{Cluster: name, Addresses: []envoy.Address{{IP: "127.0.0.1", Port: uint32(backend)}}})
	}
	for i := range n {
		models = append(models, scopeOf(i))
	}
	var out []*resource.Resource
	for _, m := range models {
		r, err := m.Resource()
		if err != nil {
			return nil, err
		}
		out = append(out, r)
	}
	slices.SortFunc(out, func(a, b *resource.Resource) int { return a.Compare(b.Name) })
	return out, nil
}

func cluster(i int) string { return fmt.Sprintf("bench/s%d/80", i%services) }

// scopeOf returns the Envoy configuration for twoRules(i).
func scopeOf(i int) envoy.Scope {
	rule := func(n int, prefix string) envoy.Route {
		return envoy.Route{
			Name: fmt.Sprintf("bench/r%d/%d/0", i, n), Path: envoy.PathMatch{Value: prefix},
			Backends: []envoy.WeightedBackend{{Cluster: cluster(i + n), Weight: 1}},
		}
	}
	return envoy.Scope{Table: table, Host: host(i), PerHost: true, VirtualHosts: []envoy.VirtualHost{{
		Host: host(i), Routes: []envoy.Route{rule(1, "/api"), rule(0, "/")},
	}}}
}
