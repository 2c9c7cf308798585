// Package run starts and stops the long-running parts of a process together. It also provides their
// common event loop and the process's exit codes. Callers wire the parts to each other.
package run

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"golang.org/x/sync/errgroup"

	"aether.io/aether/internal/process/logkey"
)

// Part is one long-lived activity of a process.
type Part struct {
	Name string
	// Run blocks until ctx is done, then returns nil or ctx.Err(). Returning earlier, even with nil,
	// stops the whole process with an error.
	Run func(ctx context.Context) error
}

// ErrStopTimeout means that a part was still running at the end of the grace period.
var ErrStopTimeout = errors.New("components did not stop within the shutdown grace period")

// All runs the parts until ctx is done or one of them returns. It then cancels the rest and waits up
// to grace for them. It returns nil only if ctx caused the stop and every part stopped cleanly.
func All(ctx context.Context, log *slog.Logger, grace time.Duration, parts ...Part) error {
	group, running := errgroup.WithContext(ctx)
	for _, p := range parts {
		group.Go(func() error {
			err := p.Run(running)
			switch {
			case running.Err() != nil && (err == nil || errors.Is(err, context.Canceled)):
				return nil
			case err == nil:
				return fmt.Errorf("%s stopped unexpectedly", p.Name)
			default:
				return fmt.Errorf("%s: %w", p.Name, err)
			}
		})
	}
	done := make(chan error, 1)
	go func() { done <- group.Wait() }()

	select {
	case err := <-done:
		return err
	case <-running.Done():
	}
	log.Debug("stopping", logkey.Wait, grace)
	timer := time.NewTimer(grace)
	defer timer.Stop()
	select {
	case err := <-done:
		return err
	case <-timer.C:
		return ErrStopTimeout
	}
}
