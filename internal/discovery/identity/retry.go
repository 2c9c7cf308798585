package identity

import (
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aether.io/aether/internal/process/backoff"
)

const (
	// quietPeriod is the time after an issuance at which the backoff for requested renewals resets.
	quietPeriod = time.Minute
	// maxRetryAfter caps the retry delay that a server can request.
	maxRetryAfter = 10 * time.Minute
)

// retry computes the delay before the next bootstrap attempt.
type retry struct {
	failures backoff.Backoff
	demands  backoff.Backoff
	last     time.Time // time of the last issuance
}

func (r *retry) succeeded(now time.Time) {
	r.failures.Reset()
	r.last = now
}

// failed returns the delay after a failed attempt. A rejected CSR needs no special handling, because
// every attempt uses a new key. The delay shrinks with the SVID's remaining lifetime, so that a
// short-lived SVID does not expire during the backoff.
func (r *retry) failed(err error, remaining time.Duration) time.Duration {
	st, _ := status.FromError(err)
	switch st.Code() { //nolint:exhaustive // all other codes use the normal backoff
	case codes.PermissionDenied:
		return r.failures.AtCeiling()
	case codes.ResourceExhausted:
		if after, ok := RetryAfter(st); ok {
			return max(after+backoff.Spread(after/20, 1), r.failures.Next())
		}
	}
	if remaining > 0 {
		return min(r.failures.Next(), backoff.Jitter(max(remaining/4, time.Second), 0.5))
	}
	return r.failures.Next()
}

// onDemand returns the delay before a requested renewal. The first is immediate. Further requests soon
// after an issuance back off, so that a peer cannot cause a tight loop.
func (r *retry) onDemand(now time.Time) time.Duration {
	if now.Sub(r.last) >= quietPeriod {
		r.demands.Reset()
	}
	if r.demands.Failures() == 0 {
		_ = r.demands.Next()
		return 0
	}
	return r.demands.Next()
}

// RetryAfter returns the retry delay that the server requested in st, capped at ten minutes.
func RetryAfter(st *status.Status) (time.Duration, bool) {
	for _, d := range st.Details() {
		if info, ok := d.(*errdetails.RetryInfo); ok && info.GetRetryDelay().IsValid() {
			return min(max(info.GetRetryDelay().AsDuration(), 0), maxRetryAfter), true
		}
	}
	return 0, false
}
