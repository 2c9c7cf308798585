// Package exporthealth computes the TelemetryDelivered condition of each MeshConfig that exports
// telemetry. Its inputs are the telemetry checks that proxies report and the collector's CA
// ConfigMap. It never contacts the collector.
package exporthealth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/routing"
)

const (
	batchDelay    = time.Second      // merges the reports that all proxies send when a collector fails
	reconnectWait = 10 * time.Second // lets proxies reconnect before the first evaluation
)

// Collector is the destination of the proxies' telemetry. The zero value means that there is none.
type Collector struct {
	Address string     // host:port, used in messages
	CA      object.Key // ConfigMap with the CA certificates; zero for the system roots
	Metrics bool       // Envoy exports its metrics regardless of any MeshConfig
}

// Proxies lists proxies and signals when they change.
type Proxies interface {
	Proxies() []fleet.Proxy
	Observe() (events <-chan struct{}, stop func())
}

// Result is the TelemetryDelivered condition of one MeshConfig.
type Result struct {
	Key        object.Key
	UID        types.UID
	Generation int64
	Condition  metav1.Condition // without a transition time
	Absent     bool             // the MeshConfig exports nothing, so the condition must be removed
}

// Config configures an Engine. Proxies and the condition callback are required.
//
// The callbacks run under the engine's lock, which keeps them in order. They must not block or
// call the Engine.
type Config struct {
	Collector        Collector
	ReleaseNamespace string
	Proxies          Proxies
	OnResult         func(Result)     // receives each changed condition
	OnDelete         func(object.Key) // receives each deleted MeshConfig
	OnProblem        func(string)     // receives the problem across all proxies, or "" once it is resolved
	Log              *slog.Logger
	Registerer       prometheus.Registerer
}

// Engine maintains the conditions. It is safe for concurrent use.
type Engine struct {
	c     Config
	gauge prometheus.Gauge
	wake  run.Signal

	mu      sync.Mutex // guards the fields below
	meshes  map[object.Key]*mesh
	bundle  bundle
	problem diagnosis // last reported across all proxies
}

// mesh is the state of one MeshConfig.
type mesh struct {
	uid        types.UID
	generation int64
	scopes     []scope.Scope // that export for this MeshConfig; empty if it exports nothing
	scopesKey  string        // scopes as a map key
	observed   diagnosis     // latest result from proxies; stands until their replacements export something
	reported   Result
}

// New returns an Engine, which reports nothing until Run is called.
func New(c Config) (*Engine, error) {
	if c.Proxies == nil || c.OnResult == nil {
		return nil, errors.New("export health requires a proxy list and a condition callback")
	}
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	e := &Engine{c: c, wake: run.NewSignal(), meshes: map[object.Key]*mesh{}, gauge: prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "aether_telemetry_undelivered_proxies", Help: "Proxies connected to this replica whose telemetry does not reach the collector.",
	})}
	if c.Registerer != nil {
		if err := c.Registerer.Register(e.gauge); err != nil {
			return nil, err
		}
	}
	return e, nil
}

// Update takes changed statuses from the routing graph. It ignores all kinds except MeshConfig.
func (e *Engine) Update(statuses []routing.Status) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, s := range statuses {
		old := e.meshes[s.Key]
		v, exists := s.Value.(*configv1.MeshConfigStatus)
		if !exists {
			if delete(e.meshes, s.Key); old != nil && e.c.OnDelete != nil {
				e.c.OnDelete(s.Key)
			}
			continue
		}
		m := &mesh{uid: s.UID, generation: s.Generation}
		for _, r := range s.Requirements {
			if e.exports(s.Key, v.Effective) && !slices.Contains(m.scopes, r.Scope) {
				m.scopes = append(m.scopes, r.Scope)
			}
		}
		m.scopesKey = fmt.Sprint(m.scopes)
		if old != nil && old.uid == m.uid && len(m.scopes) > 0 {
			m.observed, m.reported = old.observed, old.reported
		}
		e.meshes[s.Key] = m
		e.wake.Send()
	}
}

// exports reports whether a MeshConfig makes proxies export telemetry. Envoy's metrics are
// attributed to the MeshConfig in the release namespace.
func (e *Engine) exports(k object.Key, v *configv1.MeshConfigEffective) bool {
	metrics := k.Namespace == e.c.ReleaseNamespace && e.c.Collector.Metrics
	logsOrTraces := v != nil && (v.Proxy.AccessLogsEnabled.Value || v.Proxy.TracingEnabled.Value && v.Proxy.TraceSampleRate.Value > 0)
	return e.c.Collector.Address != "" && (metrics || logsOrTraces)
}

