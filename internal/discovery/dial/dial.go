// Package dial connects to the controller's listeners and preserves the cause of a connection failure.
// gRPC reduces such causes to text, but callers must distinguish a network failure, an untrusted
// server and a rejected client certificate. The caller's TLS configuration determines which servers
// are trusted.
package dial

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net"
	"net/url"
	"strconv"
	"sync"
	"time"

	"google.golang.org/grpc"
	grpcbackoff "google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"
)

// Connection errors.
var (
	ErrUnreachable = errors.New("endpoint is unreachable")
	ErrHandshake   = errors.New("TLS handshake failed")
	ErrRejected    = errors.New("the controller rejected the TLS connection")
	errNoTLS       = errors.New("a TLS configuration is required")
	errOldTLS      = errors.New("the minimum TLS version must be 1.3")
)

const (
	// connectTimeout bounds the TCP handshake, including the name lookup, and then the TLS handshake.
	// A Service can send a connection to a pod that was just deleted, and such a pod never answers.
	connectTimeout = 10 * time.Second
	// KeepaliveTime is the idle time after which the client sends a keepalive ping. The server's
	// enforcement policy must allow it.
	KeepaliveTime    = 30 * time.Second
	keepaliveTimeout = 10 * time.Second
	alertWait        = 200 * time.Millisecond // time to wait for a TLS alert after a failed write
	// maxReceive is the maximum size in bytes of a message from the controller. It leaves ample
	// headroom above the 1 MiB chunk size.
	maxReceive = 4 << 20
)

// Endpoint is the address of one of the controller's listeners: "https://host:port".
type Endpoint struct {
	hostPort string
	local    net.Addr // nil lets the kernel choose
}

// ParseEndpoint parses "https://host:port". A path, query or fragment is an error.
func ParseEndpoint(s string) (Endpoint, error) {
	u, err := url.Parse(s)
	if err != nil {
		return Endpoint{}, fmt.Errorf("endpoint %q: want https://host:port", s)
	}
	port, err := strconv.ParseUint(u.Port(), 10, 16)
	if err != nil || port == 0 || u.Scheme != "https" || u.Hostname() == "" || u.User != nil ||
		(u.Path != "" && u.Path != "/") || u.RawQuery != "" || u.Fragment != "" {
		return Endpoint{}, fmt.Errorf("endpoint %q: want https://host:port", s)
	}
	return Endpoint{hostPort: u.Host}, nil
}

// From returns a copy of e that is dialed from the given local address, which may be nil.
func (e Endpoint) From(local net.Addr) Endpoint {
	e.local = local
	return e
}

// String returns host:port.
func (e Endpoint) String() string { return e.hostPort }

// Conn is a gRPC client connection that records the cause of connection failures.
type Conn struct {
	*grpc.ClientConn
	endpoint Endpoint
	cause    *cause
}

// New returns a Conn that connects on its first RPC. config must require TLS 1.3. calls is optional
// gRPC instrumentation.
func New(e Endpoint, config *tls.Config, calls stats.Handler) (*Conn, error) {
	return newConn(e, config, calls, connectTimeout)
}

func newConn(e Endpoint, config *tls.Config, calls stats.Handler, timeout time.Duration) (*Conn, error) {
	switch {
	case config == nil:
		return nil, errNoTLS
	case config.MinVersion != tls.VersionTLS13:
		return nil, errOldTLS
	}
	why := &cause{}
	options := []grpc.DialOption{
		grpc.WithTransportCredentials(&watchedTLS{TransportCredentials: credentials.NewTLS(config), why: why, timeout: timeout}),
		grpc.WithContextDialer(func(ctx context.Context, addr string) (net.Conn, error) {
			conn, err := (&net.Dialer{LocalAddr: e.local, Timeout: timeout}).DialContext(ctx, "tcp", addr)
			if err != nil {
				why.set(fmt.Errorf("%w: %w", ErrUnreachable, err))
			}
			return conn, err
		}),
		// Effectively disable gRPC's reconnects, because callers apply their own backoff. gRPC raises
		// its connect timeout to this delay, so the dialer and the credentials apply the timeout instead.
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff: grpcbackoff.Config{BaseDelay: time.Hour, Multiplier: 1, MaxDelay: time.Hour},
		}),
		grpc.WithDisableRetry(), grpc.WithDisableServiceConfig(), grpc.WithNoProxy(),
		grpc.WithIdleTimeout(0),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: KeepaliveTime, Timeout: keepaliveTimeout}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxReceive), grpc.MaxCallSendMsgSize(math.MaxInt32)),
	}
	if calls != nil {
		options = append(options, grpc.WithStatsHandler(calls))
	}
	conn, err := grpc.NewClient("passthrough:///"+e.hostPort, options...)
	if err != nil {
		return nil, fmt.Errorf("endpoint %s: %w", e, err)
	}
	return &Conn{ClientConn: conn, endpoint: e, cause: why}, nil
}

