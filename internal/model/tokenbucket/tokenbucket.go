// Package tokenbucket describes a rate limit to aether-proxy. The controller writes the description into Envoy's
// configuration, and Envoy sends it with each request to count, so it must stay readable across releases.
package tokenbucket

import (
	"fmt"
	"time"
)

// Spec is the rate and size of a token bucket. All fields are positive.
type Spec struct {
	Requests uint32        // per Period
	Period   time.Duration // in whole seconds
	Burst    uint32
}

const format = "%d/%ds,%d"

// String returns the form that [Parse] reads.
func (s Spec) String() string {
	return fmt.Sprintf(format, s.Requests, int64(s.Period.Seconds()), s.Burst)
}

// Parse reads the result of [Spec.String].
func Parse(text string) (Spec, error) {
	var requests, seconds, burst uint32
	if _, err := fmt.Sscanf(text, format, &requests, &seconds, &burst); err != nil {
		return Spec{}, fmt.Errorf("parse token bucket %q: %w", text, err)
	}
	if min(requests, seconds, burst) == 0 {
		return Spec{}, fmt.Errorf("parse token bucket %q: the numbers must be at least 1", text)
	}
	return Spec{Requests: requests, Period: time.Duration(seconds) * time.Second, Burst: burst}, nil
}

// MaxKeys is the number of client addresses or header values for which one limit has a bucket.
const MaxKeys = 4096
