package client

import (
	"errors"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/discovery/dial"
	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/process/backoff"
)

// retryDecision describes how to proceed after a stream has ended.
type retryDecision struct {
	wait  time.Duration // delay before the next attempt
	renew bool          // renew the SVID
	skew  bool          // the wire versions differ, so do not retry
	bug   bool          // the error indicates a bug in the client or the controller
}

// decideRetry maps a stream error to a retryDecision and advances the backoff. Errors without special
// handling are retried with the normal backoff.
func decideRetry(err error, failures *backoff.Backoff) retryDecision {
	if errors.Is(err, dial.ErrRejected) {
		return retryDecision{wait: failures.Next(), renew: true}
	}
	st, _ := status.FromError(err)
	switch st.Code() { //nolint:exhaustive // all other codes use the normal backoff
	case codes.FailedPrecondition:
		return retryDecision{skew: true}
	case codes.PermissionDenied:
		// If only the SVID's serial number is denied, a new SVID is accepted.
		return retryDecision{wait: failures.AtCeiling(), renew: discovery.IsDenied(err)}
	case codes.InvalidArgument:
		return retryDecision{wait: failures.AtCeiling(), bug: true}
	case codes.Unauthenticated:
		return retryDecision{wait: failures.Next(), renew: true}
	case codes.ResourceExhausted:
		if after, ok := identity.RetryAfter(st); ok {
			return retryDecision{wait: max(after, failures.Next())}
		}
		return retryDecision{wait: failures.Next(), bug: true}
	}
	return retryDecision{wait: failures.Next()}
}
