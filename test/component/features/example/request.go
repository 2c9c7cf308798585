package example

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Request is a request to send and its expected result.
type Request struct {
	Name     string            `json:"name"`
	Send     string            `json:"send"`               // "METHOD URL"; the host is the Host header and the SNI
	Port     int               `json:"port,omitempty"`     // listener port; defaults to 8080, or 8443 for https
	Protocol string            `json:"protocol,omitempty"` // HTTP/1.0, HTTP/1.1 (default), HTTP/2 (h2c without TLS) or HTTP/3
	Headers  map[string]Values `json:"headers,omitempty"`
	Body     string            `json:"body,omitempty"`
	Trailers map[string]string `json:"trailers,omitempty"` // HTTP/2 only
	Socket   []string          `json:"socket,omitempty"`   // WebSocket messages to send; each must be echoed
	SNI      string            `json:"sni,omitempty"`      // defaults to the URL's host; "none" omits SNI
	Client   string            `json:"client,omitempty"`   // name of the client certificate to present
	Follow   bool              `json:"follow,omitempty"`   // store cookies and follow redirects, like a browser
	// Without lists objects (Kind/namespace/name) to remove before the request is sent.
	Without []string `json:"without,omitempty"`
	Times   int      `json:"times,omitempty"` // default 1
	Expect  Expect   `json:"expect"`
}

// Expect is the expected result of a request. Shares and Copies are totals over all repetitions. Every
// other field that is set must hold for each response. A pattern is an exact string, or a regular
// expression written as /^...$/.
type Expect struct {
	Status   int                `json:"status,omitempty"`   // default 200; 101 with a socket
	Backend  string             `json:"backend,omitempty"`  // backend that must respond; "none" if Envoy responds itself
	Headers  map[string]Pattern `json:"headers,omitempty"`  // response headers; repeated values are joined by ", "; null means absent
	Body     *Pattern           `json:"body,omitempty"`     // response body
	Trailers map[string]Pattern `json:"trailers,omitempty"` // response trailers
	Protocol string             `json:"protocol,omitempty"` // response protocol
	Seen     *Seen              `json:"seen,omitempty"`     // the request as the responding backend received it
	Copies   map[string]Range   `json:"copies,omitempty"`   // requests per backend, including mirrored and retried ones
	Shares   map[string]Range   `json:"shares,omitempty"`   // responses per backend, or per status if no backend responded; sums to Times
	// Certificate is the first DNS name in the listener's certificate.
	Certificate string `json:"certificate,omitempty"`
	// Fails is the stage that must fail: "connect", "handshake", or "request" if the connection closes
	// without a response.
	Fails string `json:"fails,omitempty"`
	// AccessLog lists the expected fields of the request's access log entry.
	AccessLog map[string]Pattern `json:"accessLog,omitempty"`
}

// Seen describes the request that the backend must receive.
type Seen struct {
	Method     *Pattern           `json:"method,omitempty"`
	Host       *Pattern           `json:"host,omitempty"`
	Path       *Pattern           `json:"path,omitempty"` // with the query
	Protocol   *Pattern           `json:"protocol,omitempty"`
	Headers    map[string]Pattern `json:"headers,omitempty"` // null means absent
	Body       *Pattern           `json:"body,omitempty"`
	Trailers   map[string]Pattern `json:"trailers,omitempty"`
	TLS        *bool              `json:"tls,omitempty"`
	ServerName *Pattern           `json:"serverName,omitempty"`
	Client     *Pattern           `json:"client,omitempty"` // common name
}

// Values is a list of strings that can also be written as a single string.
type Values []string

// UnmarshalJSON accepts a string or a list of strings.
func (v *Values) UnmarshalJSON(b []byte) error {
	var one string
	if json.Unmarshal(b, &one) == nil {
		*v = Values{one}
		return nil
	}
	var many []string
	err := json.Unmarshal(b, &many)
	*v = many
	return err
}

// Pattern matches an exact string, a regular expression or an absent value.
type Pattern struct {
	text   string
	re     *regexp.Regexp
	absent bool
}

// UnmarshalJSON accepts a string or null.
func (p *Pattern) UnmarshalJSON(b []byte) error {
	if string(b) == "null" {
		p.absent = true
		return nil
	}
	if err := json.Unmarshal(b, &p.text); err != nil {
		return err
	}
	if strings.HasPrefix(p.text, "/^") && strings.HasSuffix(p.text, "$/") {
		var err error
		if p.re, err = regexp.Compile(p.text[1 : len(p.text)-1]); err != nil {
			return fmt.Errorf("pattern %s: %w", p.text, err)
		}
	}
	return nil
}