// Explain adds the endpoint and the cause of any connection failure to an RPC error. The result works
// with errors.Is for this package's errors, and with status.FromError.
func (c *Conn) Explain(err error) error {
	if err == nil {
		return nil
	}
	if why := c.cause.get(); why != nil {
		return &connError{text: fmt.Sprintf("%s: %s", c.endpoint, why), both: []error{err, why}}
	}
	return fmt.Errorf("%s: %w", c.endpoint, err)
}

// connError wraps both the RPC status and its cause, but prints only the cause. gRPC's text repeats
// the cause with addresses and nesting that vary between attempts.
type connError struct {
	text string
	both []error
}

func (e *connError) Error() string   { return e.text }
func (e *connError) Unwrap() []error { return e.both }

// cause stores the most recent connection error.
type cause struct {
	mu  sync.Mutex // guards err
	err error
}

func (c *cause) set(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.err = err
}

func (c *cause) get() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// watchedTLS wraps TLS credentials to record handshake errors.
type watchedTLS struct {
	credentials.TransportCredentials
	why     *cause
	timeout time.Duration
}

func (t *watchedTLS) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	ctx, cancel := context.WithTimeout(ctx, t.timeout)
	defer cancel()
	conn, info, err := t.TransportCredentials.ClientHandshake(ctx, authority, raw)
	if err != nil {
		t.why.set(classify(err, ErrHandshake))
		return nil, nil, err
	}
	return &watchedConn{Conn: conn, why: t.why}, info, nil
}

func (t *watchedTLS) Clone() credentials.TransportCredentials {
	return &watchedTLS{TransportCredentials: t.TransportCredentials.Clone(), why: t.why, timeout: t.timeout}
}

// watchedConn records the alert that a TLS 1.3 server sends to reject a client certificate. The alert
// arrives after the client has completed its side of the handshake.
type watchedConn struct {
	net.Conn
	why *cause
}

func (c *watchedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if err != nil && isAlert(err) {
		c.why.set(classify(err, ErrRejected))
	}
	return n, err
}

// Write checks for a TLS alert after a failed write. A rejected client's first write can fail before
// it has read the alert.
func (c *watchedConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	if err != nil {
		_ = c.SetReadDeadline(time.Now().Add(alertWait)) // if this fails, the connection is closed and Read cannot block
		_, _ = c.Read(make([]byte, 1))                   // Read records the alert
	}
	return n, err
}

func classify(err, otherwise error) error {
	if isAlert(err) {
		return fmt.Errorf("%w: %w", ErrRejected, err)
	}
	return fmt.Errorf("%w: %w", otherwise, err)
}

// isAlert reports whether err is a TLS alert from the peer. crypto/tls indicates this only in
// OpError.Op.
func isAlert(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "remote error"
}

// Kind returns a stable description of an RPC error, for deduplicating log messages. It uses the
// connection error's category if there is one, then the status code, then the error text.
func Kind(err error) string {
	for _, cause := range []error{ErrUnreachable, ErrHandshake, ErrRejected} {
		if errors.Is(err, cause) {
			return cause.Error()
		}
	}
	if st, ok := status.FromError(err); ok {
		return st.Code().String()
	}
	return err.Error()
}
