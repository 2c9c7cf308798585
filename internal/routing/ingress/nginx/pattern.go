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

// pattern is a regular expression of nginx, converted to RE2 expressions that match a whole text.
type pattern struct {
	regex  string
	except string // a negative lookahead, if any
}

const foldCase = "(?i)"

// whole converts an expression that may match anywhere in a text into one that matches all of it.
func whole(regex string, fold bool) string {
	flags := ""
	if rest, has := strings.CutPrefix(regex, foldCase); has || fold {
		flags, regex = foldCase, rest
	}
	if closing(regex, '|') >= 0 {
		return flags + ".*?(?:" + regex + ").*"
	}
	if rest, anchored := strings.CutPrefix(regex, "^"); anchored {
		return flags + rest + ".*"
	}
	return flags + ".*?" + regex + ".*"
}

// closing returns the index of the first character c that is outside all groups and classes, or -1.
func closing(regex string, c byte) int {
	depth, inClass := 0, false
	for i := 0; i < len(regex); i++ {
		switch next := regex[i]; {
		case next == '\\':
			i++
		case inClass:
			inClass = next != ']'
		case next == c && depth == 0:
			return i
		case next == '[':
			inClass = true
		case next == '(':
			depth++
		case next == ')':
			depth--
		}
	}
	return -1
}

// beforeLookahead matches an expression up to a negative lookahead that follows only literal text.
var beforeLookahead = regexp.MustCompile(`^\^((?:[-\w/~]|\\[./-])*)(?:\((?:\?:)?)?\(\?!`)

// convert converts a PCRE expression. RE2 has no lookaheads, but one at a fixed position is a separate condition.
func convert(regex string, fold bool) (pattern, error) {
	p := pattern{regex: whole(regex, fold)}
	if head := beforeLookahead.FindStringSubmatch(regex); head != nil && closing(regex, '|') < 0 {
		rest := regex[len(head[0]):]
		// If the enclosing group repeats, so does the lookahead.
		if end := closing(rest, ')'); end >= 0 && !repeats(head[0], rest[end+1:]) {
			p = pattern{whole(strings.TrimSuffix(head[0], "(?!")+rest[end+1:], fold), whole("^"+head[1]+"(?:"+rest[:end]+")", fold)}
		}
	}
	for _, text := range []string{p.regex, p.except} {
		if err := check.Regex(text); text != "" && err != nil {
			if bad, is := errors.AsType[*syntax.Error](err); is {
				err = fmt.Errorf("%s: %s", bad.Code, bad.Expr)
			}
			return pattern{}, fmt.Errorf("the regular expression %q is invalid, or needs more than RE2 offers (%w)", regex, err)
		}
	}
	return p, nil
}

// repeats reports whether a lookahead is in a group that has a quantifier or alternatives.
func repeats(head, rest string) bool {
	if strings.Count(head, "(") == 1 {
		return false
	}
	end := closing(rest, ')')
	return end < 0 || closing(rest[:end], '|') >= 0 || strings.IndexAny(rest[end+1:], "*+?{") == 0
}

var literalStart = regexp.MustCompile(`^\^?((?:[-\w/~]|\\[./-])*)([*?{]?)`)

