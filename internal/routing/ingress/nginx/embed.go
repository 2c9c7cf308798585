package nginx

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode"

	"aether.io/aether/internal/envoy/check"
)

// embedding converts a regex for a whole value into one for that value and the text after it, within a header. Envoy's
// own matchers for parameters and cookies find other values than nginx: they heed the case of names, and strip quotes.
type embedding struct {
	end     string // the character that ends the value, if any
	skipped string // the characters with which the value cannot start
}

// embedded holds the forms of an expression, none of which has the anchor ^.
type embedded struct {
	first string // its non-empty matches at the start of the value
	empty string // its empty matches there
	later string // its matches at any other position
}

// never is the regex without matches. No header has a NUL.
const never = `\x00`

func sequence(a, b string) string {
	if a == never || b == never {
		return never
	}
	return a + b
}

func either(a, b string) string {
	switch {
	case a == never, a == b:
		return b
	case b == never:
		return a
	}
	return "(?:" + a + "|" + b + ")"
}

func (a embedded) then(b embedded) embedded {
	return embedded{either(sequence(a.first, b.later), sequence(a.empty, b.first)), sequence(a.empty, b.empty), sequence(a.later, b.later)}
}

func (a embedded) or(b embedded) embedded {
	return embedded{either(a.first, b.first), either(a.empty, b.empty), either(a.later, b.later)}
}

// repeated returns the forms for one or more repetitions.
func (a embedded) repeated() embedded {
	return embedded{sequence(a.first, "(?:"+a.later+")*"), a.empty, "(?:" + a.later + ")+"}
}

var (
	errLongCondition = errors.New("the condition is too long for a query or a cookie; split it")
	errLateBoundary  = errors.New(`\b and \B cannot follow $ in a condition on a query or a cookie`)
	// lateBoundary matches a word boundary after the anchor $, which consumes the rest of the header.
	lateBoundary = regexp.MustCompile(`(?:\$|\\z).*\\[bB]`)
)

// regex returns the converted expression. Like nginx and Envoy, it compares bytes.
func (e embedding) regex(whole string) (string, error) {
	switch {
	case check.Regex(whole+".*") != nil: // this limits the work below
		return "", errLongCondition
	case lateBoundary.MatchString(whole):
		return "", errLateBoundary
	}
	var latin1 []rune
	for _, c := range []byte(whole) {
		latin1 = append(latin1, rune(c))
	}
	re, err := syntax.Parse(string(latin1), syntax.Perl)
	if err != nil {
		return "", err
	}
	forms := e.convert(re.Simplify())
	return either(forms.first, forms.empty) + e.rest(), nil
}

// rest matches the text after the value.
func (e embedding) rest() string {
	if e.end == "" {
		return ""
	}
	return "(?:" + e.end + ".*)?"
}

func (e embedding) convert(re *syntax.Regexp) embedded {
	out := embedded{first: never} // the empty text
	switch re.Op {
	case syntax.OpBeginText, syntax.OpBeginLine:
		out.later = never
	case syntax.OpEndText, syntax.OpEndLine:
		out.empty, out.later = e.rest()+"$", e.rest()+"$"
	case syntax.OpLiteral:
		for _, r := range re.Rune {
			out = out.then(e.character(caseRanges(r, re.Flags)))
		}
	case syntax.OpCharClass, syntax.OpNoMatch:
		return e.character(re.Rune)
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return e.character([]rune{0, unicode.MaxLatin1})
	case syntax.OpConcat, syntax.OpCapture:
		for _, sub := range re.Sub {
			out = out.then(e.convert(sub))
		}
	case syntax.OpAlternate:
		out = e.convert(re.Sub[0])
		for _, sub := range re.Sub[1:] {
			out = out.or(e.convert(sub))
		}
	case syntax.OpQuest:
		return e.convert(re.Sub[0]).or(out)
	case syntax.OpPlus:
		return e.convert(re.Sub[0]).repeated()
	case syntax.OpStar:
		sub := e.convert(re.Sub[0])
		out.first, out.later = sub.repeated().first, "(?:"+sub.later+")*"
	case syntax.OpWordBoundary, syntax.OpNoWordBoundary: // no character next to a value belongs to a word
		out.empty, out.later = re.String(), re.String()
	default:
	}
	return out
}

// caseRanges returns the ranges for a character of a literal.
func caseRanges(r rune, flags syntax.Flags) []rune {
	if flags&syntax.FoldCase == 0 {
		return []rune{r, r}
	}
	lower := unicode.ToLower(r) // the parser stores the upper case
	return []rune{r, r, lower, lower}
}

func (e embedding) character(ranges []rune) embedded {
	return embedded{byteClass(ranges, e.end+e.skipped), never, byteClass(ranges, e.end)}
}

// byteClass returns the regex for the bytes in some ranges, without the excepted ones.
func byteClass(ranges []rune, except string) string {
	var has [unicode.MaxLatin1 + 1]bool
	for r := range slices.Chunk(ranges, 2) {
		for c := r[0]; c <= min(r[1], unicode.MaxLatin1); c++ {
			has[c] = !strings.ContainsRune(except, c)
		}
	}
	negated, list := has[unicode.MaxLatin1], ""
	for c := 0; c < len(has); c++ {
		if has[c] == negated {
			continue
		}
		low := c
		for has[c+1] != negated {
			c++
		}
		list += classByte(low)
		if c > low {
			list += "-" + classByte(c)
		}
	}
	switch {
	case negated && list == "":
		return "."
	case negated:
		return "[^" + list + "]"
	case list == "":
		return never
	case len(list) == 1:
		return list
	}
	return "[" + list + "]"
}

func classByte(c int) string {
	if r := rune(c); r < unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r) || strings.ContainsRune(" &;=_", r)) {
		return string(r)
	}
	return fmt.Sprintf(`\x%02x`, c)
}
