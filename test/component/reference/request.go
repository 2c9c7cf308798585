package reference

import (
	"net/url"
	"regexp"
	"strings"
)

// Header is one header line.
type Header struct{ Name, Value string }

// Request is an HTTP request as the client sends it.
type Request struct {
	Port    int32 // listener port
	TLS     bool
	SNI     string // server name of the TLS handshake; may be empty
	Method  string
	Target  string // request target, with an optional query
	Host    string // as in the Host header
	Headers []Header
}

// absolute splits an absolute-form target into host and path. The URL's host overrides the Host header
// (RFC 9112, 3.2.2).
func (r Request) absolute() Request {
	for _, scheme := range []string{"http://", "https://"} {
		if rest, ok := strings.CutPrefix(r.Target, scheme); ok {
			host, path, _ := strings.Cut(rest, "/")
			r.Host, r.Target = host, "/"+path
		}
	}
	return r
}

// host returns the hostname used for matching: "Implementations MUST ignore any port value specified
// in the HTTP Host header while performing a match". Case (RFC 9110, 4.2.3) and a trailing dot are
// also ignored.
func (r Request) host() string {
	host := r.Host
	if i := strings.LastIndexByte(host, ':'); i >= 0 && !strings.Contains(host[:i], ":") {
		host = host[:i]
	}
	return strings.ToLower(strings.TrimSuffix(host, "."))
}

// path returns the normalized path used for matching.
func (r Request) path() string {
	path, _, _ := strings.Cut(r.Target, "?")
	return normalizePath(path)
}

// escape matches a percent-encoded octet.
var escape = regexp.MustCompile(`%[0-9a-fA-F]{2}`)

// normalizePath normalizes a path. Choice: unreserved characters are decoded (RFC 3986, 6.2.2.2) and dot
// segments are removed (RFC 3986, 5.2.4). Duplicate and escaped slashes are preserved.
func normalizePath(path string) string {
	path = escape.ReplaceAllStringFunc(path, func(e string) string {
		if plain, err := url.PathUnescape(e); err == nil && url.QueryEscape(plain) == plain {
			return plain
		}
		return e
	})
	in, out := path, ""
	for in != "" {
		switch {
		case strings.HasPrefix(in, "/./"):
			in = in[2:]
		case in == "/.":
			in = "/"
		case strings.HasPrefix(in, "/../"), in == "/..":
			in = "/" + strings.TrimPrefix(in[3:], "/")
			out = out[:max(strings.LastIndexByte(out, '/'), 0)]
		default:
			next := strings.IndexByte(in[1:], '/') + 1
			if next == 0 {
				next = len(in)
			}
			out += in[:next]
			in = in[next:]
		}
	}
	return out
}

// upperEscapes converts percent-encodings to upper case, because their case is not significant (RFC 3986,
// 6.2.2.1).
func upperEscapes(path string) string { return escape.ReplaceAllStringFunc(path, strings.ToUpper) }

// header returns the values of a header. "When a header is repeated in an HTTP request, it is
// implementation-specific behavior as to how this is represented." Choice: values are matched
// separately, and one match is enough.
func (r Request) header(name string) (values []string) {
	if strings.EqualFold(name, "Host") {
		return []string{r.Host} // Choice: matched as sent, including any trailing dot.
	}
	for _, h := range r.Headers {
		if strings.EqualFold(h.Name, name) {
			values = append(values, strings.TrimSpace(h.Value))
		}
	}
	return values
}

// query returns the value of a query parameter: "it is *recommended* that implementations should match
// against the first value of the param". Choice: names and values are matched without decoding.
func (r Request) query(name string) (string, bool) {
	_, query, _ := strings.Cut(r.Target, "?")
	for part := range strings.SplitSeq(query, "&") {
		key, val, _ := strings.Cut(part, "=")
		if part != "" && key == name {
			return val, true
		}
	}
	return "", false
}
