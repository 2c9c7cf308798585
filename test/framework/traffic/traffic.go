// Package traffic sends continuous requests and counts failures, so that a test can check that an
// operation loses no traffic. Its clients use HTTP/1.1 with and without keep-alive, h2c, WebSocket,
// gRPC and plain TCP. Like most real clients, KeepAlive retries when a reused connection closes before any
// response arrives. The other clients never repeat a request that the server may have processed.
package traffic

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
)

// Kind is a client's protocol and connection behavior.
type Kind string

// The kinds of clients.
const (
	KeepAlive Kind = "HTTP/1.1 keep-alive"
	Fresh     Kind = "HTTP/1.1 without keep-alive"
	HTTP2     Kind = "HTTP/2"
	WebSocket Kind = "WebSocket"
	// Once sends non-idempotent requests, so it does not retry.
	Once Kind = "HTTP/1.1 keep-alive without retries"
	// GRPC sends unary calls on one grpc-go channel without a retry policy. It needs HTTP/2 up to the server.
	GRPC Kind = "gRPC"
	// TCP opens a new [Session] for each message. In the mesh, each one needs a new TLS handshake.
	TCP Kind = "TCP with a new connection per message"
)

// Kinds is the default set of clients: all kinds except Once, GRPC and TCP.
var Kinds = []Kind{KeepAlive, Fresh, HTTP2, WebSocket}

const (
	// requestInterval is the default minimum interval between a client's requests.
	requestInterval = 20 * time.Millisecond
	// clientsPerKind is the number of clients of each kind. A single client might reach only one replica.
	clientsPerKind = 2
	// requestTimeout limits one request, and therefore how long Stop can take.
	requestTimeout = 15 * time.Second
	// maxReported limits how many failures are listed individually.
	maxReported = 20
)

// Flow is a set of running clients.
type Flow struct {
	stop     context.CancelFunc // aborts the requests in flight
	finish   context.CancelFunc // stops the clients between requests
	interval time.Duration
	work     sync.WaitGroup

	mu     sync.Mutex // guards the fields below
	counts map[Kind]int
	lost   []string
	losses int
}

// Start sends requests for host to address (host:port) until Stop is called or the test ends. kinds
// defaults to [Kinds]. Start returns after each client has completed one successful request.
func Start(t testing.TB, address, host string, kinds ...Kind) *Flow {
	t.Helper()
	return StartFrom(t, (&net.Dialer{}).DialContext, address, host, kinds...)
}

// Dial opens a connection, like [net.Dialer.DialContext].
type Dial = func(ctx context.Context, network, address string) (net.Conn, error)

// StartFrom is like [Start], but opens its connections with dial.
func StartFrom(t testing.TB, dial Dial, address, host string, kinds ...Kind) *Flow {
	t.Helper()
	return StartWith(t, Config{Dial: dial, Address: address, Host: host, Kinds: kinds})
}

// Config configures StartWith. Address is required.
type Config struct {
	Dial     Dial          // default: connect from this process
	Address  string        // host:port
	Host     string        // the HTTP Host header
	Header   http.Header   // further headers; WebSocket and GRPC do not send them
	Kinds    []Kind        // default [Kinds]
	Interval time.Duration // minimum interval between a client's requests; default 20 ms
}

func (c Config) client(k Kind) client {
	if c.Dial == nil {
		c.Dial = (&net.Dialer{}).DialContext
	}
	return client{kind: k, dial: c.Dial, address: c.Address, host: c.Host, header: c.Header}
}

// Send performs one request of a kind on a new connection.
func (c Config) Send(ctx context.Context, k Kind) error {
	one := c.client(k)
	defer one.close()
	return one.send(ctx)
}