// String formats the pattern for failure messages.
func (p Pattern) String() string {
	if p.absent {
		return "nothing"
	}
	return strconv.Quote(p.text)
}

// Match reports whether a possibly absent value matches the pattern.
func (p Pattern) Match(value string, present bool) bool {
	switch {
	case p.absent:
		return !present
	case p.re != nil:
		return present && p.re.MatchString(value)
	}
	return present && value == p.text
}

// Range is an inclusive range, written as "3" or "20-40".
type Range struct{ Low, High int }

// UnmarshalJSON accepts a number or a string such as "20-40".
func (r *Range) UnmarshalJSON(b []byte) error {
	low, high, two := strings.Cut(strings.Trim(string(b), `"`), "-")
	if !two {
		high = low
	}
	var errs [2]error
	r.Low, errs[0] = strconv.Atoi(low)
	r.High, errs[1] = strconv.Atoi(high)
	if errs[0] != nil || errs[1] != nil || r.Low > r.High || r.Low < 0 {
		return fmt.Errorf("invalid range %s: want a number or a range such as 20-40", b)
	}
	return nil
}

// Has reports whether n is in the range.
func (r Range) Has(n int) bool { return r.Low <= n && n <= r.High }

func (r Range) String() string {
	if r.Low == r.High {
		return strconv.Itoa(r.Low)
	}
	return fmt.Sprintf("%d-%d", r.Low, r.High)
}

// Keywords in requests.yaml.
const (
	FailsConnect   = "connect"
	FailsHandshake = "handshake"
	FailsRequest   = "request"
	None           = "none"
	Self           = "self" // authority name for a self-signed certificate
)

// The protocols of a Request.
const (
	HTTP10 = "HTTP/1.0"
	HTTP11 = "HTTP/1.1"
	HTTP2  = "HTTP/2"
	HTTP3  = "HTTP/3"
)

// check applies defaults and validates the request.
func (r *Request) check(d *Document) error {
	_, scheme, authority, path := r.Target()
	if scheme != "http" && scheme != "https" || authority == "" || strings.Contains(path, " ") {
		return fmt.Errorf("send: want \"METHOD http[s]://host/path\", got %q", r.Send)
	}
	switch {
	case r.Port != 0:
	case scheme == "https":
		r.Port = 8443
	default:
		r.Port = 8080
	}
	r.Times = max(r.Times, 1)
	if r.Protocol == "" {
		r.Protocol = HTTP11
	}
	e := &r.Expect
	if e.Status == 0 && e.Fails == "" && len(e.Shares) == 0 {
		if e.Status = 200; r.Socket != nil {
			e.Status = 101
		}
	}
	switch {
	case !slices.Contains([]string{HTTP10, HTTP11, HTTP2, HTTP3}, r.Protocol):
		return fmt.Errorf("protocol %q is unknown", r.Protocol)
	case r.Socket != nil && r.Protocol != HTTP11:
		return fmt.Errorf("socket requires protocol HTTP/1.1")
	case len(r.Trailers) > 0 && r.Protocol != HTTP2:
		return fmt.Errorf("trailers require protocol HTTP/2")
	case r.Client != "" && !slices.ContainsFunc(d.Clients, func(c Client) bool { return c.Name == r.Client }):
		return fmt.Errorf("no client %q", r.Client)
	case !slices.Contains([]string{"", FailsConnect, FailsHandshake, FailsRequest}, e.Fails):
		return fmt.Errorf("fails: %q is unknown", e.Fails)
	case e.Seen != nil && (e.Backend == None || e.Fails != ""):
		return fmt.Errorf("seen cannot be combined with fails or with backend: none")
	}
	return nil
}

// Target splits Send into its parts without normalizing them. The path includes the query.
func (r *Request) Target() (method, scheme, authority, path string) {
	method, address, _ := strings.Cut(r.Send, " ")
	scheme, rest, _ := strings.Cut(address, "://")
	authority, path = rest, "/"
	if i := strings.IndexAny(rest, "/?"); i >= 0 {
		authority, path = rest[:i], rest[i:]
	}
	return method, scheme, authority, path
}
