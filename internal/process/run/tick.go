package run

import "time"

// NextTick returns the next multiple of interval on the clock, which is at most interval away. Periodic checks that
// use it share one wakeup of the process. A wakeup costs more CPU time than most checks. Do not use it for
// requests to a server, which would get those of all nodes at once.
func NextTick(interval time.Duration) time.Time {
	now := time.Now()
	return now.Add(interval - now.Sub(now.Truncate(interval))) // keeps the monotonic reading
}

// UntilTick returns the time until NextTick.
func UntilTick(interval time.Duration) time.Duration { return time.Until(NextTick(interval)) }
