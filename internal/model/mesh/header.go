package mesh

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

// Envoy joins the values of a repeated header with commas, and an application may read any of them. Patterns
// therefore match for certain if they match every value, and possibly if they match one in any letter case.
// [HeaderMatch.Whole] compares the joined values instead.

// HostHeader is the name of the header that also stands for the authority of HTTP/2.
const HostHeader = "host"

// WellFormedHost matches a hostname or an address, with an optional port. Any other Host possibly matches every pattern.
const WellFormedHost = `(?:[-\w]+(?:\.[-\w]+)*\.?|\[[0-9A-Fa-f:.]+\])(?::[1-9][0-9]*)?`

var (
	wellFormedHost = whole(WellFormedHost)
	hostPort       = regexp.MustCompile(`:(?:[0-9]+\*?|\*)$`)
	headerName     = whole(`[a-z0-9][-a-z0-9_.]*`)
	headerPattern  = whole(`\*|\*[ -)+.-~-]+|[ -)+.-~-]+\*?`)
)

// Headers gives the values of a request header by its name in lower case.
type Headers interface{ Values(name string) []string }

// HeaderPattern is a header value of an AccessPolicy. A "*" at its start or its end matches any text. Without
// [HeaderMatch.Whole], no pattern matches an empty value.
type HeaderPattern string

// HeaderMatch requires a header to match one of Values, unless there are none, and none of NotValues.
type HeaderMatch struct {
	Name      string          `json:"name"` // in lower case
	Values    []HeaderPattern `json:"values,omitempty"`
	NotValues []HeaderPattern `json:"notValues,omitempty"`
	Whole     bool            `json:"whole,omitempty"`
}

// Matches reports whether the condition of an Allow or a Deny rule holds. Nil stands for no headers.
func (h HeaderMatch) Matches(headers Headers, deny bool) bool {
	var lines []string
	if headers != nil {
		lines = headers.Values(h.Name)
	}
	if h.Whole && len(lines) == 0 {
		return len(h.Values) == 0
	}
	value := strings.Join(lines, ",")
	return (len(h.Values) == 0 || h.has(value, h.Values, deny)) && (len(h.NotValues) == 0 || !h.has(value, h.NotValues, !deny))
}

func (h HeaderMatch) has(value string, patterns []HeaderPattern, possibly bool) bool {
	switch {
	case h.Name == HostHeader && !wellFormedHost.MatchString(value):
		return possibly
	case !possibly && !h.Whole && !utf8.ValidString(value): // Envoy's character classes match only UTF-8
		return false
	}
	return whole(h.expression(patterns, possibly, `(?s:.)`)).MatchString(value)
}

// Expression returns Envoy's regular expression for the joined values that match patterns possibly, or for certain.
// A Host must also match WellFormedHost.
func (h HeaderMatch) Expression(patterns []HeaderPattern, possibly bool) string {
	return h.expression(patterns, possibly, `\C`)
}

func (h HeaderMatch) expression(patterns []HeaderPattern, possibly bool, anyByte string) string {
	const space = `[ \t]*`
	anyOf := func(one func(HeaderPattern) string) string {
		list := make([]string, len(patterns))
		for i, p := range patterns {
			list[i] = one(p)
		}
		return `(?:` + strings.Join(list, "|") + `)`
	}
	switch {
	case h.Whole:
		return anyOf(func(p HeaderPattern) string {
			return strings.ReplaceAll(regexp.QuoteMeta(string(p)), `\*`, anyByte+`*`)
		})
	case h.Name == HostHeader:
		return `(?i)` + anyOf(func(p HeaderPattern) string { return p.host(possibly) })
	case possibly:
		value := anyOf(func(p HeaderPattern) string { return p.expand(anyByte) })
		return `(?i)(?:` + anyByte + `*,)?` + space + value + space + `(?:,` + anyByte + `*)?`
	}
	value := anyOf(func(p HeaderPattern) string { return p.expand(`[^,]`) })
	return value + `(?:` + space + `,` + space + value + `)*`
}

// expand returns the expression in which the wildcard repeats a class of characters.
func (p HeaderPattern) expand(class string) string {
	before, after, wildcard := strings.Cut(string(p), "*")
	switch {
	case p == "*":
		return class + `+`
	case wildcard:
		return regexp.QuoteMeta(before) + class + `*` + regexp.QuoteMeta(after)
	}
	return regexp.QuoteMeta(before)
}

// host matches any port unless the pattern has one. Many servers ignore the port and a final dot.
func (p HeaderPattern) host(possibly bool) string {
	const anyPort = `(?::[0-9]+)?`
	port := hostPort.FindString(string(p))
	switch {
	case possibly:
		name := strings.TrimSuffix(strings.TrimSuffix(string(p), port), ".")
		return HeaderPattern(name).expand(`.`) + `\.?` + anyPort
	case port == "":
		return p.expand(`.`) + anyPort
	}
	return p.expand(`.`)
}
