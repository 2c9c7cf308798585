package registrar

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/healthz"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/run"
)

// servers returns the servers for inspection, probes and metrics.
func (r *registrar) servers() []run.Part {
	ready := healthz.Handler(
		healthz.Part{Name: "identity", Check: r.checkIdentity},
		healthz.Part{Name: "backend", Check: r.checkBackend},
		healthz.Part{Name: "denial list", Check: r.checkDenials},
	)
	metrics := inspect.Metrics(r.c.Metrics)
	pages := inspect.Handler(r.c.Log, r.journal, map[string]inspect.Page{
		inspect.ResourcesPath: func(*http.Request) (any, error) {
			return inspect.Resources(scope.Registry().String(), r.cache.Resources(scope.Registry())), nil
		},
		inspect.ProxiesPath: func(*http.Request) (any, error) { return r.cache.Proxies(), nil },
		inspect.ClustersPath: func(*http.Request) (any, error) {
			if backend, ok := r.c.Backend.(MultiCluster); ok {
				return backend.Status(), nil
			}
			return fleet.Registry{Clusters: []fleet.Cluster{}}, nil
		},
	}, map[string]http.Handler{inspect.ReadyPath: ready, inspect.MetricsPath: metrics})
	parts := []run.Part{{Name: "inspection", Run: func(ctx context.Context) error { return inspect.ServeLoopback(ctx, r.c.InspectPort, pages) }}}

	serve := func(name, address string, handlers map[string]http.Handler) {
		if address == "" {
			return
		}
		mux := http.NewServeMux()
		for path, h := range handlers {
			mux.Handle("GET "+path, h)
		}
		parts = append(parts, run.Part{Name: name, Run: func(ctx context.Context) error { return healthz.Serve(ctx, r.c.Log, address, mux) }})
	}
	serve("health port", r.c.HealthAddress, map[string]http.Handler{"/healthz": http.HandlerFunc(r.alive), inspect.ReadyPath: ready})
	serve("metrics port", r.c.MetricsAddress, map[string]http.Handler{inspect.MetricsPath: metrics})
	return parts
}

// alive serves the liveness probe. It reads each component's state, so a deadlock makes the probe time
// out. It ignores external dependencies, which a restart would not fix.
func (r *registrar) alive(w http.ResponseWriter, _ *http.Request) {
	_, _ = r.checkIdentity(), r.checkBackend()
	fmt.Fprintln(w, "ok")
}

func (r *registrar) checkIdentity() error {
	own := r.identity.Current()
	if own != nil && !own.ExpiredAt(time.Now()) {
		return nil
	}
	if err := r.identity.Failure(); err != nil {
		return fmt.Errorf("no valid SVID: %w", err)
	}
	return errors.New("waiting for an SVID from the controller")
}

func (r *registrar) checkDenials() error {
	select {
	case <-r.denialsLoaded:
		return nil
	default:
		return errors.New("waiting for the denial list from the controller")
	}
}

func (r *registrar) checkBackend() error {
	if err := r.c.Backend.Check(); err != nil {
		return err
	}
	if !r.cache.Synced() {
		return snapshot.ErrNotSynced
	}
	return nil
}
