package provider

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/net/http/httpproxy"

	"aether.io/aether/internal/envoy"
)

// lookupTimeout is short, because a network with a forward proxy may drop the queries for outside names.
const lookupTimeout = 500 * time.Millisecond

// ForwardProxy is the operator's proxy for https URLs outside the cluster (ADR 0061). The zero value means none.
type ForwardProxy struct {
	URL     string // as in HTTPS_PROXY
	NoProxy string // as in NO_PROXY
}

var (
	// qualifiedName excludes the spellings of addresses that only some resolvers accept, such as 127.1.
	qualifiedName = regexp.MustCompile(`^([-\w]+\.)+[a-z][-\w]*$`)
	internalName  = regexp.MustCompile(`\.(svc|local|localhost|localdomain)$`)
)

// selector returns a function that returns the proxy for a request, or nil for a direct connection.
func (f ForwardProxy) selector() func(*http.Request) (*url.URL, error) {
	choose := (&httpproxy.Config{HTTPSProxy: f.URL, NoProxy: f.NoProxy}).ProxyFunc()
	invalid := f.validate()
	return func(req *http.Request) (*url.URL, error) {
		switch {
		case f.URL == "", req.URL.Scheme != "https", !isOutside(req.URL.Hostname()):
			return nil, nil
		case invalid != nil:
			return nil, invalid
		}
		return choose(req.URL)
	}
}

// validate rejects the URLs that httpproxy would ignore or misread. Its error omits the URL, which may have a password.
func (f ForwardProxy) validate() error {
	text := f.URL
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" {
		return errors.New("HTTPS_PROXY (Helm value proxy.forwardProxy.url) must be a URL such as http://proxy.example.com:3128")
	}
	return nil
}

// isOutside reports whether a host may be passed to the forward proxy. The guard of direct connections covers all others.
func isOutside(host string) bool {
	if ip, err := netip.ParseAddr(host); err == nil {
		return !envoy.IsGuarded(ip)
	}
	name := strings.ToLower(strings.TrimSuffix(host, "."))
	return qualifiedName.MatchString(name) && !internalName.MatchString(name)
}

// guardTunnel runs before each CONNECT request, and rejects a name with a local address. The forward proxy resolves
// the name again, but only a server with a trusted certificate for it receives a request.
func guardTunnel(ctx context.Context, _ *url.URL, target string) (http.Header, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	host := (&url.URL{Host: target}).Hostname()
	addresses, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // perhaps only the forward proxy can resolve it
	if slices.ContainsFunc(addresses, func(ip netip.Addr) bool { return envoy.IsGuarded(ip.Unmap()) }) {
		return nil, fmt.Errorf("%s has a local address; use a backendRef", host)
	}
	return http.Header{}, nil
}

// checkTunnel names the forward proxy as the origin of a rejection.
func checkTunnel(_ context.Context, proxy *url.URL, req *http.Request, resp *http.Response) error {
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("the forward proxy %s responded to CONNECT %s with status %d", proxy.Host, req.Host, resp.StatusCode)
	}
	return nil
}
