// Package ratelimit counts requests for the local Envoy, which loses its own token buckets whenever a route scope
// changes (ADR 0075). It implements Envoy's rate limit service. Each request describes its limits, so the service
// has no configuration.
package ratelimit

import (
	"context"
	"hash/maphash"
	"math"
	"sync"
	"time"

	rlsv3 "github.com/envoyproxy/go-control-plane/envoy/service/ratelimit/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"
)

// Service holds the token buckets of all limits. Use New.
type Service struct {
	started time.Time
	seed    maphash.Seed // random, so that a client cannot choose a key with the hash of another

	mu    sync.Mutex // guards store
	store store
}

// New returns a Service whose buckets are all full.
func New() *Service {
	return &Service{started: time.Now(), seed: maphash.MakeSeed(), store: store{limits: map[limitID]*limit{}}}
}

// ShouldRateLimit takes a token for each descriptor, and stops at the first empty bucket. The domain names the
// owner of the limits. A descriptor's first entry has the name of a limit and its tokenbucket.Spec. The optional
// second entry has the key of the bucket.
func (s *Service) ShouldRateLimit(_ context.Context, q *rlsv3.RateLimitRequest) (*rlsv3.RateLimitResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Since(s.started).Seconds()
	out := &rlsv3.RateLimitResponse{OverallCode: rlsv3.RateLimitResponse_OK}
	for _, d := range q.GetDescriptors() {
		result := &rlsv3.RateLimitResponse_DescriptorStatus{Code: rlsv3.RateLimitResponse_OK}
		out.Statuses = append(out.Statuses, result)
		entries := d.GetEntries()
		if len(entries) == 0 || out.GetOverallCode() != rlsv3.RateLimitResponse_OK {
			continue
		}
		id := limitID{owner: q.GetDomain(), name: entries[0].GetKey(), spec: entries[0].GetValue()}
		wait, err := s.store.take(id, maphash.String(s.seed, entries[len(entries)-1].GetValue()), now)
		if err != nil {
			return nil, status.Error(codes.InvalidArgument, err.Error())
		}
		if wait > 0 {
			out.OverallCode, result.Code = rlsv3.RateLimitResponse_OVER_LIMIT, rlsv3.RateLimitResponse_OVER_LIMIT
			result.DurationUntilReset = &durationpb.Duration{Seconds: int64(math.Ceil(wait))}
		}
	}
	return out, nil
}
