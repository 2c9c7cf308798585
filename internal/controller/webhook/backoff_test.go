package webhook

import (
	"errors"
	"testing"
	"time"
)

// A removed bundle is restored immediately the first time, then with backoff. A new bundle never
// waits, and the backoff resets after a quiet period.
func TestWriteBackoff(t *testing.T) {
	one, two := []byte("one"), []byte("two")
	now := time.Now()
	var p writeBackoff
	write := func(bundle []byte, err error) (waited time.Duration) {
		waited = max(p.wait(bundle, now), 0)
		now = now.Add(waited)
		p.wrote(bundle, now, err)
		return waited
	}
	is := func(why string, got, want time.Duration) {
		t.Helper()
		if got != want {
			t.Errorf("%s: %s, want %s", why, got, want)
		}
	}
	is("first write", write(one, nil), 0)
	is("removed once", write(one, nil), 0)
	is("twice", write(one, nil), minRestore)
	is("again", write(one, nil), 2*minRestore)
	is("another bundle", write(two, nil), 0)
	for range 20 {
		write(two, nil)
	}
	is("restore delay is capped", write(two, nil), maxRestore)
	now = now.Add(3 * maxRestore)
	is("after a long time", write(two, nil), 0)
	is("first removal after the reset", write(two, nil), 0)
	failed := errors.New("forbidden")
	now = now.Add(3 * maxRestore)
	is("first failure", write(two, failed), 0)
	is("first retry", write(two, failed), minRetry)
	is("second retry", write(two, failed), 2*minRetry)
	for range 20 {
		write(two, failed)
	}
	is("retry delay is capped", write(two, failed), maxRetry)
	is("successful retry", write(two, nil), maxRetry)
	is("after success", write(two, nil), 0)
}
