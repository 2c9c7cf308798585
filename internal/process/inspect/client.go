package inspect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// Request timeouts for a local and a remote process.
const (
	timeout       = 5 * time.Second
	remoteTimeout = 15 * time.Second
)

// ErrNoPage means that the process does not serve a path.
var ErrNoPage = errors.New("the process has no such page, and may be an older version")

// Client queries the inspection API of one process.
type Client struct {
	http    *http.Client
	timeout time.Duration // per request
}

// NewClient returns a Client for the process that listens on a Unix socket.
func NewClient(socket string) *Client {
	var d net.Dialer
	return newClient(timeout, func(ctx context.Context) (net.Conn, error) { return d.DialContext(ctx, "unix", socket) })
}

// NewRemoteClient returns a Client for a remote process, using dial to connect.
func NewRemoteClient(dial func(context.Context) (net.Conn, error)) *Client {
	return newClient(remoteTimeout, func(ctx context.Context) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, remoteTimeout) // http.Transport dials without the request's deadline
		defer cancel()
		return dial(ctx)
	})
}

func newClient(timeout time.Duration, dial func(context.Context) (net.Conn, error)) *Client {
	return &Client{timeout: timeout, http: &http.Client{Transport: &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) { return dial(ctx) },
	}}}
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Get fetches path and decodes the JSON response into v.
func (c *Client) Get(ctx context.Context, path string, v any) error {
	return c.GetAtMost(ctx, path, math.MaxInt64, v)
}

// GetAtMost is like Get, but fails for a response of more than limit bytes.
func (c *Client) GetAtMost(ctx context.Context, path string, limit int64, v any) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	body, err := c.open(ctx, path)
	if err != nil {
		return err
	}
	defer body.Close()
	if err := json.NewDecoder(http.MaxBytesReader(nil, body, limit)).Decode(v); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}

// GetText returns at most limit bytes of a page that is not JSON, such as MetricsPath.
func (c *Client) GetText(ctx context.Context, path string, limit int64) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	body, err := c.open(ctx, path)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	text, err := io.ReadAll(io.LimitReader(body, limit))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return text, nil
}

// Event is a journal.Event as a client receives it, with Detail left undecoded.
type Event struct {
	Seq     uint64          `json:"seq"`
	At      time.Time       `json:"at"`
	Kind    string          `json:"kind"`
	Message string          `json:"message"`
	Detail  json.RawMessage `json:"detail,omitempty"`
}

// WatchEvents calls each for every event with a sequence number above since, until ctx is done or the
// process exits.
func (c *Client) WatchEvents(ctx context.Context, since uint64, each func(Event)) error {
	body, err := c.open(ctx, EventsPath+"?since="+strconv.FormatUint(since, 10))
	if err != nil {
		return err
	}
	defer body.Close()
	dec := json.NewDecoder(body)
	for {
		var e Event
		if err := dec.Decode(&e); err != nil {
			return fmt.Errorf("watch events: %w", err)
		}
		each(e)
	}
}

func (c *Client) open(ctx context.Context, path string) (io.ReadCloser, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://process"+path, http.NoBody)
	if err != nil {
		return nil, err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		if urlErr, ok := errors.AsType[*url.Error](err); ok {
			err = urlErr.Err // omit the URL, whose host is a placeholder
		}
		return nil, err
	}
	if resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusServiceUnavailable { // /readyz returns a valid body with 503
		text, _ := io.ReadAll(io.LimitReader(resp.Body, 4096))
		_ = resp.Body.Close()
		if resp.StatusCode == http.StatusNotFound {
			return nil, fmt.Errorf("get %s: %s: %w", path, resp.Status, ErrNoPage)
		}
		return nil, fmt.Errorf("get %s: %s: %s", path, resp.Status, strings.TrimSpace(string(text)))
	}
	return resp.Body, nil
}
