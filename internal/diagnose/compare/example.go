package compare

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
)

const (
	// placeholder stands for any label of a wildcard host, and for any segment below a prefix.
	placeholder = "aether-compare"
	// maxExamples limits the requests for one regular expression.
	maxExamples = 16
)

// prefixExamples returns a prefix and a path below it. Together they tell a prefix from an exact path.
func prefixExamples(prefix string) []string {
	return []string{prefix, strings.TrimSuffix(prefix, "/") + "/" + placeholder}
}

// examples returns texts that an RE2 expression matches in full. It takes each alternative, and each optional part
// both ways, at least once, up to one example more than maxExamples. It returns nil for other syntax.
func examples(regex string) []string {
	tree, err := syntax.Parse(regex, syntax.Perl)
	if err != nil {
		return nil
	}
	whole, err := regexp.Compile("^(?:" + regex + ")$")
	if err != nil {
		return nil
	}
	var out []string
	for _, text := range candidates(tree) {
		if len(out) <= maxExamples && whole.MatchString(text) && !slices.Contains(out, text) {
			out = append(out, text)
		}
	}
	return out
}

// candidates returns at least one text. It ignores anchors, so a text may not match.
func candidates(re *syntax.Regexp) []string {
	switch re.Op {
	case syntax.OpLiteral:
		if re.Flags&syntax.FoldCase != 0 {
			return []string{strings.ToLower(string(re.Rune))}
		}
		return []string{string(re.Rune)}
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return []string{"a"}
	case syntax.OpCharClass:
		return classCandidates(re.Rune)
	case syntax.OpCapture, syntax.OpPlus:
		return candidates(re.Sub[0])
	case syntax.OpStar, syntax.OpQuest:
		return append([]string{""}, candidates(re.Sub[0])...)
	case syntax.OpRepeat:
		var out []string
		for _, text := range candidates(re.Sub[0]) {
			out = append(out, strings.Repeat(text, max(re.Min, 1)))
		}
		if re.Min == 0 {
			out = append(out, "")
		}
		return out
	case syntax.OpAlternate:
		var out []string
		for _, sub := range re.Sub {
			out = append(out, candidates(sub)...)
		}
		return out
	case syntax.OpConcat:
		return concatCandidates(re.Sub)
	default:
		return []string{""}
	}
}

// concatCandidates varies one part at a time, because the number of combinations grows exponentially.
func concatCandidates(parts []*syntax.Regexp) []string {
	out := []string{""}
	for _, part := range parts {
		head, tails := out[0], candidates(part)
		for n := range out {
			out[n] += tails[0]
		}
		for _, tail := range tails[1:] {
			out = append(out, head+tail)
		}
	}
	return out
}

// classCandidates takes pairs of lower and upper bounds. It returns all members of a small class, because the parser
// turns v1|v2 into v[12], and otherwise one member.
func classCandidates(bounds []rune) []string {
	const (
		preferred = "abcdefghijklmnopqrstuvwxyz1234567890ABCDEFGHIJKLMNOPQRSTUVWXYZ-_./~+=:@,; "
		small     = 4
	)
	var out []string
	for _, r := range preferred {
		for pair := range slices.Chunk(bounds, 2) {
			if pair[0] <= r && r <= pair[1] {
				out = append(out, string(r))
			}
		}
	}
	switch {
	case len(out) == 0:
		return []string{""}
	case len(out) > small:
		return out[:1]
	}
	return out
}

// exampleValue returns a value for a match on a header or a query parameter. An error names the subject, but not the
// expression, which can hold a token.
func exampleValue(subject, value string, regex bool) (string, error) {
	if !regex {
		return value, nil
	}
	for _, text := range examples(value) {
		if text != "" && text == strings.TrimSpace(text) { // HTTP drops the spaces around a value
			return text, nil
		}
	}
	return "", fmt.Errorf("no value could be derived for the %s", subject)
}

// pathExamples returns paths for an expression that need not start with a slash, such as `.*\.js`. Each path matches
// the expression required in full.
func pathExamples(regex, required string) (paths []string) {
	whole, err := regexp.Compile("^(?:" + required + ")$")
	if err != nil {
		return nil
	}
	for _, text := range examples(regex) {
		if !strings.HasPrefix(text, "/") {
			text = "/" + text
		}
		if whole.MatchString(text) {
			paths = append(paths, text)
		}
	}
	return paths
}
