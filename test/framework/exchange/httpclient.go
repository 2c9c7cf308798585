package exchange

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"crypto/tls"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
)

func (c *Client) runHTTP(ctx context.Context, call *call) (int, Received) {
	if c.transport == nil {
		c.transport = c.newTransport()
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	request := c.newRequest(ctx, call)
	if call.Ending == UploadAborted && c.Protocol == HTTP3 { // quic-go would reset only one direction
		request.Body = cancelOnClose{request.Body, cancel}
	}
	response, err := c.transport.RoundTrip(request)
	if err != nil {
		return 0, Received{Err: err}
	}
	defer response.Body.Close()
	return response.StatusCode, call.receiveHTTP(ctx, response)
}

type cancelOnClose struct {
	io.Reader
	cancel func()
}

func (c cancelOnClose) Close() error {
	c.cancel()
	return nil
}

func (c *Client) newRequest(ctx context.Context, call *call) *http.Request {
	r := &http.Request{
		Method: http.MethodGet, URL: &url.URL{Scheme: "http", Host: c.Host, Path: call.path()},
		Header: http.Header{"Accept-Encoding": {"gzip"}, "Accept": {"*/*"}, "User-Agent": {"exchange"}}, Close: call.Close,
	}
	maps.Copy(r.Header, c.Header)
	if c.TLS != nil {
		r.URL.Scheme = "https"
	}
	r.ContentLength = int64(call.Request.Size)
	if call.Request.Framing == Chunks || call.Request.Framing == Trailers {
		r.ContentLength = -1
	}
	if call.Request.Framing == Trailers {
		r.Trailer = http.Header{trailerName: {trailerValue}}
	}
	if r.ContentLength != 0 {
		r.Method = http.MethodPost
		r.Header.Set("Content-Type", "text/plain")
		r.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(call.upload(ctx)), nil }
		r.Body, _ = r.GetBody()
	}
	return r.WithContext(ctx)
}

func (e Exchange) receiveHTTP(ctx context.Context, response *http.Response) Received {
	var body io.Reader = response.Body
	if response.Header.Get("Content-Encoding") == "gzip" {
		plain, err := gzip.NewReader(body)
		if err != nil {
			return Received{Err: err}
		}
		body = plain
	}
	if response.Header.Get("Content-Type") == eventStream {
		lines := bufio.NewReader(body)
		body = joinMessages(func() ([]byte, error) {
			line, err := lines.ReadBytes('\n')
			return bytes.TrimSpace(bytes.TrimPrefix(line, []byte("data:"))), err
		})
	}
	got := e.receiveResponse(ctx, body)
	if got.Err == nil {
		got.Trailer = response.Trailer.Get(trailerName)
	}
	return got
}

func (c *Client) newTransport() http.RoundTripper {
	if c.Protocol == HTTP3 {
		config := quicConfig()
		config.InitialStreamReceiveWindow, config.MaxStreamReceiveWindow = uint64(c.Window), uint64(c.Window)
		return &http3.Transport{TLSClientConfig: c.TLS, QUICConfig: config, Dial: c.dialQUIC}
	}
	var protocols http.Protocols
	protocols.SetHTTP1(c.Protocol == HTTP11)
	protocols.SetHTTP2(c.Protocol == HTTP2)
	protocols.SetUnencryptedHTTP2(c.Protocol == HTTP2)
	alpn := map[Protocol]string{HTTP11: "http/1.1", HTTP2: "h2"}[c.Protocol]
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) { return c.connect(ctx, alpn) }
	return &http.Transport{
		Protocols: &protocols, DialContext: dial, DialTLSContext: dial, HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: c.Window},
	}
}

func (c *Client) dialQUIC(ctx context.Context, _ string, secure *tls.Config, config *quic.Config) (*quic.Conn, error) {
	socket, err := c.Dial(ctx, "udp")
	if err != nil {
		return nil, err
	}
	c.onClose(socket.Close)
	conn, err := quic.Dial(ctx, connectedUDP{socket}, socket.RemoteAddr(), secure, config)
	if err != nil {
		return nil, err
	}
	c.onClose(func() error { return conn.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeNoError), "") })
	return conn, nil
}

// connectedUDP lets quic-go use a connected socket.
type connectedUDP struct{ net.Conn }

func (c connectedUDP) SetReadBuffer(n int) error { return c.Conn.(*net.UDPConn).SetReadBuffer(n) }

func (c connectedUDP) SetWriteBuffer(n int) error { return c.Conn.(*net.UDPConn).SetWriteBuffer(n) }

func (c connectedUDP) WriteTo(p []byte, _ net.Addr) (int, error) { return c.Write(p) }

func (c connectedUDP) ReadFrom(p []byte) (int, net.Addr, error) {
	n, err := c.Read(p)
	return n, c.RemoteAddr(), err
}
