package watch

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/mesh/podtap"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// In each logPeriod, a pod logs each pair of caller and port once, and at most maxLogged pairs.
const (
	logPeriod = time.Minute
	maxLogged = 20
)

// Auditor logs and counts the plaintext connections that the enforcement of a pod's policies would refuse.
type Auditor struct {
	log   *slog.Logger
	wake  run.Signal
	taps  taps
	total *prometheus.CounterVec
}

// NewAuditor returns an Auditor. It does no I/O.
func NewAuditor(node Node, log *slog.Logger, metrics prometheus.Registerer) (*Auditor, error) {
	a := &Auditor{log: log, wake: run.NewSignal(), total: prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "aether_agent_plaintext_audited_total", Help: "Plaintext connections that a pod accepted only because its policies are in audit mode.",
	}, []string{"destination_namespace", "destination_pod"})}
	a.taps = taps{node: node, config: a.config, closed: func(p sandbox.Pod) {
		if !slices.ContainsFunc(node.Targets(), func(t Target) bool { return t.Audited && t.Sandbox.Pod.String() == p.String() }) {
			a.total.DeleteLabelValues(p.Namespace, p.Name)
		}
	}}
	if err := metrics.Register(a.total); err != nil {
		return nil, fmt.Errorf("register metrics: %w", err)
	}
	return a, nil
}

// Wake reports a change of the Targets. It does not block.
func (a *Auditor) Wake() { a.wake.Send() }

// Run observes the audited pods until ctx is done.
func (a *Auditor) Run(ctx context.Context) error {
	defer a.taps.close()
	return run.Loop(ctx, a.wake, func(ctx context.Context) (again time.Time) {
		if a.taps.set(ctx, slices.DeleteFunc(slices.Clone(a.taps.node.Targets()), func(t Target) bool { return !t.Audited })) {
			again = time.Now().Add(retry)
		}
		return again
	})
}

func (a *Auditor) config(t Target) podtap.Config {
	pod := t.Sandbox.Pod
	log, total := a.log.With(logkey.Namespace, pod.Namespace, logkey.Pod, pod.Name), a.total.WithLabelValues(pod.Namespace, pod.Name)
	logged, newPeriod, lost := map[observe.Plaintext]bool{}, rate.Sometimes{Interval: logPeriod}, rate.Sometimes{Interval: logPeriod}
	return podtap.Config{
		Inbound: func(source netip.Addr, port uint16) {
			total.Inc()
			newPeriod.Do(func() { clear(logged) })
			if caller := (observe.Plaintext{Source: source, Port: port}); !logged[caller] && len(logged) < maxLogged {
				logged[caller] = true
				log.Warn("audit: enforcing the pod's policies would refuse a plaintext caller; add the caller to the mesh", "client_address", source.String(), "destination_port", port)
			}
		},
		Lost: func(err error) {
			lost.Do(func() { log.Warn("audit: cannot report all plaintext callers of the pod", logkey.Error, err) })
		},
	}
}
