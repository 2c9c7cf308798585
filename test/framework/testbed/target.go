package testbed

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"

	"aether.io/aether/test/framework/netns"
)

// Target is a client's view of a route.
type Target struct {
	Client  *netns.Pod  // opens the sockets, and runs client programs
	Address string      // IP and port
	Host    string      // for the Host header; it selects the route and its policy
	TLS     *tls.Config // nil for plaintext; the client sets NextProtos
}

// Dial opens a TCP connection.
func (t Target) Dial(ctx context.Context) (net.Conn, error) {
	return t.Client.DialContext(ctx, "tcp", t.Address)
}

// ListenPacket opens the socket of a QUIC client. The caller closes it.
func (t Target) ListenPacket(ctx context.Context) (net.PacketConn, error) {
	return t.Client.ListenPacket(ctx, ":0")
}

// URL returns the scheme and the host, for a client that connects with Dial.
func (t Target) URL() string {
	if t.TLS != nil {
		return "https://" + t.Host
	}
	return "http://" + t.Host
}

// Transport returns a transport for either HTTP/1.1 or HTTP/2 that connects with Dial.
func (t Target) Transport(http2 bool) *http.Transport {
	transport := &http.Transport{TLSClientConfig: t.TLS.Clone(), Protocols: &http.Protocols{}}
	transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) { return t.Dial(ctx) }
	transport.Protocols.SetHTTP1(!http2)
	transport.Protocols.SetHTTP2(http2)
	transport.Protocols.SetUnencryptedHTTP2(http2)
	return transport
}
