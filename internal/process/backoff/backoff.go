// Package backoff computes retry delays that double after each failure, up to a limit.
//
// It wraps apimachinery's [wait.Backoff]. Unlike that type, it applies jitter by shortening a
// delay, so the limit is never exceeded.
package backoff

import (
	"context"
	"math/rand/v2"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

// Floor and Ceiling are the initial and maximum delay for reconnecting to the controller.
const (
	Floor   = 250 * time.Millisecond
	Ceiling = 30 * time.Second
)

// Backoff counts consecutive failures and returns the delay before each retry. The zero value is
// equivalent to Jittered(Floor, Ceiling). It is not safe for concurrent use.
type Backoff struct {
	initial, limit time.Duration
	exact          bool // no jitter
	failures       int
}

// Exact returns a Backoff whose delays start at initial and double up to limit. Both must be
// positive.
func Exact(initial, limit time.Duration) Backoff {
	return Backoff{initial: initial, limit: limit, exact: true}
}

// Jittered is like [Exact], but randomly shortens each delay by up to half. Use it when many
// clients may retry against the same server.
func Jittered(initial, limit time.Duration) Backoff {
	return Backoff{initial: initial, limit: limit}
}

// Next records a failure and returns the delay before the next attempt.
func (b *Backoff) Next() time.Duration {
	initial, limit := b.bounds()
	return b.record(Delay(initial, limit, b.failures))
}

// AtCeiling records a failure that is unlikely to resolve soon and returns the maximum delay,
// less any jitter.
func (b *Backoff) AtCeiling() time.Duration {
	_, limit := b.bounds()
	return b.record(limit)
}

// Wait records a failure and sleeps until the next attempt is due. It returns ctx.Err() if ctx is
// done first.
func (b *Backoff) Wait(ctx context.Context) error {
	select {
	case <-time.After(b.Next()):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Failures returns the number of failures since the last Reset.
func (b *Backoff) Failures() int { return b.failures }

// Reset restarts the delays from the initial value.
func (b *Backoff) Reset() { b.failures = 0 }

func (b *Backoff) bounds() (initial, limit time.Duration) {
	if b.limit == 0 {
		return Floor, Ceiling
	}
	return b.initial, b.limit
}

func (b *Backoff) record(delay time.Duration) time.Duration {
	b.failures++
	if b.exact {
		return delay
	}
	return Jitter(delay, 0.5)
}

// Delay returns initial doubled n times, capped at limit, for callers that count failures
// themselves. A negative n counts as zero.
func Delay(initial, limit time.Duration, n int) time.Duration {
	b := wait.Backoff{Duration: min(initial, limit), Factor: 2, Cap: limit, Steps: n}
	for b.Steps > 0 { // Step sets Steps to zero once the cap is exceeded
		b.Step()
	}
	return b.Duration
}

// Jitter randomly shortens d by up to the given fraction, which must be between 0 and 1.
func Jitter(d time.Duration, fraction float64) time.Duration {
	return d - time.Duration(rand.Float64()*fraction*float64(d))
}

// Spread randomly shortens or lengthens d by up to the given fraction.
func Spread(d time.Duration, fraction float64) time.Duration {
	return d + time.Duration((2*rand.Float64()-1)*fraction*float64(d))
}
