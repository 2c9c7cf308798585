package trace

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/simulate"
	"aether.io/aether/internal/model/object"
)

// Input describes a request as a user writes it. The zero value of each optional field selects its default.
type Input struct {
	URL     string
	Method  string     // GET by default
	Headers []string   // "Name: value"; Host replaces the URL's host, but not the TLS server name
	Port    uint16     // the listener's port; the URL's port by default
	Client  netip.Addr // DefaultClient by default
}

// Query is a request and the place where it starts.
type Query struct {
	Request Request
	Gateway string     // see [Run]
	From    object.Key // see [RunFrom]; zero for a client of a Gateway
}

// DefaultClient is an address reserved for documentation (RFC 5737).
const DefaultClient = "203.0.113.1"

// maxRequestBytes is the largest value of clients.maxHeadersKiB.
const maxRequestBytes = 8192 << 10

// Request is a validated request.
type Request struct {
	url        string
	protocol   gatewayv1.ProtocolType
	port       uint32
	address    string // the URL's host, normalized
	serverName string // empty if the URL's host is an IP address
	host       string // the Host header without its port, normalized
	http       simulate.Request
}

var (
	token    = regexp.MustCompile("^[-!#$%&'*+.^_`|~0-9A-Za-z]+$")
	hostName = regexp.MustCompile(`^[-_a-z0-9]+(\.[-_a-z0-9]+)*$`)
)

// NewRequest validates a request. The path is not normalized, as with curl --path-as-is.
func NewRequest(in Input) (Request, error) {
	if size := len(in.URL) + len(strings.Join(in.Headers, "")); size > maxRequestBytes {
		return Request{}, fmt.Errorf("the URL and headers have %d bytes, but a proxy accepts at most %d", size, maxRequestBytes)
	}
	r := Request{url: in.URL}
	if err := r.setURL(in.URL); err != nil {
		return Request{}, fmt.Errorf("invalid URL: %w", err) // the URL may hold a password
	}
	if r.port = cmp.Or(uint32(in.Port), r.port); r.port == 0 {
		return Request{}, fmt.Errorf("invalid URL: %s has no default port; add one after the host", r.protocol)
	}
	if !r.isHTTP() && (in.Method != "" || len(in.Headers) > 0 || r.http.Path+r.http.Query != "/") {
		return Request{}, fmt.Errorf("%s has no method, headers, path or query; remove them, or use an http or https URL", r.protocol)
	}
	r.http.Client = cmp.Or(in.Client, netip.MustParseAddr(DefaultClient))
	r.http.Method = strings.ToUpper(cmp.Or(in.Method, "GET"))
	if !token.MatchString(r.http.Method) || r.http.Method == "CONNECT" {
		return Request{}, fmt.Errorf("method %q: proxies do not route it; use an HTTP method other than CONNECT", in.Method)
	}
	headerErr := r.setHeaders(in.Headers)
	return r, headerErr
}

func (r Request) isHTTP() bool {
	return r.protocol == gatewayv1.HTTPProtocolType || r.protocol == gatewayv1.HTTPSProtocolType
}

func (r *Request) setURL(text string) error {
	scheme, rest, found := strings.Cut(text, "://")
	if !found {
		return errors.New("start it with a scheme, such as https://")
	}
	switch strings.ToLower(scheme) {
	case "http":
		r.protocol, r.port = gatewayv1.HTTPProtocolType, 80
	case "https":
		r.protocol, r.port, r.http.Secure = gatewayv1.HTTPSProtocolType, 443, true
	case "tls":
		r.protocol, r.port, r.http.Secure = gatewayv1.TLSProtocolType, 443, true
	case "tcp":
		r.protocol = gatewayv1.TCPProtocolType
	case "udp":
		r.protocol = gatewayv1.UDPProtocolType
	default:
		return fmt.Errorf("scheme %q is not supported; use http, https, tls, tcp or udp", scheme)
	}
	if i := strings.IndexFunc(rest, func(c rune) bool { return c <= ' ' || c > '~' }); i >= 0 {
		char, _ := utf8.DecodeRuneInString(rest[i:])
		return fmt.Errorf("it contains the character %+q; use percent-encoding in a path, and Punycode in a host", char)
	}
	rest, _, _ = strings.Cut(rest, "#") // clients do not send the fragment
	if i := strings.IndexByte(rest, '?'); i >= 0 {
		rest, r.http.Query = rest[:i], rest[i:]
	}
	authority, path, _ := strings.Cut(rest, "/")
	if _, err := url.PathUnescape(path); err != nil || strings.Contains(path, "%00") {
		return errors.New("each % in the path must be followed by two hexadecimal digits other than 00")
	}
	host, port, err := splitAuthority(authority)
	if err != nil {
		return err
	}
	r.http.Authority, r.http.Path = authority, "/"+path
	r.address, r.host, r.port = host, host, cmp.Or(port, r.port)
	if _, err := netip.ParseAddr(host); err != nil {
		r.serverName = host
	}
	return nil
}

// splitAuthority returns the normalized host of an authority, and its port or 0.
func splitAuthority(authority string) (string, uint32, error) {
	if strings.Contains(authority, "@") {
		return "", 0, errors.New("remove the user name and password, which do not affect routing")
	}
	host := simulate.WithoutPort(authority)
	var port uint64
	if text, has := strings.CutPrefix(authority[len(host):], ":"); has {
		var err error
		if port, err = strconv.ParseUint(text, 10, 16); err != nil || port == 0 {
			return "", 0, fmt.Errorf("port %q is not a number from 1 to 65535", text)
		}
	}
	if ip, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil && ip.Is6() && strings.HasPrefix(host, "[") && strings.HasSuffix(host, "]") {
		return ip.String(), uint32(port), nil
	}
	name := strings.ToLower(strings.TrimSuffix(host, "."))
	if len(name) > 253 || !hostName.MatchString(name) {
		return "", 0, fmt.Errorf("host %q is not a hostname or IP address", host)
	}
	return name, uint32(port), nil
}

func (r *Request) setHeaders(lines []string) error {
	hasHost := false
	for i, line := range lines {
		name, value, found := strings.Cut(line, ":")
		name, value = strings.ToLower(name), strings.Trim(value, " \t")
		switch { // the messages omit the value, which may be a credential
		case !found || !token.MatchString(name):
			return fmt.Errorf(`header %d: write it as "Name: value", without spaces in the name`, i+1)
		case strings.ContainsFunc(value, func(c rune) bool { return c < ' ' && c != '\t' || c == 0x7f }):
			return fmt.Errorf("header %s: the value contains a line break or control character", name)
		case name != "host":
			r.http.Headers = append(r.http.Headers, simulate.Header{Name: name, Value: value})
		case hasHost:
			return errors.New("header host: specify it only once")
		default:
			host, _, err := splitAuthority(value)
			if err != nil {
				return fmt.Errorf("header host: %w", err)
			}
			r.host, r.http.Authority, hasHost = host, value, true
		}
	}
	return nil
}
