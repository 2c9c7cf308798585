package proxy

import (
	"context"
	"slices"

	"aether.io/aether/internal/discovery/client"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/run"
)

// joinedChecks is a client.CheckSource with the checks of two others.
type joinedChecks struct {
	first, second client.CheckSource
	changed       run.Signal
}

// Run forwards changes to Observe until ctx is done.
func (j joinedChecks) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-j.first.Observe():
		case <-j.second.Observe():
		}
		j.changed.Send()
	}
}

// Observe implements client.CheckSource.
func (j joinedChecks) Observe() <-chan struct{} { return j.changed }

// Checks implements client.CheckSource.
func (j joinedChecks) Checks() []fleet.Check {
	return slices.Concat(j.first.Checks(), j.second.Checks())
}
