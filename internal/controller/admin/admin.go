// Package admin implements the controller's read-only HTTP API, which aetherctl queries. It
// converts component state to the JSON types of package inspect. It holds no state and opens no
// listener.
package admin

import (
	"fmt"
	"log/slog"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/encoding/protojson"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/problem"
	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/discovery/bootstrap"
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/journal"
)

// Cache exposes the published resources and the connected proxies.
type Cache interface {
	Proxies() []fleet.Proxy
	Scopes() []scope.Scope
	Resources(scope.Scope) []*resource.Resource
}

// Statuses exposes the current object statuses.
type Statuses interface {
	Documents() []status.Document
	Notable() []status.Document
	Missing([]object.Key) []object.Key
	Settled() bool
	Backlog() int
}

// Config supplies the API's data. All fields are required.
type Config struct {
	ReleaseNamespace string
	TrustDomain      string
	System           meshconfig.System

	Cache      Cache
	Statuses   Statuses
	Objects    func(object.Kind) []object.Object // current objects of a kind
	Candidates func() []object.Key               // objects that have no effect unless they have a status
	CA         func() rotation.Status            // state of the discovery CA
	Audit      func() []bootstrap.Entry          // recent certificate requests
	Denials    func() (deny.Document, error)     // the denial list in effect
	Replicas   func() []fleet.Replica
	Problems   func() []problem.Entry

	Journal *journal.Journal
	Metrics *prometheus.Registry
	Log     *slog.Logger
}

type api struct{ Config }

// Handler returns the API's HTTP handler.
func Handler(c Config) http.Handler {
	a := &api{c}
	return inspect.Handler(c.Log, c.Journal, map[string]inspect.Page{
		inspect.ProxiesPath:   func(*http.Request) (any, error) { return c.Cache.Proxies(), nil },
		inspect.ReplicasPath:  func(*http.Request) (any, error) { return c.Replicas(), nil },
		inspect.ResourcesPath: a.resources,
		inspect.IdentityPath:  func(*http.Request) (any, error) { return a.identity(), nil },
		inspect.DenialsPath:   func(*http.Request) (any, error) { return c.Denials() },
		inspect.CAPath:        func(*http.Request) (any, error) { return c.CA(), nil },
		inspect.ConfigPath:    func(*http.Request) (any, error) { return a.config() },
		inspect.ProblemsPath:  func(*http.Request) (any, error) { return c.Problems(), nil },
	}, map[string]http.Handler{inspect.StatusPath: http.HandlerFunc(a.serveStatuses), inspect.MetricsPath: inspect.Metrics(c.Metrics)})
}

// resources lists the resources of the scope named in the query, or of all scopes.
func (a *api) resources(r *http.Request) (any, error) {
	want := r.URL.Query().Get("scope")
	out, found := []inspect.Resource{}, false
	for _, s := range a.Cache.Scopes() {
		if want == "" || s.String() == want {
			found = true
			out = append(out, inspect.Resources(s.String(), a.Cache.Resources(s))...)
		}
	}
	if want != "" && !found {
		return nil, fmt.Errorf("unknown scope %q", want)
	}
	return out, nil
}

func (a *api) identity() inspect.Identity {
	s := a.CA()
	v := inspect.Identity{TrustDomain: a.TrustDomain, Roots: s.Roots}
	for _, c := range append(s.Previous, s.CA) {
		if c.KeyID == s.KeyID {
			v.CA = inspect.CA{KeyID: c.KeyID, Subject: c.Subject, NotAfter: c.NotAfter}
		}
	}
	for _, e := range a.Audit() {
		v.Issued = append(v.Issued, inspect.Issuance{
			At: e.Time, Identity: e.Identity, Pod: e.Pod, Node: e.Node, Serial: e.Serial, NotAfter: e.NotAfter, Result: string(e.Result), Reason: string(e.Reason),
			Addr: e.Addr, PodUID: e.PodUID, Message: e.Error, Fix: e.Reason.Fix(), ClaimedIdentity: e.ClaimedIdentity, ClaimedPod: e.ClaimedPod,
		})
	}
	return v
}

// config returns the effective mesh configuration.
func (a *api) config() (inspect.Config, error) {
	out := inspect.Config{ReleaseNamespace: a.ReleaseNamespace, System: inspect.SystemOf(a.System), MeshConfigs: []inspect.MeshConfig{}}
	for _, o := range a.Objects(object.MeshConfig) {
		mesh, ok := o.(*configv1.MeshConfig)
		if !ok || mesh.Name != configv1.MeshConfigName {
			continue
		}
		spec, err := protojson.Marshal(mesh.Spec)
		if err != nil {
			return out, fmt.Errorf("encode MeshConfig of %s: %w", mesh.Namespace, err)
		}
		out.MeshConfigs = append(out.MeshConfigs, inspect.MeshConfig{Namespace: mesh.Namespace, Generation: mesh.Generation, Spec: spec})
	}
	return out, nil
}
