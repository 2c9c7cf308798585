package probe

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/http/cookiejar"
	"strconv"

	"aether.io/aether/test/component/features/example"
	"aether.io/aether/test/framework/echo"
)

// browse sends a request like a browser, which stores cookies and follows redirects. It connects only to
// the request's listener and to the example's backends.
func (p *Prober) browse(ctx context.Context, r *example.Request, id string) (a Response, err error) {
	method, scheme, authority, path := r.Target()
	transport := &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: p.Trust, MinVersion: tls.VersionTLS12}, DisableKeepAlives: true,
		DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
			host, text, _ := net.SplitHostPort(address)
			written, _ := strconv.Atoi(text)
			port := p.Backends[written]
			if host == hostOf(authority) {
				port = r.Port + p.Offset
			}
			if port == 0 {
				return nil, fmt.Errorf("%s is not part of the example", address)
			}
			return new(net.Dialer).DialContext(ctx, network, fmt.Sprintf("127.0.0.1:%d", port))
		},
	}
	jar, err := cookiejar.New(nil)
	if err != nil {
		return a, err
	}
	req, err := http.NewRequestWithContext(ctx, method, scheme+"://"+authority+path, http.NoBody)
	if err != nil {
		return a, err
	}
	req.Header.Set(echo.IDHeader, id)
	for name, values := range r.Headers {
		req.Header[http.CanonicalHeaderKey(name)] = values
	}
	resp, err := (&http.Client{Transport: transport, Jar: jar}).Do(req)
	if err != nil {
		return a, err
	}
	err = a.read(resp)
	return a, err
}
