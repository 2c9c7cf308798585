package ratelimit

import "aether.io/aether/internal/model/tokenbucket"

// seconds is a duration, or a time since the service started. The time to refill a bucket can overflow time.Duration.
type seconds = float64

const (
	// tolerance admits a request slightly early. Envoy has admitted it by its own bucket, and calls take varying times.
	tolerance     seconds = 0.1
	sweepInterval seconds = 60

	// maxSize bounds the memory of the store, in buckets of about 40 bytes. A limit itself counts as limitSize.
	maxSize   = 128 << 10
	limitSize = 16
	// sampleSize is the number of entries that an eviction compares.
	sampleSize = 64
)

type limitID struct{ owner, name, spec string }

type limit struct {
	interval seconds // to gain one token
	burst    float64
	fullAt   map[uint64]seconds // by the hash of the key; an absent bucket is full
}

func (l *limit) size() int { return limitSize + len(l.fullAt) }

// store holds the buckets that are not full. Evicting one is safe, because Envoy still enforces the limit.
type store struct {
	limits map[limitID]*limit
	size   int // of all limits
	swept  seconds
}

// take removes a token from a bucket and returns 0, or returns the time until the bucket has one.
func (s *store) take(id limitID, key uint64, now seconds) (seconds, error) {
	s.shrink(now)
	l := s.limits[id]
	if l == nil {
		spec, err := tokenbucket.Parse(id.spec)
		if err != nil {
			return 0, err
		}
		l = &limit{interval: spec.Period.Seconds() / float64(spec.Requests), burst: float64(spec.Burst), fullAt: map[uint64]seconds{}}
		s.limits[id], s.size = l, s.size+l.size()
	}
	fullAt, known := l.fullAt[key]
	if wait := fullAt - now - (l.burst-1)*l.interval; wait > tolerance {
		return wait, nil
	}
	switch {
	case known:
	case len(l.fullAt) < tokenbucket.MaxKeys:
		s.size++
	default:
		delete(l.fullAt, sampleLowest(l.fullAt, func(at seconds) float64 { return at }))
	}
	l.fullAt[key] = max(fullAt, now) + l.interval
	return 0, nil
}

// shrink drops full buckets once per sweepInterval. Above maxSize it drops the largest limits, so that a route with
// many clients does not displace the buckets of other routes.
func (s *store) shrink(now seconds) {
	if now-s.swept >= sweepInterval {
		s.swept, s.size = now, 0
		for id, l := range s.limits {
			left := map[uint64]seconds{} // deleting from a map frees no memory
			for key, at := range l.fullAt {
				if at > now {
					left[key] = at
				}
			}
			if l.fullAt = left; len(left) == 0 {
				delete(s.limits, id)
				continue
			}
			s.size += l.size()
		}
	}
	for s.size > maxSize {
		id := sampleLowest(s.limits, func(l *limit) float64 { return -float64(l.size()) })
		s.size -= s.limits[id].size()
		delete(s.limits, id)
	}
}

// sampleLowest returns the key with the lowest rank among sampleSize random entries of a map that is not empty.
func sampleLowest[K comparable, V any](m map[K]V, rank func(V) float64) (key K) {
	seen, lowest := 0, 0.0
	for k, v := range m {
		if r := rank(v); seen == 0 || r < lowest {
			key, lowest = k, r
		}
		if seen++; seen == sampleSize {
			break
		}
	}
	return key
}
