// Package limithealth finds the proxies that count shared rate limits alone. It reads the checks that proxies report,
// and produces a problem and a metric.
package limithealth

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/run"
)

const (
	interval = 500 * time.Millisecond
	// maxNamed limits the reasons in a message, and the proxies for each reason.
	maxNamed  = 3
	maxReason = 400
)

// Fleet provides the proxies of all controller replicas, and the resources of their scopes.
type Fleet interface {
	Proxies() []fleet.Proxy
	Holds(scope.Scope, resource.Name) bool
}

// Config configures a Monitor. All fields are required.
type Config struct {
	Fleet Fleet
	// OnProblem gets the current problem repeatedly, or "" if there is none.
	OnProblem  func(message string)
	Registerer prometheus.Registerer
}

// Monitor polls the fleet.
type Monitor struct {
	config   Config
	unshared prometheus.Gauge
}

// New returns a Monitor.
func New(c Config) (*Monitor, error) {
	m := &Monitor{config: c, unshared: prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "aether_rate_limit_unshared_proxies", Help: "Proxies of all controller replicas that count shared rate limits alone.",
	})}
	err := c.Registerer.Register(m.unshared)
	if err != nil {
		return nil, fmt.Errorf("rate limit health: %w", err)
	}
	return m, nil
}

// Run reports until ctx is done.
func (m *Monitor) Run(ctx context.Context) error {
	return run.Loop(ctx, nil, func(context.Context) time.Time {
		count, message := diagnose(m.config.Fleet)
		m.unshared.Set(float64(count))
		m.config.OnProblem(message)
		return time.Now().Add(interval)
	})
}

func diagnose(f Fleet) (count int, message string) {
	byReason := map[string][]string{}
	for _, p := range f.Proxies() {
		why := failure(p.Status)
		if why != "" && p.Connected && f.Holds(p.Scope, resource.Name{TypeURL: envoy.SecretType, Name: traffic.LimitStoreName}) {
			byReason[why] = append(byReason[why], p.ID)
			count++
		}
	}
	if count == 0 {
		return 0, ""
	}
	var groups []string
	for _, why := range slices.Sorted(maps.Keys(byReason)) {
		groups = append(groups, abridge.Names(byReason[why], maxNamed)+": "+why)
	}
	return count, "shared rate limits count per proxy on " + strings.Join(abridge.List(groups, maxNamed), "; ")
}

// failure returns the reason why a proxy does not use the store, or "" if none is known.
func failure(s fleet.Status) string {
	if len(s.Checks) > 0 && !s.KnowsExtensions {
		return "proxies of 0.3.0 and earlier cannot share limits, so upgrade them"
	}
	for _, c := range s.Checks {
		if c.Name == fleet.CheckRateLimitStore && c.State == fleet.CheckFailed {
			return abridge.Text(c.Reason, maxReason)
		}
	}
	return ""
}
