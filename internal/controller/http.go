package controller

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"

	"aether.io/aether/internal/controller/admin"
	"aether.io/aether/internal/controller/problem"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/healthz"
	"aether.io/aether/internal/process/inspect"
)

const livenessPath = "/healthz"

// addHTTPListeners serves the admin API, metrics and health probes of a controller pod.
func (c *controller) addHTTPListeners(cfg *ClusterConfig) {
	c.platform.add("admin API", func(ctx context.Context) error {
		return inspect.ServeLoopback(ctx, cfg.InspectPort, c.adminHandler())
	})
	if cfg.MetricsAddress != "" {
		c.platform.add("metrics port", func(ctx context.Context) error {
			mux := http.NewServeMux()
			mux.Handle("GET "+inspect.MetricsPath, inspect.Metrics(c.cfg.Metrics))
			return healthz.Serve(ctx, c.cfg.Log, cfg.MetricsAddress, mux)
		})
	}
	if cfg.HealthAddress != "" {
		c.platform.add("health port", func(ctx context.Context) error {
			mux := http.NewServeMux()
			mux.HandleFunc("GET "+livenessPath, c.serveLiveness)
			mux.Handle("GET "+inspect.ReadyPath, healthz.Handler(c.readinessChecks()...))
			return healthz.Serve(ctx, c.cfg.Log, cfg.HealthAddress, mux)
		})
	}
}

func (c *controller) adminHandler() http.Handler {
	return admin.Handler(admin.Config{
		ReleaseNamespace: c.cfg.ReleaseNamespace, TrustDomain: c.id.TrustDomain().Name(), System: c.cfg.system(),
		Cache: c.cache, Statuses: c.statuses, Objects: c.pipeline.Objects, Candidates: c.candidates,
		CA: c.rotator.Status, Audit: c.issuer.Audit, Denials: c.reviewDenials,
		Problems: c.listProblems, Replicas: c.roster.Replicas,
		Journal: c.journal, Metrics: c.cfg.Metrics, Log: c.cfg.Log,
	})
}

// candidates returns the objects that have no effect unless they have a status. In a cluster, an Ingress without
// one usually belongs to another controller.
func (c *controller) candidates() []object.Key {
	return slices.DeleteFunc(c.propagation.Candidates(), func(k object.Key) bool { return k.Kind == object.Ingress && c.cfg.Cluster != nil })
}

// listProblems returns all current problems. The result is never nil.
func (c *controller) listProblems() []problem.Entry {
	out := []problem.Entry{}
	for _, p := range append(c.problems.List(), problem.TerminatingClasses(c.pipeline, controllerName)...) {
		out = append(out, problem.Entry{Problem: p})
	}
	if c.platform.linter != nil {
		out = append(out, c.platform.linter.List()...)
	}
	return out
}

// readinessChecks lists the conditions for serving proxies and API servers. Leadership is not one,
// because every replica serves. Nor is the webhook certificate, because the webhook fails open.
func (c *controller) readinessChecks() []healthz.Part {
	listening := func(open *atomic.Bool) func() error {
		return func() error {
			if open.Load() {
				return nil
			}
			return errors.New("not listening yet")
		}
	}
	return append([]healthz.Part{
		{Name: "ca", Check: c.ca.Usable},
		{Name: "source", Check: c.checkSynced},
		{Name: "bootstrap listener", Check: listening(&c.bootstrapOpen)},
		{Name: "stream listener", Check: listening(&c.streamOpen)},
	}, c.platform.readiness...)
}

// checkSynced fails until the source's initial list has been applied. If the source falls behind
// later, the controller keeps serving and reports the lag in statuses and metrics.
func (c *controller) checkSynced() error {
	if c.synced.Load() {
		return nil
	}
	if err := c.platform.sourceError(); err != nil {
		return err
	}
	return errors.New("the initial list of objects is not complete yet")
}

// serveLiveness calls into the CA and the status engine, so the probe times out if either is
// deadlocked. It ignores external dependencies, which a restart would not fix.
func (c *controller) serveLiveness(w http.ResponseWriter, _ *http.Request) {
	_, _ = c.ca.Fault(), c.statuses.Settled()
	fmt.Fprintln(w, "ok")
}
