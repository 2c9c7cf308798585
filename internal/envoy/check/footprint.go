package check

import (
	"math"
	"regexp/syntax"
	"slices"
	"strings"
)

// Footprint estimates the bytes of memory that RE2 uses for a compiled pattern, erring on the high
// side. It excludes memory allocated during matching. An invalid pattern is sized by its length alone.
func Footprint(pattern string) int64 {
	const ready, character = 900, 3
	size := int64(ready + character*len(pattern))
	if re, err := syntax.Parse(latin1(pattern), syntax.Perl); err == nil {
		n := programBytes(re.Simplify())
		if strings.Contains(pattern, "|") { // RE2 merges fewer common parts of alternatives than Go does
			n = max(n, 25*int64(len(pattern)))
		}
		size += n
		if foldsCase(re) {
			size += 2_100 // the automaton that RE2 builds to search for a case-insensitive prefix
		}
	}
	return size
}

// programBytes estimates the size in bytes of the compiled program, using measured costs per operator.
func programBytes(re *syntax.Regexp) int64 {
	var n int64
	for _, sub := range re.Sub {
		n += programBytes(sub)
	}
	switch re.Op {
	case syntax.OpConcat, syntax.OpEmptyMatch:
	case syntax.OpLiteral:
		n += 40 * int64(len(re.Rune))
	case syntax.OpCharClass:
		n += 20
		for i := 0; i < len(re.Rune) && re.Rune[i] <= math.MaxUint8; i += 2 {
			n += 14
		}
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		n += 200
	case syntax.OpCapture:
		n += 180
	case syntax.OpStar, syntax.OpPlus, syntax.OpRepeat:
		n += 80
	case syntax.OpAlternate:
		n += 25 * int64(len(re.Sub))
	default:
		n += 20
	}
	return n
}

// foldsCase reports whether re contains a case-insensitive literal.
func foldsCase(re *syntax.Regexp) bool {
	return re.Op == syntax.OpLiteral && re.Flags&syntax.FoldCase != 0 || slices.ContainsFunc(re.Sub, foldsCase)
}
