package identity

import (
	"testing"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/process/backoff"
)

func TestRetryDelays(t *testing.T) {
	limited := func(d time.Duration) error {
		st, err := status.New(codes.ResourceExhausted, "slow down").WithDetails(&errdetails.RetryInfo{RetryDelay: durationpb.New(d)})
		if err != nil {
			t.Fatal(err)
		}
		return st.Err()
	}
	cases := map[string]struct {
		err         error
		least, most time.Duration
	}{
		"permission denied uses the maximum backoff":            {status.Error(codes.PermissionDenied, ""), backoff.Ceiling / 2, backoff.Ceiling},
		"a rejected CSR uses the initial backoff":               {status.Error(codes.InvalidArgument, ""), backoff.Floor / 2, backoff.Floor},
		"a rejected token uses the initial backoff":             {status.Error(codes.Unauthenticated, ""), backoff.Floor / 2, backoff.Floor},
		"an unusable CA uses the initial backoff":               {status.Error(codes.Unavailable, ""), backoff.Floor / 2, backoff.Floor},
		"an empty token file uses the initial backoff":          {errNoToken, backoff.Floor / 2, backoff.Floor},
		"a rate limit uses the server's delay":                  {limited(7 * time.Second), 7 * time.Second, 7700 * time.Millisecond},
		"a rate limit without a delay uses the initial backoff": {status.Error(codes.ResourceExhausted, ""), backoff.Floor / 2, backoff.Floor},
		"a negative server delay uses the initial backoff":      {limited(-time.Hour), backoff.Floor / 2, backoff.Floor},
		"an excessive server delay is capped at ten minutes":    {limited(1000 * time.Hour), 10 * time.Minute, 11 * time.Minute},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			for range 100 {
				var r retry
				if got := r.failed(tc.err, 0); got < tc.least || got > tc.most {
					t.Fatalf("waits %s, want %s to %s", got, tc.least, tc.most)
				}
			}
		})
	}
}

func TestRetriesSpeedUpBeforeTheSVIDExpires(t *testing.T) {
	var r retry
	for range 20 {
		r.failed(errNoToken, 0)
	}
	for remaining, most := range map[time.Duration]time.Duration{time.Hour: backoff.Ceiling, 20 * time.Second: 5 * time.Second, time.Millisecond: time.Second} {
		if got := r.failed(errNoToken, remaining); got < most/2 || got > most {
			t.Errorf("waits %s with %s remaining, want %s to %s", got, remaining, most/2, most)
		}
	}
}

func TestRepeatedRenewalRequestsBackOff(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	var r retry
	r.succeeded(now)
	var waits []time.Duration
	for range 8 {
		waits = append(waits, r.onDemand(now))
		r.succeeded(now)
	}
	if waits[0] != 0 || waits[1] == 0 || waits[7] < 5*time.Second {
		t.Errorf("delays %v, want 0 followed by increasing delays", waits)
	}
	if w := r.onDemand(now.Add(2 * time.Minute)); w != 0 {
		t.Errorf("delay after the quiet period is %s, want 0", w)
	}
}

func TestRenewalIsAtHalfOfTheLifetime(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	for range 1000 {
		d := renewIn(now, now.Add(24*time.Hour))
		if d < 12*time.Hour*9/10 || d > 12*time.Hour*11/10 {
			t.Fatalf("renews in %s", d)
		}
		if d := renewIn(now, now.Add(50*time.Millisecond)); d < time.Second {
			t.Fatalf("a nearly expired SVID renews in %s, want at least 1s", d)
		}
		if d := renewIn(now, now.Add(-time.Hour)); d < time.Second {
			t.Fatalf("an expired SVID renews in %s, want at least 1s", d)
		}
	}
}
