package kube

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"aether.io/aether/internal/process/run"
)

// client sends requests to a Gateway.
type client struct {
	http.Client
	at string // host:port
}

func newClient(at string) *client {
	return &client{Client: http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{}}, at: at}
}

// get returns the response's status code and headers. The code is 0 if the request failed.
func (c *client) get(ctx context.Context, host string) (code int, header http.Header) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.at+"/", http.NoBody)
	if err != nil {
		return 0, nil
	}
	req.Host = host
	resp, err := c.Do(req)
	if err != nil {
		return 0, nil
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, resp.Body)
	return resp.StatusCode, resp.Header
}

// until polls host and returns the time of the first 200. It counts every status in codes.
func (c *client) until(ctx context.Context, host string, codes map[int]int) (time.Time, error) {
	deadline := time.Now().Add(waitTimeout)
	for {
		code, _ := c.get(ctx, host)
		now := time.Now()
		codes[code]++
		switch {
		case code == http.StatusOK:
			return now, nil
		case now.After(deadline):
			return now, fmt.Errorf("%s does not answer 200: %v", host, codes)
		}
		// Leave CPU time for the system being measured.
		if err := run.Sleep(ctx, 500*time.Microsecond); err != nil {
			return now, err
		}
	}
}
