package ratelimit

import (
	"strconv"
	"testing"
	"time"

	"aether.io/aether/internal/model/tokenbucket"
)

func perMinute(owner string, burst uint32) limitID {
	return limitID{owner: owner, spec: tokenbucket.Spec{Requests: 2, Period: time.Minute, Burst: burst}.String()}
}

func TestBucketRefillsAtItsRate(t *testing.T) {
	s := &New(nil).store
	for i, step := range []struct{ now, wait seconds }{
		{0, 0}, {0, 0}, {0, 30}, {20, 10}, {30 - tolerance/2, 0}, {30, 30}, {61, 0}, {61, 29}, {900, 0}, {900, 0}, {900, 30},
	} {
		if wait, err := s.take(perMinute("a", 2), 1, step.now); wait != step.wait || err != nil {
			t.Errorf("request %d at %v s: got a wait of %v s, %v; want %v s", i, step.now, wait, err, step.wait)
		}
	}
}

func TestManyClientsUseBoundedMemoryAndSpareOtherLimits(t *testing.T) {
	s, quiet := &New(nil).store, perMinute("quiet", 1)
	s.take(quiet, 1, 0)
	for owner := range 40 {
		id := perMinute(strconv.Itoa(owner), 1)
		for key := range uint64(tokenbucket.MaxKeys + 100) {
			s.take(id, key, 0)
		}
	}
	if wait, _ := s.take(quiet, 1, 0); wait == 0 {
		t.Error("the bucket of a quiet route was evicted")
	}
	var size int
	for id, l := range s.limits {
		if size += l.size(); len(l.fullAt) > tokenbucket.MaxKeys {
			t.Errorf("%s has %d buckets", id.owner, len(l.fullAt))
		}
	}
	if size > maxSize || size != s.size {
		t.Errorf("the size is %d and recorded as %d, want at most %d", size, s.size, maxSize)
	}
	if s.shrink(sweepInterval); len(s.limits) != 0 || s.size != 0 {
		t.Errorf("%d limits of size %d remain after all buckets refilled", len(s.limits), s.size)
	}
}

func TestInvalidLimitIsAnError(t *testing.T) {
	for _, spec := range []string{"", "0/60s,1", "1/0s,1", "1/60s,0", "1/60s,-1"} {
		if _, err := New(nil).store.take(limitID{spec: spec}, 1, 0); err == nil {
			t.Errorf("%q was accepted", spec)
		}
	}
}