// superset returns a pattern that matches at least what an expression matches, whatever its syntax.
func superset(regex string) pattern {
	part := literalStart.FindStringSubmatch(regex)
	if !strings.HasPrefix(regex, "^") || closing(regex, '|') >= 0 {
		return pattern{regex: ".*"}
	}
	text := strings.ReplaceAll(part[1], `\`, "")
	if part[2] != "" && text != "" { // the last character is optional
		text = text[:len(text)-1]
	}
	return pattern{regex: foldCase + regexp.QuoteMeta(text) + ".*"}
}

// patterns evaluates valid patterns, and compiles each only once.
type patterns map[string]*compiled

type compiled struct {
	*regexp.Regexp
	parts   []*syntax.Regexp // the elements of the top-level concatenation
	program *syntax.Prog
}

func (ps patterns) get(regex string) *compiled {
	if ps[regex] == nil {
		re, err := regexp.Compile("^(?:" + regex + ")$")
		tree, _ := syntax.Parse(regex, syntax.Perl)
		if err != nil || tree == nil { // not expected: it was checked
			re, tree = regexp.MustCompile(`$.`), &syntax.Regexp{Op: syntax.OpNoMatch}
		}
		program, _ := syntax.Compile(tree.Simplify()) // it has no errors
		if ps[regex] = (&compiled{re, []*syntax.Regexp{tree}, program}); tree.Op == syntax.OpConcat {
			ps[regex].parts = tree.Sub
		}
	}
	return ps[regex]
}

// match returns the groups of a pattern in a text, or nil if it does not match.
func (ps patterns) match(p pattern, text string) []string {
	if p.except != "" && ps.get(p.except).MatchString(text) {
		return nil
	}
	return ps.get(p.regex).FindStringSubmatch(text)
}

// start returns the literal text with which every match starts, and whether its case is ignored.
func (c *compiled) start() (text string, fold bool) {
	first := c.parts[0]
	for first.Op == syntax.OpCapture || first.Op == syntax.OpConcat {
		first = first.Sub[0]
	}
	if first.Op != syntax.OpLiteral {
		return "", false
	}
	return string(first.Rune), first.Flags&syntax.FoldCase != 0
}

// excludes reports whether no text with the given prefix matches. fold means that the prefix's case is unknown.
func (c *compiled) excludes(prefix string, fold bool) bool {
	threads := []uint32{uint32(c.program.Start)}
	for _, r := range prefix {
		if threads = c.step(threads, r, fold); len(threads) == 0 {
			return true
		}
	}
	return false
}

// step returns the instructions that the program can reach from others by reading a character.
func (c *compiled) step(threads []uint32, r rune, fold bool) (next []uint32) {
	seen := make([]bool, len(c.program.Inst))
	for i := 0; i < len(threads); i++ {
		if seen[threads[i]] {
			continue
		}
		seen[threads[i]] = true
		switch in := &c.program.Inst[threads[i]]; in.Op {
		case syntax.InstMatch, syntax.InstFail:
		case syntax.InstAlt, syntax.InstAltMatch:
			threads = append(threads, in.Out, in.Arg)
		case syntax.InstCapture, syntax.InstNop, syntax.InstEmptyWidth:
			if in.Op != syntax.InstEmptyWidth || syntax.EmptyOp(in.Arg)&syntax.EmptyEndText == 0 {
				threads = append(threads, in.Out)
			}
		default:
			if in.MatchRune(r) || fold && (in.MatchRune(unicode.ToLower(r)) || in.MatchRune(unicode.ToUpper(r))) {
				next = append(next, in.Out)
			}
		}
	}
	return next
}

// includes reports whether every text with the given prefix matches. It can miss such cases.
func (c *compiled) includes(prefix string) bool {
	return strings.HasSuffix(strings.TrimRight(c.String(), ")?$"), ".*") && c.MatchString(prefix) && c.MatchString(prefix+"\x00") && c.MatchString(prefix+"\x00/\x00")
}

func isAnything(re *syntax.Regexp) bool {
	return re.Op == syntax.OpStar && re.Sub[0].Op == syntax.OpAnyCharNotNL
}

// head returns the parts before a group that takes all the rest of the text, or false if the group is no such one.
func (c *compiled) head(group int) ([]*syntax.Regexp, bool) {
	for i, part := range slices.Backward(c.parts) {
		switch {
		case part.Op == syntax.OpCapture && part.Cap == group && isAnything(part.Sub[0]):
			return c.parts[:i], true
		case part.Op != syntax.OpEndText && !isAnything(part):
			return nil, false
		}
	}
	return nil, false
}

// compose returns the pattern that a text matches if source does, and if next matches prefix followed by a group of
// source. It has the groups of next. compose returns false unless that group is the rest of the text, and next starts
// with prefix.
func compose(source *compiled, group int, prefix string, next *compiled) (string, bool) {
	head, isRest := source.head(group)
	first := next.parts[0]
	if !isRest || first.Op != syntax.OpLiteral || len(string(first.Rune)) < len(prefix) {
		return "", false
	}
	out := &syntax.Regexp{Op: syntax.OpConcat}
	for _, part := range head {
		plain, fixed := withoutGroups(part)
		if !fixed {
			return "", false
		}
		out.Sub = append(out.Sub, plain)
	}
	if rest := []rune(string(first.Rune)[len(prefix):]); len(rest) > 0 {
		out.Sub = append(out.Sub, &syntax.Regexp{Op: syntax.OpLiteral, Flags: first.Flags, Rune: rest})
	}
	out.Sub = append(out.Sub, next.parts[1:]...)
	return out.String(), true
}

// withoutGroups returns a copy of an expression that captures nothing. fixed is false if the expression has a
// repetition, so that it could end at several places in one text.
func withoutGroups(re *syntax.Regexp) (out *syntax.Regexp, fixed bool) {
	if re.Op == syntax.OpCapture {
		return withoutGroups(re.Sub[0])
	}
	out, fixed = new(*re), re.Op != syntax.OpStar && re.Op != syntax.OpPlus && re.Op != syntax.OpRepeat
	out.Sub = nil
	for _, sub := range re.Sub {
		plain, ok := withoutGroups(sub)
		out.Sub, fixed = append(out.Sub, plain), fixed && ok
	}
	return out, fixed
}
