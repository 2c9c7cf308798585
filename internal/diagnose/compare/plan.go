// Package compare decides whether two proxies answer alike. [Derive] and [ParseURLs] plan the requests, [Rules.Compare]
// turns the responses to one request into a verdict, and [NewReport] orders the results. The package sends nothing.
// Its results are safe to print: they have no control characters, and no values of cookies or of unknown headers.
package compare

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
)

// Plan lists the requests of a comparison, and the parts of the input that they do not cover.
type Plan struct {
	Requests []Request `json:"requests"`
	Gaps     []Gap     `json:"gaps"`

	positions map[string]int // the index in Requests of each distinct request
}

// Request is sent to both addresses.
type Request struct {
	Method      string   `json:"method"`
	RedactedURL string   `json:"url"`
	HeaderNames []string `json:"headers,omitempty"`
	Sources     []string `json:"sources"` // objects with field paths, or lines of a file

	// These fields can hold secrets, because a route can match on a token.
	URL     *url.URL          `json:"-"`
	Headers map[string]string `json:"-"`
}

// Gap is a part of the input for which no request could be derived.
type Gap struct {
	Source  string `json:"source"`
	Message string `json:"message"`
}

// String describes the request without the values of its query and headers.
func (r Request) String() string {
	text := r.Method + " " + r.RedactedURL
	if len(r.HeaderNames) > 0 {
		text += " with " + strings.Join(r.HeaderNames, ", ")
	}
	return text
}

// DefaultPort returns the port of a URL that names none. The scheme is http or https.
func DefaultPort(scheme string) string {
	if scheme == "https" {
		return "443"
	}
	return "80"
}

func safeMethods() []string { return []string{"GET", "HEAD"} }

func newPlan() *Plan {
	return &Plan{Requests: []Request{}, Gaps: []Gap{}, positions: map[string]int{}}
}

// add plans a request once, however many sources ask for it.
func (p *Plan) add(source string, r Request) {
	id := fmt.Sprintf("%s %s %q", r.Method, r.URL, r.Headers)
	at, planned := p.positions[id]
	if !planned {
		r.RedactedURL = redact(r.URL.String())
		for _, name := range slices.Sorted(maps.Keys(r.Headers)) {
			r.HeaderNames = append(r.HeaderNames, printable(name))
		}
		at = len(p.Requests)
		p.positions[id] = at
		p.Requests = append(p.Requests, r)
	}
	source = printable(source)
	if !slices.Contains(p.Requests[at].Sources, source) {
		p.Requests[at].Sources = append(p.Requests[at].Sources, source)
	}
}

func (p *Plan) addGap(source, message string) {
	gap := Gap{Source: printable(source), Message: printable(message)}
	if !slices.Contains(p.Gaps, gap) {
		p.Gaps = append(p.Gaps, gap)
	}
}
