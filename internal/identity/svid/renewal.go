package svid

import "time"

// maxStepBack is how far the clock may go back before a certificate is replaced. A larger step uses up
// the backdating that peers with a slow clock rely on.
const maxStepBack = time.Minute

// RenewalDue reports whether a certificate that was obtained at one time, and is to be renewed at another,
// must be replaced now. That includes a clock that was set back since.
//
// It compares wall-clock times, as certificate validation does. Callers must poll it, because timers and
// monotonic readings ignore a clock step and stop during a suspend.
func RenewalDue(obtained, renewAt, now time.Time) bool {
	now = now.Round(0) // without a monotonic reading on one side, comparisons use the wall clock
	return !now.Before(renewAt) || now.Before(obtained.Add(-maxStepBack))
}