// Observe picks the CA ConfigMap out of a batch of changes. Once synced is true, a ConfigMap that
// has not appeared is reported as missing.
func (e *Engine) Observe(changes []object.Change, synced bool) {
	ca := e.c.Collector.CA
	if ca == (object.Key{}) {
		return
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if synced && e.bundle == (bundle{}) {
		e.bundle = readBundle(ca, nil)
		e.wake.Send()
	}
	for _, c := range changes {
		if c.Key == ca {
			e.bundle = readBundle(ca, c.Object)
			e.wake.Send()
		}
	}
}

// Run reevaluates the conditions after each change until ctx is done, then returns nil.
func (e *Engine) Run(ctx context.Context) error {
	events, stop := e.c.Proxies.Observe()
	defer stop()
	for delay := reconnectWait; ; delay = batchDelay {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(delay):
		}
		var caExpired <-chan time.Time
		if valid := e.evaluate(time.Now()); valid > 0 {
			caExpired = time.After(valid)
		}
		select {
		case <-ctx.Done():
		case <-events:
		case <-e.wake:
		case <-caExpired:
		}
	}
}

// evaluate recomputes every condition and reports those that changed. It returns how long the CA
// bundle stays valid, which is not positive if there is no valid bundle.
func (e *Engine) evaluate(now time.Time) time.Duration {
	address, all, byScope := e.c.Collector.Address, e.c.Proxies.Proxies(), map[scope.Scope][]fleet.Proxy{}
	for _, p := range all {
		byScope[p.Scope] = append(byScope[p.Scope], p)
	}
	overall, _ := diagnose(all, address)
	_, failing := diagnose(slices.DeleteFunc(all, func(p fleet.Proxy) bool { return p.Remote }), address)
	e.gauge.Set(float64(failing))
	nothingSent := diagnosis{metav1.ConditionUnknown, configv1.MeshConfigReasonNothingSent, "no proxy has exported telemetry to " + address + " yet"}

	e.mu.Lock()
	defer e.mu.Unlock()
	var caProblem diagnosis
	if !now.Before(e.bundle.from) {
		caProblem = e.bundle.problem
	}
	results := map[string]diagnosis{} // thousands of MeshConfigs can share the same scopes
	for k, m := range e.meshes {
		if _, cached := results[m.scopesKey]; !cached {
			var proxies []fleet.Proxy
			for _, s := range m.scopes {
				proxies = append(proxies, byScope[s]...)
			}
			results[m.scopesKey], _ = diagnose(proxies, address)
		}
		m.observed = cmp.Or(results[m.scopesKey], m.observed)
		if caProblem.status != "" {
			m.observed = diagnosis{} // the result will be outdated once the CA is fixed
		}
		e.reportCondition(k, m, cmp.Or(caProblem, m.observed, nothingSent))
	}
	e.reportProblem(cmp.Or(caProblem, overall))
	return e.bundle.from.Sub(now)
}

// reportCondition passes on a MeshConfig's condition if it changed. The caller holds mu.
func (e *Engine) reportCondition(k object.Key, m *mesh, d diagnosis) {
	r := Result{Key: k, UID: m.uid, Generation: m.generation, Absent: len(m.scopes) == 0}
	if r.Absent {
		d = diagnosis{}
	}
	r.Condition = metav1.Condition{Type: configv1.MeshConfigTelemetryDelivered, Status: d.status, Reason: d.reason, Message: d.message}
	if r != m.reported {
		m.reported = r
		e.c.OnResult(r)
	}
}

// reportProblem passes on a change in the overall problem, and logs a change in its reason.
// The caller holds mu.
func (e *Engine) reportProblem(d diagnosis) {
	text := d.reason + ": " + d.message
	if d.status != metav1.ConditionFalse || e.c.Collector.Address == "" {
		d, text = diagnosis{}, ""
	}
	if d != e.problem && e.c.OnProblem != nil {
		e.c.OnProblem(text)
	}
	switch d.reason {
	case e.problem.reason:
	case "":
		e.c.Log.Info("telemetry export has recovered or was disabled", logkey.Endpoint, e.c.Collector.Address)
	default:
		e.c.Log.Warn("proxies cannot export telemetry to the collector", logkey.Endpoint, e.c.Collector.Address, logkey.Reason, text)
	}
	e.problem = d
}
