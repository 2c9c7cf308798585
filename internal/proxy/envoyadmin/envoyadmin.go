// Package envoyadmin is a client for the admin API of the proxy's Envoy, which listens on a Unix
// socket. It also reads the kernel's socket tables to check which ports are bound.
package envoyadmin

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"syscall"
	"time"

	"aether.io/aether/internal/envoy/hcm"
)

const (
	// requestTimeout bounds one admin request.
	requestTimeout = 2 * time.Second
	// statsTimeout bounds a request for all statistics, which is slow with thousands of clusters.
	statsTimeout = 5 * time.Second
	// maxTextBytes limits plain-text responses, in bytes.
	maxTextBytes = 1 << 20
	// maxJSONBytes limits JSON responses, which include config dumps.
	maxJSONBytes = 64 << 20
)

// ErrAbsent means that nothing listens on the admin socket.
var ErrAbsent = errors.New("no Envoy is running")

// Client calls the admin API of one Envoy. It is safe for concurrent use.
type Client struct{ http *http.Client }

// New returns a Client for the admin socket at the given path.
func New(socket string) *Client {
	var d net.Dialer
	return &Client{http: &http.Client{Transport: &http.Transport{
		MaxIdleConns: 2, IdleConnTimeout: time.Minute, DisableCompression: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return d.DialContext(ctx, "unix", socket) },
	}}}
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// StartDraining makes Envoy close each connection after its next response, with "Connection: close" for
// HTTP/1 and GOAWAY for HTTP/2. New connections are still accepted and treated the same way. It is
// idempotent.
//
// It works by failing Envoy's health check. That is the only method that is reversible and takes
// effect immediately, regardless of Envoy's drain time and strategy.
func (c *Client) StartDraining(ctx context.Context) error {
	_, err := c.call(ctx, http.MethodPost, "/healthcheck/fail")
	return err
}

// StopDraining undoes StartDraining.
func (c *Client) StopDraining(ctx context.Context) error {
	_, err := c.call(ctx, http.MethodPost, "/healthcheck/ok")
	return err
}

// Connections returns the number of open downstream connections.
func (c *Client) Connections(ctx context.Context) (int, error) {
	return c.sum(ctx, "downstream_cx_active", isListenerTotal)
}

// Requests returns the number of active downstream requests.
func (c *Client) Requests(ctx context.Context) (int, error) {
	return c.sum(ctx, "downstream_rq_active", func(name string) bool { return !strings.HasPrefix(name, "http.admin.") })
}

// Transfers returns the number of active requests, and of connections without HTTP.
func (c *Client) Transfers(ctx context.Context) (int, error) {
	all, allErr := c.Connections(ctx)
	parsed, parsedErr := c.sum(ctx, "downstream_cx_active", func(name string) bool {
		return strings.HasPrefix(name, "http.") && !strings.HasPrefix(name, "http.admin.")
	})
	requests, requestsErr := c.Requests(ctx)
	return requests + max(all-parsed, 0), cmp.Or(allErr, parsedErr, requestsErr)
}

// sum adds up the gauges whose names end in suffix and satisfy include.
func (c *Client) sum(ctx context.Context, suffix string, include func(name string) bool) (int, error) {
	text, err := c.call(ctx, http.MethodGet, "/stats?filter="+suffix+"$")
	if err != nil {
		return 0, err
	}
	sum := 0
	lines := bufio.NewScanner(bytes.NewReader(text))
	for lines.Scan() {
		name, value, found := strings.Cut(lines.Text(), ": ")
		if !found || !include(name) {
			continue
		}
		n, err := strconv.Atoi(value)
		if err != nil {
			return 0, fmt.Errorf("parse Envoy statistic %s: %w", name, err)
		}
		sum += n
	}
	return sum, lines.Err()
}

// Counters returns the non-zero counters and gauges whose names match the regular expression filter.
// It skips statistics with non-integer values.
func (c *Client) Counters(ctx context.Context, filter string) (map[string]uint64, error) {
	text, err := c.call(ctx, http.MethodGet, "/stats?usedonly&filter="+url.QueryEscape(filter))
	if err != nil {
		return nil, err
	}
	out := map[string]uint64{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": ")
		if n, err := strconv.ParseUint(value, 10, 64); err == nil && n > 0 {
			out[name] = n
		}
	}
	return out, nil
}

// isListenerTotal reports whether name is a listener's total, as opposed to a per-worker, admin or
// HTTP-level gauge.
func isListenerTotal(name string) bool {
	return strings.HasPrefix(name, "listener.") && !strings.HasPrefix(name, "listener.admin.") && !strings.Contains(name, ".worker_")
}

// Prometheus appends Envoy's statistics to w in Prometheus text format. It truncates them at a line
// boundary to at most limit bytes, and reports whether they are complete. It omits the metrics of
// "aetherctl top".
func (c *Client) Prometheus(ctx context.Context, w *bytes.Buffer, limit int64) (whole bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, statsTimeout)
	defer cancel()
	body, err := c.open(ctx, http.MethodGet, "/stats/prometheus?invert_filter&filter="+url.QueryEscape(`^`+hcm.LivePrefix+`\.`))
	if err != nil {
		return false, err
	}
	defer body.Close()
	begin := w.Len()
	n, err := io.Copy(w, io.LimitReader(body, limit+1))
	if err != nil {
		w.Truncate(begin)
		return false, fmt.Errorf("read Envoy statistics: %w", err)
	}
	if n > limit {
		w.Truncate(begin + bytes.LastIndexByte(w.Bytes()[begin:begin+int(limit)], '\n') + 1)
	}
	return n <= limit, nil
}

// GetJSON fetches an admin path and decodes the JSON response into v.
func (c *Client) GetJSON(ctx context.Context, path string, v any) error {
	body, err := c.read(ctx, http.MethodGet, path, maxJSONBytes)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(body, v); err != nil {
		return fmt.Errorf("decode Envoy admin response %s: %w", path, err)
	}
	return nil
}

func (c *Client) call(ctx context.Context, method, path string) ([]byte, error) {
	return c.read(ctx, method, path, maxTextBytes)
}

// read sends a request and returns the response body. It fails if the body exceeds limit bytes.
func (c *Client) read(ctx context.Context, method, path string, limit int) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	body, err := c.open(ctx, method, path)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	text, err := io.ReadAll(io.LimitReader(body, int64(limit)+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("read Envoy admin response %s: %w", path, err)
	case len(text) > limit:
		return nil, fmt.Errorf("read Envoy admin response %s: larger than %d bytes", path, limit)
	}
	return text, nil
}

func (c *Client) open(ctx context.Context, method, path string) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://envoy"+path, http.NoBody)
	if err != nil {
		return nil, fmt.Errorf("build Envoy admin request: %w", err)
	}
	resp, err := c.send(req)
	if err != nil {
		return nil, err
	}
	return resp.Body, nil
}

// send returns a response with status 200, whose body the caller must close.
func (c *Client) send(req *http.Request) (*http.Response, error) {
	path := req.URL.RequestURI()
	resp, err := c.http.Do(req)
	switch {
	case errors.Is(err, syscall.ENOENT) || errors.Is(err, syscall.ECONNREFUSED):
		return nil, fmt.Errorf("call Envoy admin %s: %w (%w)", path, ErrAbsent, errors.Unwrap(err))
	case err != nil:
		return nil, fmt.Errorf("call Envoy admin %s: %w", path, err)
	case resp.StatusCode != http.StatusOK:
		_ = resp.Body.Close()
		return nil, fmt.Errorf("call Envoy admin %s: %s", path, resp.Status)
	}
	return resp, nil
}
