// Package ratelimit counts requests for the local Envoy, which loses its own token buckets whenever a route scope
// changes (ADR 0075). It implements Envoy's rate limit service. Each request describes its limits, so the service
// has no configuration.
package ratelimit

import (
	"context"
	"hash/maphash"
	"math"
	"strings"
	"sync"
	"time"

	rlsv3 "github.com/envoyproxy/go-control-plane/envoy/service/ratelimit/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/model/tokenbucket"
)

// Service holds the token buckets of all limits. Use New.
type Service struct {
	shared  SharedStore
	started time.Time
	seed    maphash.Seed // random, so that a client cannot choose a key with the hash of another

	mu    sync.Mutex // guards store
	store store
}

// New returns a Service whose buckets are all full. If shared is nil, it counts all limits alone.
func New(shared SharedStore) *Service {
	return &Service{shared: shared, started: time.Now(), seed: maphash.MakeSeed(), store: store{limits: map[limitID]*limit{}}}
}

// ShouldRateLimit takes a token for each descriptor, and stops at the first empty bucket. The domain names the
// owner of the limits. A descriptor's first entry has the name of a limit and its tokenbucket.Spec. The optional
// second entry has the key of the bucket.
func (s *Service) ShouldRateLimit(ctx context.Context, q *rlsv3.RateLimitRequest) (*rlsv3.RateLimitResponse, error) {
	empty, wait, err := s.take(ctx, q)
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	out := &rlsv3.RateLimitResponse{OverallCode: rlsv3.RateLimitResponse_OK}
	for range q.GetDescriptors() {
		out.Statuses = append(out.Statuses, &rlsv3.RateLimitResponse_DescriptorStatus{Code: rlsv3.RateLimitResponse_OK})
	}
	if wait > 0 {
		out.OverallCode = rlsv3.RateLimitResponse_OVER_LIMIT
		out.Statuses[empty] = &rlsv3.RateLimitResponse_DescriptorStatus{
			Code: rlsv3.RateLimitResponse_OVER_LIMIT, DurationUntilReset: &durationpb.Duration{Seconds: int64(math.Ceil(wait))},
		}
	}
	return out, nil
}

// take returns the index of a descriptor whose bucket is empty, and the time until it has a token, or no time. A
// shared limit also has the local buckets of any other limit, which remain when the shared store fails.
func (s *Service) take(ctx context.Context, q *rlsv3.RateLimitRequest) (int, seconds, error) {
	var shared []Bucket
	var indexes []int
	for i, d := range q.GetDescriptors() {
		entries := d.GetEntries()
		if len(entries) == 0 {
			continue
		}
		id := limitID{owner: q.GetDomain(), name: entries[0].GetKey(), spec: entries[0].GetValue()}
		key := entries[len(entries)-1].GetValue()
		if s.shared != nil && strings.HasPrefix(id.name, traffic.SharedLimitPrefix) {
			spec, err := tokenbucket.Parse(id.spec)
			if err != nil {
				return 0, 0, err
			}
			shared = append(shared, Bucket{Limit: stage.CounterOwner(id.owner) + " " + id.name, Spec: spec, Key: key})
			indexes = append(indexes, i)
			if spec.Period == time.Second { // Envoy's own bucket suffices.
				continue
			}
		}
		wait, err := s.takeLocal(id, key)
		if err != nil || wait > 0 {
			return i, wait, err
		}
	}
	if len(shared) == 0 {
		return 0, 0, nil
	}
	shortage := s.shared.Take(ctx, shared)
	return indexes[shortage.Bucket], shortage.Wait.Seconds(), nil
}

func (s *Service) takeLocal(id limitID, key string) (seconds, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.store.take(id, maphash.String(s.seed, key), time.Since(s.started).Seconds())
}
