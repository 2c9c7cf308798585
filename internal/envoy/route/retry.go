package route

import (
	"fmt"
	"slices"
	"strings"
	"time"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	previousv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/retry/host/previous_hosts/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

const (
	// DefaultTries limits the attempts per request, which go to different endpoints if possible. Together
	// they must outlast a burst that fills a backend's listen queue.
	DefaultTries = 6

	// retryBackoff is Envoy's minimum. Envoy keeps reading the request between attempts. If the body
	// outgrows the retry buffer then, the request fails, and if it ends then, no timeout is started.
	retryBackoff = time.Millisecond

	// maxHostSelections limits how often Envoy repeats endpoint selection to avoid an endpoint it already
	// tried. The limit is high because least-request balancing favors the failed endpoint, which has
	// the fewest active requests. With two endpoints, it is picked three times out of four.
	maxHostSelections = 50
)

// DefaultRetryPolicy retries a request on another endpoint if it never reached the first one, so a dead
// endpoint that is still listed causes no errors. All three conditions guarantee that the backend did
// not process the request, so retrying is safe for any method. The route's timeout covers all
// attempts. The connection manager adds a fourth condition for idempotent requests.
//
// The policy is set on the cluster because it is the same for all routes and would otherwise enlarge
// every route update.
func DefaultRetryPolicy() (*routev3.RetryPolicy, error) {
	previous, err := wire.Pack(&previousv3.PreviousHostsPredicate{})
	return &routev3.RetryPolicy{
		RetryOn:      "connect-failure,refused-stream,reset-before-request",
		NumRetries:   wrapperspb.UInt32(DefaultTries - 1),
		RetryBackOff: &routev3.RetryPolicy_RetryBackOff{BaseInterval: durationpb.New(retryBackoff), MaxInterval: durationpb.New(retryBackoff)},
		RetryHostPredicate: []*routev3.RetryPolicy_RetryHostPredicate{{
			Name:       "envoy.retry_host_predicates.previous_hosts",
			ConfigType: &routev3.RetryPolicy_RetryHostPredicate_TypedConfig{TypedConfig: previous},
		}},
		HostSelectionRetryMaxAttempts: maxHostSelections,
	}, err
}

// MaxRetries is the highest value of [Retry.Attempts]. It bounds the load that one request can cause.
const MaxRetries = 20

// RetriableCarrier carries mesh.RetriableHeader from a cluster's filter to the router. It is a hop-by-hop
// header, so the connection manager removes it if the response reaches the client after the last attempt.
// Removing the original there instead would change every route table or listener.
const RetriableCarrier = "proxy-connection"

// Retry extends [DefaultRetryPolicy] for a route. The backends' clusters
// must omit their retry policy if Backoff is set, and only then.
type Retry struct {
	Attempts uint32        // retries after the first attempt, at most MaxRetries
	Codes    []uint32      // response statuses that are retried; see [GRPCStatus] for gRPC routes
	Backoff  time.Duration // average wait before a retry; 0 retries at once
	PerTry   time.Duration // limit of one attempt, until its response starts; 0 disables it
	// NonIdempotent repeats a request of any method after a reset or after PerTry, although it may have been processed.
	NonIdempotent bool
	// CodesOnlyIfIdempotent limits Codes to idempotent methods, which excludes gRPC calls.
	CodesOnlyIfIdempotent bool
}

func (r *Retry) check() error {
	if r.Attempts > MaxRetries {
		return check.Invalid("attempts", "must be at most %d", MaxRetries)
	}
	if i := slices.IndexFunc(r.Codes, func(code uint32) bool { return code < 400 || code > 599 }); i >= 0 {
		return fmt.Errorf("status %d: must be between 400 and 599", r.Codes[i])
	}
	if err := checkTimeout(r.Backoff); err != nil {
		return check.Within("backoff", err)
	}
	return check.Within("timeout of an attempt", checkTimeout(r.PerTry))
}

// GRPCStatus returns the gRPC status that an HTTP status stands for in [Retry.Codes], or "" if Envoy can retry
// no such status. The pairs are those of google.rpc.Code, plus 502, which gRPC clients report as UNAVAILABLE.
func GRPCStatus(code uint32) string {
	switch code {
	case 429:
		return "RESOURCE_EXHAUSTED"
	case 499:
		return "CANCELLED"
	case 500:
		return "INTERNAL"
	case 502, 503:
		return "UNAVAILABLE"
	case 504:
		return "DEADLINE_EXCEEDED"
	}
	return ""
}

// GRPCStatuses returns the statuses that are retried on a gRPC route.
func (r *Retry) GRPCStatuses() []string {
	if r.CodesOnlyIfIdempotent {
		return nil
	}
	var list []string
	for _, code := range r.Codes {
		if status := GRPCStatus(code); status != "" && !slices.Contains(list, status) {
			list = append(list, status)
		}
	}
	return list
}

// longestWait returns the upper bound of the wait before a retry. Envoy draws each wait at random from zero
// to that bound, and has no setting for a minimum.
func (r *Retry) longestWait() time.Duration { return max(2*r.Backoff, retryBackoff) }

// Total returns the time that all attempts and the waits between them can take, or 0 if it is unlimited.
func (r *Retry) Total() time.Duration {
	if r.PerTry <= 0 {
		return 0
	}
	tries, each := time.Duration(r.Attempts)+1, r.PerTry+r.longestWait()
	if each > maxTimeout/tries {
		return maxTimeout
	}
	return tries * each
}

// apply configures retries on a route that forwards to a backend. A cluster's retry policy overrides a route's,
// except for the timeout of an attempt. The other settings therefore travel in headers, which the router adds to
// the policy and then removes.
func (r *Retry) apply(p *wire.Packer, m *routev3.Route, grpc bool) {
	if r == nil {
		return
	}
	// The connection manager has already set "reset" for idempotent methods. It includes the timeout of an attempt.
	retryOn := "retriable-status-codes"
	if r.NonIdempotent {
		retryOn += ",reset,envoy-ratelimited" // the latter overrides [hcm.NoRetryHeader]
	}
	m.RequestHeadersToAdd = append(m.RequestHeadersToAdd,
		header("x-envoy-retry-on", retryOn, add),
		header("x-envoy-max-retries", fmt.Sprint(r.Attempts), overwrite))
	if len(r.Codes) > 0 {
		m.RequestHeadersToAdd = append(m.RequestHeadersToAdd, header("x-envoy-retriable-status-codes", r.codesFormat(), overwrite))
	}
	if statuses := r.GRPCStatuses(); grpc && len(statuses) > 0 {
		conditions := strings.ToLower(strings.ReplaceAll(strings.Join(statuses, ","), "_", "-"))
		m.RequestHeadersToAdd = append(m.RequestHeadersToAdd, header("x-envoy-retry-grpc-on", conditions, overwrite))
	}
	switch {
	case r.Backoff > 0:
		m.GetRoute().RetryPolicy = r.backoffPolicy(p)
	case r.PerTry > 0:
		m.GetRoute().RetryPolicy = &routev3.RetryPolicy{PerTryTimeout: durationpb.New(r.PerTry)}
	}
}

// codesFormat returns the format string for the statuses that a request is retried after.
func (r *Retry) codesFormat() string {
	codes := make([]string, len(r.Codes))
	for i, code := range r.Codes {
		codes[i] = fmt.Sprint(code)
	}
	list := strings.Join(codes, ",")
	if !r.CodesOnlyIfIdempotent {
		return list
	}
	return "%CEL(request.method in ['" + strings.Join(wire.IdempotentMethods(), "','") + "'] ? '" + list + "' : '')%"
}

// backoffPolicy returns the policy that replaces that of the cluster, because no header sets the backoff.
func (r *Retry) backoffPolicy(p *wire.Packer) *routev3.RetryPolicy {
	m, err := DefaultRetryPolicy()
	p.Check(err)
	m.PerTryTimeout = wire.Timeout(r.PerTry)
	m.RetriableRequestHeaders = UnlessNoRetries()
	m.RetryBackOff = &routev3.RetryPolicy_RetryBackOff{BaseInterval: durationpb.New(r.longestWait()), MaxInterval: durationpb.New(r.longestWait())}
	// The value is compared because backends outside the mesh may send this header with its usual meaning.
	m.RetryOn += ",retriable-headers"
	m.RetriableHeaders = []*routev3.HeaderMatcher{matchHeader(RetriableCarrier, wire.String(mesh.RetriableUnsent+"|"+mesh.RetriableDropped, true))}
	return m
}
