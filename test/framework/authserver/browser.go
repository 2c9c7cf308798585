package authserver

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"time"
)

// Browser returns a client that keeps cookies and follows redirects. It passes requests for the issuer to it, and
// sends all others in plaintext to a local port, as a load balancer that ends TLS would.
func (i *Issuer) Browser(port int) *http.Client { return i.BrowserAt(fmt.Sprint("127.0.0.1:", port)) }

// BrowserAt is like [Issuer.Browser], for a Gateway at any host:port.
func (i *Issuer) BrowserAt(address string) *http.Client {
	jar, _ := cookiejar.New(nil) // never fails
	return &http.Client{Jar: jar, Timeout: time.Minute, Transport: network{i, address, &http.Transport{DisableKeepAlives: true}}}
}

type network struct {
	issuer  *Issuer
	address string
	gateway http.RoundTripper
}

func (n network) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme+"://"+r.URL.Host == n.issuer.URL {
		w := httptest.NewRecorder()
		n.issuer.ServeHTTP(w, r)
		return w.Result(), nil
	}
	plain := r.Clone(r.Context())
	plain.Host, plain.URL.Scheme, plain.URL.Host = r.URL.Host, "http", n.address
	plain.Header.Set("X-Forwarded-Proto", cmp.Or(r.Header.Get("X-Forwarded-Proto"), r.URL.Scheme))
	return n.gateway.RoundTrip(plain)
}
