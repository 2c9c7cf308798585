package route

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
)

// slashes matches what becomes one slash when a path is decoded and its repeated slashes are merged.
const slashes = `(?:/|%2[Ff])+`

// AnySpelling converts a pattern for a path that is decoded, and whose repeated slashes are merged, into one for
// the path as Envoy sees it. It converts only the literal parts.
func AnySpelling(pattern string) (string, error) {
	re, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil {
		return "", fmt.Errorf("regex %q: %w", pattern, err)
	}
	out := transform(re, func(re *syntax.Regexp) {
		if re.Op == syntax.OpCharClass { // case folding adds characters that Envoy's RE2 cannot read
			re.Rune = pathCharacters(re.Rune)
		}
		if re.Op != syntax.OpLiteral {
			return
		}
		spelled, invalid := syntax.Parse(spellings(string(re.Rune)), syntax.Perl|re.Flags&syntax.FoldCase)
		if invalid != nil {
			err = invalid
			return
		}
		*re = *spelled
	})
	return out.String(), err
}

// spellings returns a regex for decoded text. Normalization has already decoded the unreserved characters.
func spellings(text string) string {
	var b strings.Builder
	for i := range len(text) {
		switch c := text[i]; {
		case c == '/':
			b.WriteString(slashes)
		case unreserved(c):
			b.WriteString(regexp.QuoteMeta(string(c)))
		case c <= ' ' || c > '~' || c == '%' || c == '?' || c == '#':
			fmt.Fprintf(&b, `%%(?i:%02x)`, c)
		default:
			fmt.Fprintf(&b, `(?:%s|%%(?i:%02x))`, regexp.QuoteMeta(string(c)), c)
		}
	}
	return b.String()
}

// decodedPattern returns the regex of a match with Decoded, or "" if it matches every path.
func (p PathMatch) decodedPattern() (string, error) {
	prefix := strings.TrimRight(p.Value, "/")
	switch {
	case p.Kind == PathRegex:
		return AnySpelling(p.Value)
	case p.Kind == PathExact:
		return spellings(p.Value), nil
	case prefix == "":
		return "", nil
	}
	return spellings(prefix) + `(?:(?:/|%2[Ff]).*)?`, nil
}

// DecodedPathCondition returns a further condition on the path, like a PathRegex match with Decoded.
func DecodedPathCondition(pattern string) (HeaderMatch, error) {
	spelled, err := AnySpelling(pattern)
	if err != nil {
		return HeaderMatch{}, err
	}
	re, err := parsePattern(spelled)
	if err != nil {
		return HeaderMatch{}, err
	}
	condition, err := targetPattern(re)
	return HeaderMatch{Name: Target, Value: condition, Regex: true}, err
}
