package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// Reasons for a state other than Ready, besides those of package health.
const (
	PluginNotInstalled    = "PluginNotInstalled" // NotReady
	NodeUnsupported       = "NodeUnsupported"    // NotReady
	AwaitingHandover      = "AwaitingHandover"   // NotReady; the others mean Degraded
	RegistrarDisconnected = "RegistrarDisconnected"
	WorkloadSVIDExpired   = "WorkloadSVIDExpired"
	SPIREUnavailable      = mesh.ReasonSPIREUnavailable
	ResourcesRejected     = "ResourcesRejected"
	InvalidMeshConfig     = "InvalidMeshConfig"
)

// Times between checks of the components that do not signal changes. Each readiness probe also checks them.
const (
	checkInterval = 250 * time.Millisecond
	readyInterval = time.Second // while the agent is Ready
)

// finding is the result of one check.
type finding struct {
	check  string
	reason string // the reason that the agent reports if err is not nil; empty if its state does not change
	err    error
}

// monitor adds the agent's own checks to the health of the Mesh stream. It is a client.CheckSource.
type monitor struct {
	a             *agent
	wake, changed run.Signal

	mu      sync.Mutex // guards the fields below
	checks  []fleet.Check
	current health.State
}

func newMonitor(a *agent) *monitor {
	return &monitor{a: a, wake: run.NewSignal(), changed: run.NewSignal()}
}

// Run keeps the checks current until ctx is done.
func (m *monitor) Run(ctx context.Context) error {
	return run.Loop(ctx, m.wake, func(context.Context) time.Time {
		s := m.state()
		if s.State == health.Ready {
			return run.NextTick(readyInterval)
		}
		return run.NextTick(checkInterval)
	})
}

// Checks returns the agent's own checks.
func (m *monitor) Checks() []fleet.Check {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.checks
}

// Observe returns a channel that signals changes to Checks.
func (m *monitor) Observe() <-chan struct{} { return m.changed }

// state evaluates the checks and returns the agent's health.
func (m *monitor) state() health.State {
	base, findings, exports := m.a.mesh.client.State(), m.a.findings(), m.a.ExportHealth.Checks()
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	if checks := append(checksOf(findings, m.checks, now), exports...); !slices.Equal(checks, m.checks) {
		m.checks = checks
		m.changed.Send()
	}
	s := combine(base, findings)
	if since := m.a.handover.State().StoppingSince; !since.IsZero() {
		s = s.WhileDraining(since)
	}
	s.Checks = append(slices.DeleteFunc(slices.Clone(base.Checks), func(c fleet.Check) bool { return indexOf(m.checks, c.Name) >= 0 }), m.checks...)
	if s.Since = m.current.Since; s.State != m.current.State || s.Reason != m.current.Reason {
		s.Since = now
		m.a.c.Log.Info("agent state", logkey.State, s.State, logkey.Reason, s.Reason)
		m.a.Journal.Add(now, journal.State, fmt.Sprintf("agent %s %s", s.State, s.Reason), s)
	}
	m.current = s
	return s
}

// findings runs the agent's own checks, most severe first.
func (a *agent) findings() []finding {
	problems := a.reconciler.Problems()
	role := a.handover.State()
	var plugin error
	if role.Owner {
		plugin = a.pluginError()
	}
	var expired, rejected error
	if problems.ExpiredSVID != "" {
		expired = fmt.Errorf("the SVID of %s has expired", problems.ExpiredSVID)
	}
	// Rejected routes are the fault of their owners, and are reported in their status.
	own := len(a.XDS.Observed().Refused) - len(a.mesh.feed.Observed().Refused)
	if n := max(own, 0) + len(a.node.feed.Observed().Refused) + len(a.registry.feed.Observed().Refused); n > 0 {
		rejected = fmt.Errorf("%d resources were rejected; the agent's log names them", n)
	}
	findings := []finding{
		{"nodeRules", NodeUnsupported, a.kernel.err()},
		{"handover", AwaitingHandover, role.Unready},
		{"cniPlugin", PluginNotInstalled, plugin},
		{"workloadSVIDs", WorkloadSVIDExpired, expired},
		{"nodeStream", health.Disconnected, a.node.failure()},
		{"registryStream", RegistrarDisconnected, a.registry.failure()},
		{"resources", ResourcesRejected, rejected},
		{"meshConfig", InvalidMeshConfig, a.meshFile.Values().Err()},
		{fleet.CheckCaptureSets, "", a.kernel.sharedErr},
	}
	if a.spire != nil { // first, because it causes other findings
		findings = slices.Insert(findings, 0, finding{fleet.CheckSPIRE, SPIREUnavailable, a.spire.Err()})
	}
	return findings
}

// failure returns why the stream is down, or nil.
func (s *stream) failure() error {
	checks := s.client.State().Checks
	switch i := indexOf(checks, health.CheckStream); {
	case i < 0:
		return errors.New(health.Disconnected)
	case checks[i].State != health.OK:
		return errors.New(checks[i].Reason)
	}
	return nil
}

// combine lowers the health of the Mesh stream to that of the first failed finding. It also names a
// stream that is down while Envoy awaits its first snapshot, because that is the cause.
func combine(s health.State, findings []finding) health.State {
	for _, f := range findings {
		switch {
		case f.err == nil, f.reason == "":
		case f.reason == NodeUnsupported, (f.reason == PluginNotInstalled || f.reason == AwaitingHandover) && s.State != health.NotReady:
			s.State, s.Reason = health.NotReady, f.reason
		case (f.reason == RegistrarDisconnected || f.reason == SPIREUnavailable) && s.Reason == health.AwaitingSnapshot:
			s.Reason = f.reason
		case s.State == health.Ready:
			s.State, s.Reason = health.Degraded, f.reason
		}
	}
	return s
}

// checksOf converts findings to checks. A check that is the same as before keeps its timestamp.
func checksOf(findings []finding, before []fleet.Check, now time.Time) []fleet.Check {
	var checks []fleet.Check
	for _, f := range findings {
		c := fleet.Check{Name: f.check, State: health.OK, Since: now}
		if f.err != nil {
			c.State, c.Reason = health.Failed, f.err.Error()
		}
		if i := indexOf(before, c.Name); i >= 0 && before[i].State == c.State && before[i].Reason == c.Reason {
			c.Since = before[i].Since
		}
		checks = append(checks, c)
	}
	return checks
}

func indexOf(checks []fleet.Check, name string) int {
	return slices.IndexFunc(checks, func(c fleet.Check) bool { return c.Name == name })
}
