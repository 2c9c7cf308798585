package exchange

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"slices"
	"sync"

	"google.golang.org/grpc"
)

// Client runs one exchange at a time, and reuses its connection where the protocol allows it.
type Client struct {
	Server   *Server
	Protocol Protocol
	Host     string
	Header   http.Header // added to HTTP requests
	TLS      *tls.Config // nil for plain text
	Window   int         // bytes per stream in HTTP/2, HTTP/3 and gRPC; 0 is the library's default
	// Dial connects to the server or to a proxy. The network is "tcp" or "udp".
	Dial func(ctx context.Context, network string) (net.Conn, error)
	// Arrived is optional. It is called when an exchange has reached the server, or else has ended.
	Arrived func()

	idle      net.Conn // the connection that a blocking client reuses
	transport http.RoundTripper
	channel   *grpc.ClientConn

	mu      sync.Mutex // guards closers, because libraries dial in their own goroutines
	closers []func() error
}

// Run returns when both ends have finished, or ctx is done.
func (c *Client) Run(ctx context.Context, e Exchange) Outcome {
	stop := context.AfterFunc(ctx, c.Close)
	defer stop()
	call := c.Server.register(e)
	o := Outcome{Path: call.path()}
	o.Status, o.Response = c.act(ctx, call)
	o.Request = c.Server.finish(ctx, call)
	o.Arrived, o.TimedOut = call.last != nil, ctx.Err() != nil
	return o
}

func (c *Client) act(ctx context.Context, call *call) (int, Received) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if arrived := c.Arrived; arrived != nil {
		go func() {
			Await(ctx, call.arrived)
			arrived()
		}()
	}
	switch c.Protocol {
	case BlockingHTTP10, BlockingHTTP11:
		return c.runBlocking(ctx, call)
	case GRPCUnary, GRPCStream:
		return c.runGRPC(ctx, call)
	case WebSocket:
		return c.runWebSocket(ctx, call)
	case TCP:
		return 0, c.runTCP(ctx, call)
	default:
		return c.runHTTP(ctx, call)
	}
}

// Close closes all connections.
func (c *Client) Close() {
	c.mu.Lock()
	closers := c.closers
	c.closers = nil
	c.mu.Unlock()
	for _, closer := range slices.Backward(closers) {
		_ = closer()
	}
}

func (c *Client) onClose(closer func() error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closers = append(c.closers, closer)
}

// connect opens a TCP connection, with TLS if the client has it.
func (c *Client) connect(ctx context.Context, alpn ...string) (net.Conn, error) {
	conn, err := c.Dial(ctx, "tcp")
	if err != nil {
		return nil, err
	}
	c.onClose(conn.Close)
	if c.TLS == nil {
		return conn, nil
	}
	config := c.TLS.Clone()
	config.NextProtos = alpn
	config.CurvePreferences = []tls.CurveID{tls.X25519} // the default takes more CPU time
	secure := tls.Client(conn, config)
	err = secure.HandshakeContext(ctx)
	return secure, err
}

// interrupt closes a connection without a TLS alert. It sends a reset, except for ServerDies.
func (e Ending) interrupt(conn net.Conn) {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}
	if e != ServerDies {
		_ = conn.(*net.TCPConn).SetLinger(0)
	}
	_ = conn.Close()
}

// closeWrite half-closes TLS, if there is any, and TCP.
func closeWrite(conn net.Conn) error {
	if secure, ok := conn.(*tls.Conn); ok {
		_ = secure.CloseWrite() // gives up after 5 s if the peer does not read
		conn = secure.NetConn()
	}
	return conn.(*net.TCPConn).CloseWrite()
}
