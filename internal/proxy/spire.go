package proxy

import (
	"context"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/discovery/client"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/localsecret"
)

// AwaitingMeshSVID is the reason why a new proxy with backends in the mesh is not ready.
const AwaitingMeshSVID = "AwaitingMeshSVID"

// spireHealth adds SPIRE to the proxy's health. It is a client.CheckSource.
type spireHealth struct {
	source  *localsecret.SPIRE
	secrets *localsecret.Applier
	others  client.CheckSource
	changed run.Signal

	mu     sync.Mutex // guards the fields below
	check  fleet.Check
	served bool // the proxy has been ready
}

// Run forwards changes to Observe until ctx is done.
func (h *spireHealth) Run(ctx context.Context) error {
	for {
		changed := h.source.Changed()
		h.changed.Send()
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		case <-h.others.Observe():
		}
	}
}

// Observe implements client.CheckSource.
func (h *spireHealth) Observe() <-chan struct{} { return h.changed }

// Checks implements client.CheckSource. A proxy without backends in the mesh needs no registration entry.
func (h *spireHealth) Checks() []fleet.Check {
	checks := h.others.Checks()
	if !h.secrets.Needed() {
		return checks
	}
	c := fleet.Check{Name: fleet.CheckSPIRE, State: health.OK, Since: time.Now()}
	if err := h.source.Err(); err != nil {
		c.State, c.Reason = health.Failed, err.Error()
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if c.State != h.check.State || c.Reason != h.check.Reason {
		h.check = c
	}
	return append(slices.Clone(checks), h.check)
}

// gate keeps a new proxy unready until it can reach its backends in the mesh, so that a rollout waits for
// SPIRE. A proxy that has been ready stays so, because it also serves other backends.
func (h *spireHealth) gate(s health.State) health.State {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.served || s.State == health.NotReady:
	case h.secrets.LacksSVID():
		s.State, s.Reason = health.NotReady, AwaitingMeshSVID
	default:
		h.served = true
	}
	return s
}
