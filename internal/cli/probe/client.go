package probe

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/textproto"
	"time"

	"golang.org/x/time/rate"

	"aether.io/aether/internal/diagnose/compare"
)

const maxHeaderBytes = 1 << 20

// client sends requests to one address.
type client struct {
	address Address
	limiter *rate.Limiter
	timeout time.Duration
}

// send waits for the rate limit and sends a request. It fails only if ctx ends. Other failures are part of the response.
func (c client) send(ctx context.Context, r compare.Request) (compare.Response, error) {
	err := c.limiter.Wait(ctx)
	if err != nil {
		return compare.Response{}, err
	}
	limited, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	response, err := c.exchange(limited, r)
	if err != nil {
		response.Failure = describeFailure(err)
		return response, ctx.Err()
	}
	return response, nil
}

// exchange uses a new connection, and closes it after the headers, because a body can be endless. With an error, it
// still returns the facts of the handshake.
func (c client) exchange(ctx context.Context, r compare.Request) (compare.Response, error) {
	var out compare.Response // the transport's callbacks finish before NewClientConn returns
	request, err := newRequest(ctx, r)
	if err != nil {
		return out, err
	}
	conn, err := newTransport(r.URL.Hostname(), &out).NewClientConn(ctx, r.URL.Scheme, c.address.endpoint(r.URL))
	if err != nil {
		return out, err
	}
	defer conn.Close()
	response, err := conn.RoundTrip(request)
	if err != nil {
		return out, err
	}
	defer response.Body.Close()
	out.Status, out.Protocol, out.Header = response.StatusCode, response.Proto, textproto.MIMEHeader(response.Header)
	return out, nil
}

func newRequest(ctx context.Context, r compare.Request) (*http.Request, error) {
	request, err := http.NewRequestWithContext(ctx, r.Method, r.URL.String(), http.NoBody)
	if err != nil {
		return nil, err
	}
	request.Header.Set("User-Agent", "aetherctl-compare")
	request.Header.Set("Accept", "text/html,*/*;q=0.8") // logins redirect only browsers
	request.Header.Set("Accept-Encoding", "gzip")
	for name, value := range r.Headers {
		request.Header.Set(name, value)
	}
	if host := request.Header.Get("Host"); host != "" {
		request.Host = host
	}
	return request, nil
}

// newTransport returns a transport that records its peer and handshake. It has no Proxy, so it ignores HTTP_PROXY.
func newTransport(serverName string, record *compare.Response) *http.Transport {
	return &http.Transport{
		ForceAttemptHTTP2:      true,
		MaxResponseHeaderBytes: maxHeaderBytes,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			record.Peer = conn.RemoteAddr().String()
			return conn, nil
		},
		TLSClientConfig: &tls.Config{
			ServerName:         serverName,
			InsecureSkipVerify: true, //nolint:gosec // certificates are compared, including invalid ones
			VerifyConnection: func(state tls.ConnectionState) error {
				record.Certificates = state.PeerCertificates
				return nil
			},
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
				record.CertificateRequested = true
				return &tls.Certificate{}, nil
			},
		},
	}
}

// describeFailure avoids the messages of net/http, which quote malformed headers with their values.
func describeFailure(err error) string {
	if e, is := errors.AsType[*net.DNSError](err); is {
		return "cannot resolve " + e.Name
	}
	if e, is := errors.AsType[net.Error](err); is && e.Timeout() {
		return "timeout"
	}
	if e, is := errors.AsType[*net.OpError](err); is {
		return e.Err.Error()
	}
	if _, is := errors.AsType[tls.RecordHeaderError](err); is {
		return "the port does not use TLS"
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return "connection closed"
	}
	return "HTTP or TLS protocol error"
}
