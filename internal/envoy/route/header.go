package route

import (
	"slices"
	"strings"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"

	"aether.io/aether/internal/envoy/wire"
)

const (
	overwrite = corev3.HeaderValueOption_OVERWRITE_IF_EXISTS_OR_ADD
	add       = corev3.HeaderValueOption_APPEND_IF_EXISTS_OR_ADD
)

func (c HeaderChange) isZero() bool { return len(c.Set)+len(c.Add)+len(c.Remove)+len(c.Computed) == 0 }

// encode returns the headers to add and to remove. Envoy applies removals first. The order does not
// matter as long as each name appears only once.
func (c HeaderChange) encode() (put []*corev3.HeaderValueOption, remove []string) {
	for _, h := range c.Set {
		put = append(put, header(h.Name, literal(h.Value), overwrite))
	}
	for _, h := range c.Add {
		put = append(put, header(h.Name, literal(h.Value), add))
	}
	for _, h := range c.Computed {
		put = append(put, h.encode())
	}
	return put, slices.Clone(c.Remove)
}

// then returns a change equivalent to applying c and then o.
func (c HeaderChange) then(o HeaderChange) HeaderChange {
	replaced := slices.Clone(o.Remove)
	for _, h := range o.Set {
		replaced = append(replaced, h.Name)
	}
	gone := func(h Header) bool { return slices.Contains(replaced, h.Name) }
	return HeaderChange{
		Set:    append(slices.DeleteFunc(slices.Clone(c.Set), gone), o.Set...),
		Add:    append(slices.DeleteFunc(slices.Clone(c.Add), gone), o.Add...),
		Remove: slices.Concat(c.Remove, o.Remove),

		Computed: slices.Concat(c.Computed, o.Computed),
	}
}

// applyHeaderChanges sets the route's request and response header changes on m.
func (r Route) applyHeaderChanges(m *routev3.Route) {
	m.RequestHeadersToAdd, m.RequestHeadersToRemove = r.Request.encode()
	m.ResponseHeadersToAdd, m.ResponseHeadersToRemove = r.Response.encode()
}

// literal escapes value so that Envoy does not interpret it as a format string.
func literal(value string) string { return strings.ReplaceAll(value, "%", "%%") }

func header(name, format string, how corev3.HeaderValueOption_HeaderAppendAction) *corev3.HeaderValueOption {
	return &corev3.HeaderValueOption{Header: &corev3.HeaderValue{Key: name, Value: format}, AppendAction: how}
}

func matchHeader(name string, m *matcherv3.StringMatcher) *routev3.HeaderMatcher {
	return &routev3.HeaderMatcher{Name: name, HeaderMatchSpecifier: &routev3.HeaderMatcher_StringMatch{StringMatch: m}}
}

func (h HeaderMatch) encode() *routev3.HeaderMatcher {
	value := wire.String(h.Value, h.Regex)
	if h.Prefix {
		value = &matcherv3.StringMatcher{MatchPattern: &matcherv3.StringMatcher_Prefix{Prefix: h.Value}, IgnoreCase: true}
	}
	m := matchHeader(h.Name, value)
	m.InvertMatch, m.TreatMissingHeaderAsEmpty = h.Invert, h.OrEmpty
	return m
}

func matchPresent(name string) *routev3.HeaderMatcher {
	return &routev3.HeaderMatcher{Name: name, HeaderMatchSpecifier: &routev3.HeaderMatcher_PresentMatch{PresentMatch: true}}
}
