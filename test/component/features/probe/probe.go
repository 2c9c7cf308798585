// Package probe sends the requests of feature examples and checks the responses. Each request uses a
// new connection. HTTP/1 requests are written directly to the connection so that no client library
// adds headers.
package probe

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"aether.io/aether/test/component/features/example"
	"aether.io/aether/test/framework/echo"
)

// requestTimeout is the timeout for one request, including connection setup.
const requestTimeout = 20 * time.Second

// Prober sends requests to one instance.
type Prober struct {
	Offset  int // added to listener ports
	Trust   *x509.CertPool
	Clients map[string]*tls.Certificate
	// Backends maps the ports in the manifests to those of the running backends, for redirects.
	Backends map[int]int
}

// Response is the response to a request, or its failure.
type Response struct {
	Fails       string // the stage that failed, such as example.FailsConnect; empty on success
	Why         string // error text if Fails is set
	Status      int
	Protocol    string
	Headers     http.Header
	Trailers    http.Header
	Body        string
	Certificate string // first DNS name in the server certificate
}

// Backend returns the name of the echo server that responded, or "" if none did.
func (a Response) Backend() string { return a.Headers.Get(echo.BackendHeader) }

// Send sends the request once. Backends record it under id.
func (p *Prober) Send(ctx context.Context, r *example.Request, id string) Response {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if r.Protocol == example.HTTP3 {
		return p.sendHTTP3(ctx, r, id)
	}
	if r.Follow {
		a, err := p.browse(ctx, r, id)
		if err != nil {
			a.Fails, a.Why = example.FailsRequest, err.Error()
		}
		return a
	}
	var a Response
	c, err := new(net.Dialer).DialContext(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", r.Port+p.Offset))
	if err != nil {
		return Response{Fails: example.FailsConnect, Why: err.Error()}
	}
	defer c.Close()
	deadline, _ := ctx.Deadline()
	_ = c.SetDeadline(deadline) // cannot fail on an open connection
	if _, scheme, _, _ := r.Target(); scheme == "https" {
		secure := tls.Client(c, p.config(r))
		if err := secure.HandshakeContext(ctx); err != nil {
			return Response{Fails: example.FailsHandshake, Why: err.Error()}
		}
		if names := secure.ConnectionState().PeerCertificates[0].DNSNames; len(names) > 0 {
			a.Certificate = names[0]
		}
		c = secure
	}
	if r.Protocol == example.HTTP2 {
		err = a.http2(ctx, c, r, id)
	} else {
		err = a.http1(c, r, id)
	}
	if err != nil {
		a.Fails, a.Why = example.FailsRequest, err.Error()
	}
	return a
}

// config returns a TLS configuration that trusts only the example's certificates. It verifies the
// request's SNI, which defaults to the URL's host.
func (p *Prober) config(r *example.Request) *tls.Config {
	_, _, authority, _ := r.Target()
	host := hostOf(authority)
	c := &tls.Config{RootCAs: p.Trust, ServerName: host, MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"}}
	if r.Protocol == example.HTTP2 {
		c.NextProtos = []string{"h2"}
	}
	switch r.SNI {
	case "":
	case example.None:
		c.ServerName, c.InsecureSkipVerify = "", true // Expect.Certificate checks the certificate instead
	default:
		c.ServerName = r.SNI
	}
	if cert := p.Clients[r.Client]; cert != nil {
		c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return cert, nil }
	}
	return c
}

func hostOf(authority string) string {
	if host, _, err := net.SplitHostPort(authority); err == nil {
		return host
	}
	return authority
}

// http1 writes an HTTP/1 request and reads the response.
func (a *Response) http1(c net.Conn, r *example.Request, id string) error {
	method, _, authority, path := r.Target()
	var head strings.Builder
	fmt.Fprintf(&head, "%s %s %s\r\nhost: %s\r\n%s: %s\r\n", method, path, r.Protocol, authority, echo.IDHeader, id)
	for _, name := range slices.Sorted(maps.Keys(r.Headers)) {
		for _, value := range r.Headers[name] {
			fmt.Fprintf(&head, "%s: %s\r\n", name, value)
		}
	}
	if r.Body != "" {
		fmt.Fprintf(&head, "content-length: %d\r\n", len(r.Body))
	}
	reader := bufio.NewReader(c)
	if r.Socket != nil {
		return a.socket(c, reader, r, head.String())
	}
	if _, err := io.WriteString(c, head.String()+"\r\n"+r.Body); err != nil {
		return err
	}
	resp, err := readResponse(reader, method)
	if err != nil {
		return err
	}
	return a.read(resp)
}

// readResponse reads the final response and skips informational ones.
func readResponse(r *bufio.Reader, method string) (*http.Response, error) {
	for {
		resp, err := http.ReadResponse(r, &http.Request{Method: method})
		if err != nil || resp.StatusCode >= 200 || resp.StatusCode == http.StatusSwitchingProtocols {
			return resp, err
		}
		_ = resp.Body.Close()
	}
}

// socket upgrades to WebSocket and checks that each message is echoed.
func (a *Response) socket(c net.Conn, reader *bufio.Reader, r *example.Request, head string) error {
	resp, err := echo.Upgrade(c, reader, head)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusSwitchingProtocols {
		return a.read(resp)
	}
	defer resp.Body.Close()
	a.Status, a.Protocol, a.Headers = resp.StatusCode, resp.Proto, resp.Header
	if a.Body, err = echo.ReadText(reader); err != nil {
		return err
	}
	for _, text := range r.Socket {
		if err := echo.WriteText(c, text, true); err != nil {
			return err
		}
		if back, err := echo.ReadText(reader); err != nil || back != text {
			return fmt.Errorf("sent %q over the WebSocket, got back %q, %w", text, back, err)
		}
	}
	return nil
}

// http2 sends an HTTP/2 request over the open connection c.
func (a *Response) http2(ctx context.Context, c net.Conn, r *example.Request, id string) error {
	_, scheme, _, _ := r.Target()
	t := &http.Transport{Protocols: &http.Protocols{}, DisableCompression: true}
	dial := func(context.Context, string, string) (net.Conn, error) { return c, nil }
	if scheme == "https" {
		t.Protocols.SetHTTP2(true)
		t.DialTLSContext = dial
	} else {
		t.Protocols.SetUnencryptedHTTP2(true)
		t.DialContext = dial
	}
	defer t.CloseIdleConnections()
	return a.roundTrip(ctx, t, r, id)
}

// roundTrip sends a request through an HTTP/2 or HTTP/3 client.
func (a *Response) roundTrip(ctx context.Context, t http.RoundTripper, r *example.Request, id string) error {
	method, scheme, authority, path := r.Target()
	req, err := http.NewRequestWithContext(ctx, method, scheme+"://"+authority+path, strings.NewReader(r.Body))
	if err != nil {
		return err
	}
	req.Header.Set(echo.IDHeader, id)
	req.Header.Set("User-Agent", "") // omits the header
	for name, values := range r.Headers {
		req.Header[http.CanonicalHeaderKey(name)] = values
	}
	if len(r.Trailers) > 0 {
		req.ContentLength = -1
		req.Trailer = http.Header{}
		for name, value := range r.Trailers {
			req.Trailer.Set(name, value)
		}
	}
	resp, err := t.RoundTrip(req)
	if err != nil {
		return err
	}
	return a.read(resp)
}

func (a *Response) read(resp *http.Response) error {
	defer resp.Body.Close()
	a.Status, a.Protocol, a.Headers = resp.StatusCode, resp.Proto, resp.Header
	var body bytes.Buffer
	_, err := io.Copy(&body, resp.Body)
	a.Body, a.Trailers = body.String(), resp.Trailer
	return err
}
