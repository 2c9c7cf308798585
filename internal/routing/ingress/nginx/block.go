package nginx

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"aether.io/aether/internal/envoy/traffic"
)

// block holds the directives of a snippet, or of a location or an if within one.
type block struct {
	text string // the source text; set only on a snippet's outermost block

	statements []statement // the directives that run in their order
	added      []header    // add_header
	response   []header    // more_set_headers and more_clear_headers
	hidden     []string    // proxy_hide_header
	proxied    []header    // proxy_set_header
	input      []header    // more_set_input_headers and more_clear_input_headers
	access     []accessRule
	except     *limitExcept
	locations  []snippetLocation

	cookieFlags []traffic.CookieFlags
	identity    map[string]string // auth_request_set: the header that each variable comes from

	maxBody     *uint64
	streams     *bool // request bodies are not buffered
	timeout     time.Duration
	contentType string
	internal    bool
	// unsupported makes the requests that enter the block answer 503.
	unsupported bool
}

// header is a change to a header. An empty value removes it.
type header struct {
	name, value string
	literal     bool     // the value has no variables
	statuses    []uint32 // if set, only responses with one of these change
	field       string
	appends     bool // from more_set_headers -a
	grpc        bool // from grpc_set_header, and not from proxy_set_header
}

func (h header) hasVariable(name string) bool {
	return slices.ContainsFunc(variableSyntax.FindAllString(h.value, -1), func(text string) bool { return variableName(text) == name })
}

// limitExcept holds the access rules for all methods but some.
type limitExcept struct {
	methods []string
	access  []accessRule
}

// snippetLocation is a location block.
type snippetLocation struct {
	modifier, text string
	pattern        pattern // only for the modifiers ~ and ~*
	block          *block
}

type statementKind uint8

const (
	branches statementKind = iota // if
	returns
	rewrites
	sets
	breaks
)

// statement is a directive of nginx's rewrite module.
type statement struct {
	kind  statementKind
	field string
	line  int // 0 for an annotation that is no snippet

	name    string  // the variable that is set or tested
	op      string  // the operator of an if: "", = or ~
	negated bool    // the test has !
	pattern pattern // the regular expression of an if or a rewrite
	text    string  // the operand, target, body or value, with variables
	flag    string  // the flag of a rewrite, such as last or break
	status  int
	body    *block
}

// then returns a block with the directives of b, followed by those of o. Either may be nil.
func (b *block) then(o *block) *block {
	if b == nil || o == nil {
		return cmp.Or(b, o)
	}
	identity := map[string]string{}
	maps.Copy(identity, b.identity)
	maps.Copy(identity, o.identity)
	return &block{
		statements: slices.Concat(b.statements, o.statements), added: slices.Concat(b.added, o.added), response: slices.Concat(b.response, o.response),
		hidden: slices.Concat(b.hidden, o.hidden), proxied: slices.Concat(b.proxied, o.proxied), input: slices.Concat(b.input, o.input),
		access: slices.Concat(b.access, o.access), except: cmp.Or(b.except, o.except), locations: slices.Concat(b.locations, o.locations),
		streams: cmp.Or(b.streams, o.streams),
		maxBody: cmp.Or(b.maxBody, o.maxBody), timeout: cmp.Or(b.timeout, o.timeout), contentType: cmp.Or(b.contentType, o.contentType),
		internal: b.internal || o.internal, unsupported: b.unsupported || o.unsupported,
		cookieFlags: slices.Concat(b.cookieFlags, o.cookieFlags), identity: identity,
	}
}

// proxiedTo returns the request headers for a kind of backend. A header that only the other kind's directive sets
// applies too, because it may have been meant to replace the client's value.
func (b *block) proxiedTo(grpc bool) []header {
	return slices.DeleteFunc(slices.Clone(b.proxied), func(h header) bool {
		return h.grpc != grpc && slices.ContainsFunc(b.proxied, func(o header) bool { return o.name == h.name && o.grpc == grpc })
	})
}

// restricts reports whether ignoring the block could let more requests, or other values, reach a backend.
func (b *block) restricts() bool {
	if b == nil {
		return false
	}
	return b.unsupported || b.internal || b.except != nil || len(b.access)+len(b.locations)+len(b.proxied)+len(b.input) > 0 ||
		slices.ContainsFunc(b.statements, func(s statement) bool { return s.kind == returns || s.kind == rewrites || s.body.restricts() })
}
