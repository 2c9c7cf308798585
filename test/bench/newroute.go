package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

// sample holds the results of one measurement.
type sample struct {
	took  []time.Duration // sorted
	codes map[int]int
}

func (s sample) mean() time.Duration {
	var sum time.Duration
	for _, d := range s.took {
		sum += d
	}
	return sum / time.Duration(max(1, len(s.took)))
}

func (s sample) quantile(q float64) time.Duration { return s.took[int(q*float64(len(s.took)-1))] }

func (s sample) checkCodes() error {
	for code := range s.codes {
		if code != http.StatusOK && code != http.StatusNotFound {
			return fmt.Errorf("status codes other than 404 and 200 were seen: %v", s.codes)
		}
	}
	return nil
}

func round(d time.Duration) time.Duration { return d.Round(10 * time.Microsecond) }

// await polls host until it returns 200, and returns the time elapsed since at.
func await(ctx context.Context, c *http.Client, port int, host string, at time.Time, codes map[int]int) (time.Duration, error) {
	for {
		code := get(ctx, c, port, host)
		took := time.Since(at)
		codes[code]++
		if code == http.StatusOK {
			return took, nil
		}
		if took > waitTimeout {
			return 0, fmt.Errorf("%s does not answer 200: %v", host, codes)
		}
		time.Sleep(200 * time.Microsecond) // leave CPU time for the system being measured
	}
}

// get returns the response's status code, or 0 if the request failed.
func get(ctx context.Context, c *http.Client, port int, host string) int {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/", port), http.NoBody)
	if err != nil {
		return 0
	}
	req.Host = host
	resp, err := c.Do(req)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, resp.Body)
	return resp.StatusCode
}

// measure adds routes to n existing ones, one at a time, and times each.
func measure(ctx context.Context, port, n, edits int, add func(i int) (time.Time, error)) (sample, error) {
	c := &http.Client{Timeout: 5 * time.Second}
	defer c.CloseIdleConnections()
	s := sample{codes: map[int]int{}}
	for i := n; i < n+edits; i++ {
		time.Sleep(20 * time.Millisecond) // let the system become idle
		at, err := add(i)
		if err != nil {
			return s, err
		}
		took, err := await(ctx, c, port, host(i), at, s.codes)
		if err != nil {
			return s, err
		}
		s.took = append(s.took, took)
	}
	slices.Sort(s.took)
	return s, s.checkCodes()
}

// awaitStart waits until the first and the last of n routes respond with 200. It polls slowly, to leave the
// CPU to the processes that are starting.
func awaitStart(ctx context.Context, port, n int) error {
	c := &http.Client{Timeout: 5 * time.Second}
	defer c.CloseIdleConnections()
	err := wait.PollUntilContextTimeout(ctx, 20*time.Millisecond, startTimeout, true, func(ctx context.Context) (bool, error) {
		return get(ctx, c, port, host(n-1)) == http.StatusOK && get(ctx, c, port, host(0)) == http.StatusOK, nil
	})
	if err != nil {
		return fmt.Errorf("wait until %d routes serve: %w", n, err)
	}
	return nil
}
