package webhook

import (
	"bytes"
	"time"

	"aether.io/aether/internal/process/backoff"
)

// writeBackoff schedules caBundle writes. A new bundle is written immediately. Rewriting the same
// bundle, after a failure or after another writer removed it, backs off exponentially.
type writeBackoff struct {
	bundle []byte    // bundle of the last attempt
	at     time.Time // time of the last attempt
	failed bool
	retry  backoff.Backoff
	pause  time.Duration // delay before writing the same bundle again
}

// wait returns the time left before bundle may be written.
func (p *writeBackoff) wait(bundle []byte, now time.Time) time.Duration {
	if !bytes.Equal(bundle, p.bundle) {
		return 0
	}
	return p.at.Add(p.pause).Sub(now)
}

// wrote records the outcome of an attempt to write bundle.
func (p *writeBackoff) wrote(bundle []byte, now time.Time, err error) {
	failed := err != nil
	initial, limit := minRestore, maxRestore
	if failed {
		initial, limit = minRetry, maxRetry
	}
	repeated := bytes.Equal(bundle, p.bundle) && p.failed == failed && now.Sub(p.at) <= 2*limit
	if !repeated {
		p.retry, p.pause = backoff.Exact(initial, limit), 0
	}
	if repeated || failed { // the first removal is undone immediately
		p.pause = p.retry.Next()
	}
	p.bundle, p.at, p.failed = bundle, now, failed
}
