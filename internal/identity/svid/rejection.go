package svid

import (
	"errors"
	"fmt"
)

// Audience is the audience that ServiceAccount tokens must be issued for.
const Audience = "coxswain-discovery"

// Causes of a token's rejection.
var (
	ErrMalformedToken = errors.New("malformed token")
	ErrWrongAudience  = errors.New("wrong audience")
	ErrTokenExpired   = errors.New("token expired")
	ErrUnboundToken   = errors.New("token not bound to a pod")
	ErrPodGone        = errors.New("bound pod gone")
)

// TokenError explains a token's rejection to the operator. It must never be sent to the caller. It
// wraps ErrUnauthenticated and its Cause.
type TokenError struct {
	Cause  error  // one of the causes above, or nil for any other rejection
	Detail string // bounded, printable text without the token

	// Workload is the subject of the token. Its fields are valid Kubernetes names or empty. Unless
	// Verified is set, they are claims that any caller can forge.
	Workload Workload
	Verified bool // the API server authenticated the token
}

func (e *TokenError) Error() string { return fmt.Sprintf("%v: %s", ErrUnauthenticated, e.Detail) }

// Is reports whether target is ErrUnauthenticated or the Cause.
func (e *TokenError) Is(target error) bool {
	return target == ErrUnauthenticated || target == e.Cause
}
