package ratelimit

import (
	"context"
	"time"

	"aether.io/aether/internal/model/tokenbucket"
)

// SharedStore holds the buckets that all proxies share.
type SharedStore interface {
	// Take takes a token from every bucket, or from none if one is empty. It reports no shortage while it is unavailable.
	Take(context.Context, []Bucket) Shortage
}

// Bucket identifies a shared token bucket.
type Bucket struct {
	Limit string
	Spec  tokenbucket.Spec
	// Key is the client's address or the value of a header, which can be a secret.
	Key string
}

// Shortage has the index of an empty bucket, and the time until it has a token. The zero value admits the request.
type Shortage struct {
	Bucket int
	Wait   time.Duration
}
