package handover

import (
	"context"
	"errors"
	"time"
)

const (
	// limitInterval is the time between calls to Config.DrainEnded.
	limitInterval = 5 * time.Second
	// shortDrain limits a drain that a rollback or an uninstall waits for. It fits in Helm's default timeout.
	shortDrain = 2 * time.Minute
)

// limit is the controller's latest answer about the drain.
type limit uint8

const (
	fullDrain     limit = iota // Timing.Drain applies
	oldController              // the controller neither detaches this pod from its DaemonSet nor can end its drain
	drainEnded                 // the pod's grace period was shortened, or the pod was deleted by force
)

// limitCheck is the state of the calls to Config.DrainEnded.
type limitCheck struct {
	result chan limit // nil unless a call is in progress
	askAt  time.Time
}

// checkLimit asks the controller whether a stopping agent may continue to drain. An unreachable controller ends no drain.
func (h *Coordinator) checkLimit(ctx context.Context, now time.Time) {
	c := &h.limitCheck
	select {
	case h.state.limit = <-c.result:
		c.result, c.askAt = nil, now.Add(limitInterval)
	default:
	}
	if h.c.DrainEnded == nil || !h.state.self.Stopping || c.result != nil || now.Before(c.askAt) {
		return
	}
	result := make(chan limit, 1)
	c.result = result
	go func() { result <- limitOf(h.c.DrainEnded(ctx)) }()
}

func limitOf(ended bool, err error) limit {
	switch {
	case errors.Is(err, errors.ErrUnsupported):
		return oldController
	case err == nil && ended:
		return drainEnded
	}
	return fullDrain
}
