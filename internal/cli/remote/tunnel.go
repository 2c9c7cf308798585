package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
	"k8s.io/streaming/pkg/httpstream"
)

// protocol is the port-forward subprotocol, over both WebSocket and SPDY.
const protocol = portforward.PortForwardProtocolV1Name

// dial connects to a loopback port in a pod.
func dial(ctx context.Context, config *rest.Config, pod types.NamespacedName, port uint16) (net.Conn, error) {
	overWebSocket, overSPDY, err := newDialers(config, pod)
	if err != nil {
		return nil, err
	}
	type result struct {
		tunnel httpstream.Connection
		err    error
	}
	dialed := make(chan result, 1) // buffered, because the dialers take no context and may outlive this call
	go func() {
		tunnel, err := dialWithFallback(overWebSocket, overSPDY)
		dialed <- result{tunnel, err}
	}()
	select {
	case r := <-dialed:
		if r.err != nil {
			return nil, r.err
		}
		conn, err := open(r.tunnel, port)
		if err != nil {
			return nil, errors.Join(err, r.tunnel.Close())
		}
		return conn, nil
	case <-ctx.Done():
		go func() {
			if r := <-dialed; r.err == nil {
				_ = r.tunnel.Close()
			}
		}()
		return nil, fmt.Errorf("reach pod %s: %w", pod, ctx.Err())
	}
}

// dialWithFallback opens a tunnel over WebSocket. It falls back to SPDY if the API server or a proxy
// does not support WebSocket, or requires a different permission for it. If both fail, it prefers the
// API server's status error.
func dialWithFallback(overWebSocket, overSPDY httpstream.Dialer) (httpstream.Connection, error) {
	tunnel, _, err := overWebSocket.Dial(protocol)
	if !httpstream.IsUpgradeFailure(err) && !httpstream.IsHTTPSProxyError(err) {
		return tunnel, err
	}
	tunnel, _, fallbackErr := overSPDY.Dial(protocol)
	if fallbackErr == nil {
		return tunnel, nil
	}
	if upgrade, is := errors.AsType[*httpstream.UpgradeFailureError](err); is {
		if status, is := errors.AsType[*apierrors.StatusError](upgrade.Cause); is {
			return nil, status
		}
	}
	return nil, fallbackErr
}

func newDialers(config *rest.Config, pod types.NamespacedName) (overWebSocket, overSPDY httpstream.Dialer, err error) {
	core, err := coreclient.NewForConfig(config)
	if err != nil {
		return nil, nil, err
	}
	at := core.RESTClient().Post().Resource("pods").Namespace(pod.Namespace).Name(pod.Name).SubResource("portforward").URL()
	own := rest.CopyConfig(config)
	own.Timeout = 0 // the timeout would also limit the lifetime of the tunnel
	transport, upgrader, err := spdy.RoundTripperFor(own)
	if err != nil {
		return nil, nil, err
	}
	overWebSocket, err = portforward.NewSPDYOverWebsocketDialerForStreaming(at, own)
	return overWebSocket, spdy.NewDialerForStreaming(upgrader, &http.Client{Transport: transport}, http.MethodPost, at), err
}

// open creates the single connection that a tunnel carries.
func open(tunnel httpstream.Connection, port uint16) (net.Conn, error) {
	headers := http.Header{}
	headers.Set(corev1.PortHeader, strconv.Itoa(int(port)))
	headers.Set(corev1.PortForwardRequestIDHeader, "0")
	headers.Set(corev1.StreamType, corev1.StreamTypeError)
	errorStream, err := tunnel.CreateStream(headers)
	if err != nil {
		return nil, fmt.Errorf("open the port-forward error stream: %w", err)
	}
	_ = errorStream.Close() // close the unused write side
	headers.Set(corev1.StreamType, corev1.StreamTypeData)
	data, err := tunnel.CreateStream(headers)
	if err != nil {
		return nil, fmt.Errorf("open the port-forward data stream: %w", err)
	}
	c := &conn{Stream: data, tunnel: tunnel, ended: make(chan struct{})}
	go c.watchErrors(errorStream)
	return c, nil
}

// conn is a net.Conn that owns its tunnel. It ignores deadlines, so callers must close it to cancel
// I/O.
type conn struct {
	httpstream.Stream
	tunnel    httpstream.Connection
	ended     chan struct{} // closed when the error stream has ended
	remoteErr error         // the kubelet's error, if any; set before ended is closed
}

// maxErrorBytes limits how much of the error stream is read.
const maxErrorBytes = 4096

// watchErrors reads the error stream. It returns when the tunnel closes, at the latest.
func (c *conn) watchErrors(errorStream io.Reader) {
	defer close(c.ended)
	if text, _ := io.ReadAll(io.LimitReader(errorStream, maxErrorBytes)); len(text) > 0 {
		c.remoteErr = fmt.Errorf("port forwarding failed on the pod's node: %s", text)
		_ = c.tunnel.Close() // no data will follow
	}
}

// cause waits for the error stream to end, and returns the kubelet's error in place of err if there is one.
func (c *conn) cause(err error) error {
	<-c.ended
	return cmp.Or(c.remoteErr, err)
}

// Read implements net.Conn.
func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Stream.Read(p)
	if err == nil || n > 0 {
		return n, err
	}
	return 0, c.cause(err)
}

// Write implements net.Conn.
func (c *conn) Write(p []byte) (int, error) {
	n, err := c.Stream.Write(p)
	if err != nil {
		err = c.cause(err)
	}
	return n, err
}

// Close closes the tunnel.
func (c *conn) Close() error {
	_ = c.Reset() // unsent data would delay closing
	return c.tunnel.Close()
}

// address is a placeholder net.Addr for both ends of a tunnel.
type address struct{}

func (address) Network() string { return "tunnel" }
func (address) String() string  { return "pod" }

func (c *conn) LocalAddr() net.Addr              { return address{} }
func (c *conn) RemoteAddr() net.Addr             { return address{} }
func (c *conn) SetDeadline(time.Time) error      { return nil }
func (c *conn) SetReadDeadline(time.Time) error  { return nil }
func (c *conn) SetWriteDeadline(time.Time) error { return nil }
