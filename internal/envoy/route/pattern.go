package route

import (
	"errors"
	"fmt"
	"regexp/syntax"
	"slices"
	"strings"

	"aether.io/aether/internal/envoy/check"
)

const anyQuery = `(?:\?.*)?`

// parsePattern parses a regular expression for a whole path.
func parsePattern(pattern string) (*syntax.Regexp, error) {
	if strings.ContainsFunc(pattern, func(r rune) bool { return r < ' ' || r > '~' }) {
		return nil, errors.New("must be printable ASCII; percent-encode other characters, as requests do")
	}
	if err := check.Regex(pattern); err != nil {
		return nil, err
	}
	return syntax.Parse(pattern, syntax.Perl)
}

// targetPattern converts a pattern for a path into one for the :path header, which includes the query. An Envoy
// route has only one path condition, and the rule's match needs that.
func targetPattern(path *syntax.Regexp) (string, error) {
	end, err := syntax.Parse(anyQuery+"$", syntax.Perl)
	converted := transform(path, func(re *syntax.Regexp) {
		switch op := re.Op; {
		case op == syntax.OpAnyChar || op == syntax.OpAnyCharNotNL:
			re.Op, re.Rune = syntax.OpCharClass, pathCharacters([]rune{0, '~'})
		case op == syntax.OpCharClass:
			if re.Rune = pathCharacters(re.Rune); len(re.Rune) == 0 {
				err = errors.New("a character class matches nothing that can occur in a path")
			}
		case op == syntax.OpEndText || op == syntax.OpEndLine:
			*re = *end
		case op == syntax.OpLiteral && slices.Contains(re.Rune, '?'):
			err = errors.New("cannot match the query; use queryParams in the rule's matches")
		}
	})
	return "(?:" + converted.String() + ")" + anyQuery, err
}

// pathCharacters limits the ranges of a character class to those of a normalized path.
func pathCharacters(ranges []rune) (out []rune) {
	for r := range slices.Chunk(ranges, 2) {
		for _, allowed := range [][2]rune{{'!', '?' - 1}, {'?' + 1, '~'}} {
			if low, high := max(r[0], allowed[0]), min(r[1], allowed[1]); low <= high {
				out = append(out, low, high)
			}
		}
	}
	return out
}

// transform returns a copy of an expression, after calling change for each node of the copy, leaves first.
func transform(re *syntax.Regexp, change func(*syntax.Regexp)) *syntax.Regexp {
	out := *re
	out.Sub = nil
	for _, sub := range re.Sub {
		out.Sub = append(out.Sub, transform(sub, change))
	}
	change(&out)
	return &out
}

// withoutStartAnchor returns a pattern that can follow other text.
func withoutStartAnchor(re *syntax.Regexp) (string, error) {
	anchors := 0
	out := transform(re, func(re *syntax.Regexp) {
		if isStartAnchor(re) {
			re.Op, anchors = syntax.OpEmptyMatch, anchors+1
		}
		if re.Op == syntax.OpCharClass { // case folding adds characters that Envoy's RE2 cannot read
			re.Rune = pathCharacters(re.Rune)
		}
	})
	if anchors > 1 || anchors == 1 && !isStartAnchor(firstNode(re)) {
		return "", errors.New("^ must come first if the new path has a query")
	}
	return out.String(), nil
}

func isStartAnchor(re *syntax.Regexp) bool {
	return re.Op == syntax.OpBeginText || re.Op == syntax.OpBeginLine
}

func firstNode(re *syntax.Regexp) *syntax.Regexp {
	for re.Op == syntax.OpConcat || re.Op == syntax.OpCapture {
		re = re.Sub[0]
	}
	return re
}

// capturesSlash reports whether a group takes part in every match, and starts with a slash.
func capturesSlash(re *syntax.Regexp, group int) bool {
	if re.Op == syntax.OpCapture && re.Cap == group {
		first := firstNode(re)
		return first.Op == syntax.OpLiteral && first.Rune[0] == '/'
	}
	return (re.Op == syntax.OpConcat || re.Op == syntax.OpCapture) &&
		slices.ContainsFunc(re.Sub, func(sub *syntax.Regexp) bool { return capturesSlash(sub, group) })
}

// replacement converts a template with $0 to $9 into RE2's syntax, and adds shift to each group's number.
func replacement(template string, groups, shift int) (string, error) {
	var b strings.Builder
	for i := 0; i < len(template); i++ {
		switch c, rest := template[i], template[i+1:]; {
		case c <= ' ' || c > '~' || strings.IndexByte("\"<>\\^`{|}", c) >= 0:
			return "", fmt.Errorf("character %q is not allowed; percent-encode it", c)
		case c != '$':
			b.WriteByte(c)
		case strings.HasPrefix(rest, "$"):
			b.WriteByte(c)
			i++
		case rest == "" || rest[0] < '0' || rest[0] > '9':
			return "", errors.New("$ must be followed by the number of a group; write $$ for a dollar sign")
		case int(rest[0]-'0') > groups:
			return "", fmt.Errorf("the pattern has no group $%c", rest[0])
		case int(rest[0]-'0')+shift > 9:
			return "", fmt.Errorf("a path with a query can use only $0 to $%d; write unused groups as (?:...)", 9-shift)
		default:
			fmt.Fprintf(&b, `\%d`, int(rest[0]-'0')+shift)
			i++
		}
	}
	return b.String(), nil
}
