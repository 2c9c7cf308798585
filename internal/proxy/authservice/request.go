package authservice

import (
	"context"
	"net/http"
	"net/netip"
	"net/url"
	"strings"

	authv3 "github.com/envoyproxy/go-control-plane/envoy/service/auth/v3"
	"google.golang.org/grpc/metadata"

	"aether.io/aether/internal/envoy/auth"
)

// request is a client's request without its body.
type request struct {
	auth.Target
	header http.Header
	client netip.Addr

	original *authv3.CheckRequest
}

func readRequest(ctx context.Context, in *authv3.CheckRequest) *request {
	r := &request{original: in, header: http.Header{}, Target: auth.Target{Scheme: "http"}}
	for _, h := range in.GetAttributes().GetRequest().GetHttp().GetHeaderMap().GetHeaders() {
		switch name, value := h.GetKey(), string(h.GetRawValue()); {
		case name == ":method":
			r.Method = value
		case name == ":authority":
			r.Authority = value
		case name == ":path":
			r.URI = escapeNonASCII(value)
		case !strings.HasPrefix(name, ":"):
			r.header.Add(name, value)
		}
	}
	// Several proxies in front may each add a value. The first is the client's.
	if first, _, _ := strings.Cut(r.header.Get("x-forwarded-proto"), ","); strings.EqualFold(strings.TrimSpace(first), "https") {
		r.Scheme = "https"
	}
	client := in.GetAttributes().GetSource().GetAddress().GetSocketAddress().GetAddress()
	if derived := metadata.ValueFromIncomingContext(ctx, auth.ClientKey); len(derived) > 0 { // controllers up to 0.3 omit it
		client = strings.Trim(derived[0], "[]")
	}
	r.client, _ = netip.ParseAddr(client)
	return r
}

// escapeNonASCII makes a request's URI valid, so that it can be part of a redirect.
func escapeNonASCII(uri string) string {
	const digits = "0123456789ABCDEF"
	out := make([]byte, 0, len(uri))
	for _, c := range []byte(uri) {
		if c <= ' ' || c > '~' {
			out = append(out, '%', digits[c>>4], digits[c&15])
		} else {
			out = append(out, c)
		}
	}
	return string(out)
}

// value returns all lines of a header, joined as in Envoy's cache of decisions.
func (r *request) value(name string) string { return strings.Join(r.header.Values(name), ",") }

// parameters returns the decoded values of a query parameter. Unlike url.ParseQuery, it drops no malformed value,
// because the backend might read it.
func (r *request) parameters(name string) (values []string) {
	decode := func(text string) string {
		decoded, err := url.QueryUnescape(text)
		if err != nil {
			return text
		}
		return decoded
	}
	_, query, _ := strings.Cut(r.URI, "?")
	for part := range strings.FieldsFuncSeq(query, func(c rune) bool { return c == '&' || c == ';' }) {
		key, value, _ := strings.Cut(part, "=")
		if decode(key) == name {
			values = append(values, decode(value))
		}
	}
	return values
}

// credentials returns the text after the scheme in Authorization, and whether the header has that scheme (RFC 9110, 11.4).
func (r *request) credentials(scheme string) (string, bool) {
	sent, rest, _ := strings.Cut(r.value(auth.Authorization), " ")
	return strings.TrimLeft(rest, " "), len(sent) == len(scheme) && strings.EqualFold(sent, scheme)
}

// normalizeScheme gives the backend the same spelling of the scheme as Envoy's own checks do.
func (r *request) normalizeScheme(scheme string, d *auth.Decision) {
	credentials, _ := r.credentials(scheme)
	if normal := scheme + " " + credentials; normal != r.value(auth.Authorization) {
		d.Set[auth.Authorization] = normal
	}
}

func (r *request) isPreflight() bool { return auth.IsPreflight(r.Method, r.header.Get) }

// mayNavigate reports whether the client could show a login page. Scripts, images and WebSockets cannot.
func (r *request) mayNavigate() bool {
	mode := r.header.Get("sec-fetch-mode")
	// A navigation that a service worker passes on has another mode, but keeps Upgrade-Insecure-Requests.
	page := mode == "" || mode == "navigate" || mode == "same-origin" && r.header.Get("upgrade-insecure-requests") != ""
	return page && r.header.Get("upgrade") == "" && !strings.HasPrefix(r.header.Get("content-type"), "application/grpc")
}

// isPage reports whether the request can pass through a login without losing data.
func (r *request) isPage() bool { return r.mayNavigate() && r.Method == http.MethodGet }
