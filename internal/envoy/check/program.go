package check

import (
	"fmt"
	"math"
	"regexp/syntax"
)

const (
	// maxProgram limits the estimated instruction count of a compiled regex. The estimate is never
	// below RE2's own count. The limit roughly matches the memory budget of RE2's DFA, and allows the
	// longest match values written as literals.
	maxProgram = 20_000

	// maxWork limits the instructions executed to match one value. For some patterns RE2 cannot use
	// its DFA, and may then run the whole program for each character. In measurements, this much work
	// blocked an Envoy worker thread for a third of a second.
	maxWork = 100_000_000

	// longestValue is the maximum length of a path or header value, in bytes. It equals the limit for
	// all request headers combined.
	longestValue = 60 << 10

	// EnvoyMaxRegexSize is the regex program size limit set in Envoy's bootstrap. The default of 100
	// is too low for many legitimate patterns.
	EnvoyMaxRegexSize = 2 * maxProgram
)

// checkProgram checks that re is within the size and work limits. re must be simplified.
func checkProgram(re *syntax.Regexp) error {
	size := instructions(re) + 4
	if size > maxProgram {
		return fmt.Errorf("compiled program is too large (%d instructions, limit %d)", size, maxProgram)
	}
	if limit := maxWork / longestMatch(re); size > limit {
		return fmt.Errorf("compiled program is too large (%d instructions, limit %d for the longest input it can match)", size, limit)
	}
	return nil
}

// longestMatch returns the maximum number of input characters that re can consume, and at least 1.
func longestMatch(re *syntax.Regexp) int {
	n := 0
	switch re.Op {
	case syntax.OpStar, syntax.OpPlus, syntax.OpRepeat: // Simplify has expanded all bounded repetitions
		n = longestValue
	case syntax.OpLiteral:
		n = len(re.Rune)
	case syntax.OpCharClass, syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		n = 1
	case syntax.OpAlternate:
		for _, sub := range re.Sub {
			n = max(n, longestMatch(sub))
		}
	default:
		for _, sub := range re.Sub {
			n += longestMatch(sub)
		}
	}
	return min(max(n, 1), longestValue)
}

// instructions returns an upper bound on the number of RE2 instructions that re compiles to.
func instructions(re *syntax.Regexp) int {
	n := 0
	for _, sub := range re.Sub {
		n += instructions(sub)
	}
	switch re.Op {
	case syntax.OpLiteral:
		n += 2 * len(re.Rune)
		if re.Flags&syntax.FoldCase == 0 {
			n -= len(re.Rune)
		}
	case syntax.OpCharClass:
		n++
		for i := 0; i < len(re.Rune) && re.Rune[i] <= math.MaxUint8; i += 2 {
			n += 2
		}
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		n += 4
	case syntax.OpCapture, syntax.OpStar, syntax.OpPlus, syntax.OpQuest, syntax.OpRepeat:
		n += 2
	case syntax.OpAlternate:
		n += len(re.Sub)
	default:
		n++
	}
	return n
}
