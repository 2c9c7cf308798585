// Package probe sends the requests of "aetherctl compare" to two addresses, and prints the report. It does the I/O
// for internal/diagnose/compare. It connects to no other host: URLs and redirects never select the destination.
package probe

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"aether.io/aether/internal/cli/parallel"
	"aether.io/aether/internal/diagnose/compare"
	"aether.io/aether/internal/model/plural"
)

// Defaults of Config.
const (
	DefaultRate    = 10
	DefaultTimeout = 10 * time.Second
)

const (
	maxInFlight      = 8
	progressInterval = 5 * time.Second
)

// Config configures a comparison.
type Config struct {
	Old, New Address
	Rules    compare.Rules
	Rate     float64       // requests per second to each address
	Timeout  time.Duration // from connecting until the response headers
	Progress io.Writer     // optional
}

type prober struct {
	before, after client
	rules         compare.Rules
}

// Run compares the requests of a plan. If ctx ends, the report is Interrupted, and the remaining requests are unknown.
func Run(ctx context.Context, c Config, plan *compare.Plan) compare.Report {
	p := prober{before: c.client(c.Old), after: c.client(c.New), rules: c.Rules}
	progress, total := cmp.Or(c.Progress, io.Discard), plural.Count(len(plan.Requests), "request")
	periodically := rate.Sometimes{Interval: progressInterval} // it also serializes the writes
	periodically.Do(func() { fmt.Fprintf(progress, "comparing %s\n", total) })
	var done atomic.Int64
	finish := func(r compare.Request, result compare.Result, err error) compare.Result {
		if err != nil {
			return compare.Result{Request: r, Verdict: compare.Unknown, Message: "the comparison was interrupted"}
		}
		done.Add(1)
		periodically.Do(func() { fmt.Fprintf(progress, "compared %d of %s\n", done.Load(), total) })
		return result
	}
	attempts := parallel.Map(plan.Requests, maxInFlight, func(r compare.Request) attempt {
		a, err := p.compare(ctx, r)
		if !a.limited {
			a.result = finish(r, a.result, err)
		}
		return a
	})
	results := make([]compare.Result, len(attempts))
	for i, a := range attempts {
		results[i] = a.result
		if a.limited {
			result, err := p.repeatAlone(ctx, plan.Requests[i])
			results[i] = finish(plan.Requests[i], result, err)
		}
	}
	report := compare.NewReport(results, plan.Gaps)
	report.Interrupted = int(done.Load()) < len(results)
	return report
}

func (c Config) client(a Address) client {
	return client{address: a, limiter: rate.NewLimiter(rate.Limit(cmp.Or(c.Rate, DefaultRate)), 1), timeout: cmp.Or(c.Timeout, DefaultTimeout)}
}

// attempt is a result that the command's other requests may have affected.
type attempt struct {
	result  compare.Result
	limited bool // those requests may have exhausted a limit, such as limit-connections
}

// compare repeats a request that differs, to tell lasting differences from random values.
func (p prober) compare(ctx context.Context, r compare.Request) (attempt, error) {
	first, err := p.round(ctx, r)
	if err != nil {
		return attempt{}, err
	}
	result := p.rules.Compare(r, first)
	if result.Verdict != compare.Different {
		return attempt{result, first.Limited()}, nil
	}
	second, err := p.round(ctx, r)
	if err != nil {
		return attempt{}, err
	}
	result = p.rules.Compare(r, first, second)
	return attempt{result, (first.Limited() || second.Limited()) && !result.LostAuthentication()}, nil
}

// repeatAlone replaces a limited attempt. No other request may be in progress.
func (p prober) repeatAlone(ctx context.Context, r compare.Request) (compare.Result, error) {
	a, err := p.compare(ctx, r)
	if !a.limited {
		a.result.Varying = append(a.result.Varying, "status 429 or 503 during concurrent requests")
	}
	return a.result, err
}

func (p prober) round(ctx context.Context, r compare.Request) (compare.Round, error) {
	before, err := p.before.send(ctx, r)
	if err != nil {
		return compare.Round{}, err
	}
	after, err := p.after.send(ctx, r)
	return compare.Round{Old: before, New: after}, err
}