// StartWith is like [Start], with all settings.
func StartWith(t testing.TB, config Config) *Flow {
	t.Helper()
	if len(config.Kinds) == 0 {
		config.Kinds = Kinds
	}
	ctx, cancel := context.WithCancel(t.Context())
	sending, finish := context.WithCancel(ctx)
	f := &Flow{stop: cancel, finish: finish, interval: cmp.Or(config.Interval, requestInterval), counts: map[Kind]int{}}
	t.Cleanup(func() { cancel(); f.work.Wait() })
	for _, k := range config.Kinds {
		for range clientsPerKind {
			c := config.client(k)
			if err := c.send(ctx); err != nil {
				t.Fatalf("%s: initial request failed: %v", k, err)
			}
			f.work.Go(func() { f.run(ctx, sending.Done(), c) })
		}
	}
	return f
}

// run sends requests until finished is closed. A request that ctx aborts is not counted.
func (f *Flow) run(ctx context.Context, finished <-chan struct{}, c client) {
	defer c.close()
	tick := time.NewTicker(f.interval)
	defer tick.Stop()
	for {
		started := time.Now()
		err := c.send(ctx)
		if ctx.Err() != nil {
			return
		}
		f.record(c.kind, started, err)
		select {
		case <-finished:
			return
		case <-tick.C:
		}
	}
}

func (f *Flow) record(k Kind, started time.Time, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.counts[k]++
	if err == nil {
		return
	}
	if f.losses++; len(f.lost) < maxReported {
		f.lost = append(f.lost, fmt.Sprintf("%s %s, after %s: %v", started.UTC().Format("15:04:05.000"), k, time.Since(started).Round(time.Millisecond), err))
	}
}

// Counts returns the number of requests of each kind, including failed ones.
func (f *Flow) Counts() map[Kind]int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return maps.Clone(f.counts)
}

// Losses returns the number of failed requests.
func (f *Flow) Losses() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.losses
}

// Finish stops the clients after their requests in flight have ended, so that a request that hangs counts
// as lost.
func (f *Flow) Finish() {
	f.finish()
	f.work.Wait()
}

// Stop stops the clients. It fails the test if any request failed or none was sent.
func (f *Flow) Stop(t testing.TB) {
	t.Helper()
	f.stop()
	f.work.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.losses > 0 {
		t.Errorf("%d requests failed:\n%s", f.losses, strings.Join(f.lost, "\n"))
	}
	for _, k := range slices.Sorted(maps.Keys(f.counts)) {
		t.Logf("%s: %d requests", k, f.counts[k])
	}
	if len(f.counts) == 0 {
		t.Error("no requests were sent")
	}
}

// client sends one request at a time.
type client struct {
	kind          Kind
	dial          Dial
	address, host string
	header        http.Header
	http          *http.Client
	grpc          *grpc.ClientConn
}

func (c *client) close() {
	if c.http != nil {
		c.http.CloseIdleConnections()
	}
	if c.grpc != nil {
		_ = c.grpc.Close() // fails only if the channel is already closed
	}
}

// send performs one request or one short WebSocket session. Anything other than a complete 200 response
// to a request is an error.
func (c *client) send(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if c.kind == WebSocket {
		return session(ctx, c.dial, c.address, c.host)
	}
	if c.kind == TCP {
		return exchange(ctx, c.dial, c.address)
	}
	if c.kind == GRPC {
		return c.call(ctx)
	}
	if c.http == nil {
		transport := &http.Transport{DisableKeepAlives: c.kind == Fresh, Protocols: &http.Protocols{}}
		transport.DialContext = c.dial
		transport.Protocols.SetHTTP1(c.kind != HTTP2)
		transport.Protocols.SetUnencryptedHTTP2(c.kind == HTTP2)
		c.http = &http.Client{Transport: transport}
	}
	method, body := http.MethodGet, io.Reader(http.NoBody)
	if c.kind == Once {
		method, body = http.MethodPost, strings.NewReader("once")
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://"+c.address+"/", body)
	if err != nil {
		return err
	}
	req.Host = c.host
	maps.Copy(req.Header, c.header)
	resp, err := c.http.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return fmt.Errorf("read the response: %w", err)
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("unexpected status %s: %.200s", resp.Status, text)
	}
	return nil
}
