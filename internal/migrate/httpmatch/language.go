package httpmatch

import (
	"encoding/binary"
	"regexp/syntax"
	"slices"
	"strings"
)

// Languages answers questions about the texts that regular expressions match in full. If an expression is invalid
// or the search is too long, expressions are assumed to overlap, and none to be within another.
type Languages struct {
	programs map[string]*syntax.Prog // nil for an invalid expression
	starts   map[string]string
	examples map[string]Example
}

// Example is a text with the requested properties. It is empty if the search was abandoned.
type Example struct {
	Text   string
	Exists bool
}

// maxStates limits the work of one search.
const maxStates = 20_000

// NewLanguages returns a Languages with an empty cache.
func NewLanguages() *Languages {
	return &Languages{programs: map[string]*syntax.Prog{}, starts: map[string]string{}, examples: map[string]Example{}}
}

// AnyPath matches every path.
const AnyPath = "/.*"

// Overlap reports whether a path matches all the expressions.
func (l *Languages) Overlap(all ...string) bool { return l.Path(all, nil).Exists }

// Within reports whether outer matches every path that inner does.
func (l *Languages) Within(inner, outer string) bool {
	return inner == outer || outer == AnyPath || !l.Path([]string{inner}, []string{outer}).Exists
}

// Path looks for a path that matches all of one list and none of the other.
func (l *Languages) Path(all, none []string) Example {
	if slices.ContainsFunc(all, func(regex string) bool { return l.Diverge(all[0], regex) }) {
		return Example{}
	}
	none = slices.DeleteFunc(slices.Clone(none), func(regex string) bool { return l.Diverge(all[0], regex) })
	return l.Text(append(slices.Clip(all), AnyPath), none)
}

// Diverge reports whether the literal starts of two expressions show that they do not overlap.
func (l *Languages) Diverge(a, b string) bool {
	a, b = l.start(a), l.start(b)
	return !strings.HasPrefix(a, b) && !strings.HasPrefix(b, a)
}

// start returns the text with which every match starts, in lower case.
func (l *Languages) start(regex string) string {
	text, known := l.starts[regex]
	if known {
		return text
	}
	re, err := syntax.Parse(regex, syntax.Perl)
	for err == nil && (re.Op == syntax.OpConcat || re.Op == syntax.OpCapture) {
		re = re.Sub[0]
	}
	if err == nil && re.Op == syntax.OpLiteral {
		text = strings.ToLower(string(re.Rune))
	}
	l.starts[regex] = text
	return text
}

// Text is like Path for any text.
func (l *Languages) Text(all, none []string) Example {
	id := strings.Join(all, "\x00") + "\x01" + strings.Join(none, "\x00")
	found, known := l.examples[id]
	if known {
		return found
	}
	s := search{required: len(all)}
	for _, regex := range slices.Concat(all, none) {
		s.programs = append(s.programs, l.program(regex))
	}
	if found.Exists = true; !slices.Contains(s.programs, nil) {
		found = s.run()
	}
	l.examples[id] = found
	return found
}

func (l *Languages) program(regex string) *syntax.Prog {
	p, known := l.programs[regex]
	if !known {
		if re, err := syntax.Parse(regex, syntax.Perl); err == nil {
			p, _ = syntax.Compile(re.Simplify()) // it has no errors
		}
		l.programs[regex] = p
	}
	return p
}

// Matches reports whether an expression matches a whole text.
func (l *Languages) Matches(regex, text string) bool {
	p := l.program(regex)
	if p == nil {
		return false
	}
	threads, last := []uint32{uint32(p.Start)}, endOfText
	for _, c := range text {
		threads, last = step(p, threads, last, c), c
	}
	return accepts(p, threads, last)
}

// endOfText stands for the character before and after a text.
const endOfText rune = -1

// search runs several programs on all texts at once, the shortest first.
type search struct {
	programs []*syntax.Prog
	required int // the first programs must match, and the others must not
}

// position holds the threads of each program after a text.
type position struct {
	text    string
	last    rune
	threads [][]uint32
}

func (s search) run() Example {
	first := position{last: endOfText}
	for _, p := range s.programs {
		first.threads = append(first.threads, []uint32{uint32(p.Start)})
	}
	alphabet, seen := s.alphabet(), map[string]bool{}
	for queue := []position{first}; len(queue) > 0; queue = queue[1:] {
		at := queue[0]
		if s.satisfied(at) {
			return Example{at.text, true}
		}
		for _, c := range alphabet {
			if next, id := s.advance(at, c); id != "" && !seen[id] {
				seen[id], queue = true, append(queue, next)
			}
		}
		if len(seen) > maxStates {
			return Example{Exists: true}
		}
	}
	return Example{}
}

func (s search) satisfied(at position) bool {
	for i, p := range s.programs {
		if accepts(p, at.threads[i], at.last) != (i < s.required) {
			return false
		}
	}
	return true
}

// advance reads a character. The ID of the new position is empty if a required program has failed.
func (s search) advance(at position, c rune) (next position, id string) {
	next = position{at.text + string(c), c, make([][]uint32, len(s.programs))}
	state := []byte{bit(syntax.IsWordChar(c))}
	for i, p := range s.programs {
		if next.threads[i] = step(p, at.threads[i], at.last, c); i < s.required && len(next.threads[i]) == 0 {
			return next, ""
		}
		state = binary.AppendUvarint(state, uint64(len(next.threads[i])))
		for _, pc := range next.threads[i] {
			state = binary.AppendUvarint(state, uint64(pc))
		}
	}
	return next, string(state)
}

// alphabet returns one character of each set that the programs cannot tell apart. Letters are preferred.
func (s search) alphabet() []rune {
	candidates := []rune("xabcdefghijklmnopqrstuvwyz/é")
	for c := '~'; c >= ' '; c-- {
		candidates = append(candidates, c)
	}
	var readers []*syntax.Inst
	for _, p := range s.programs {
		for i := range p.Inst {
			if inst := &p.Inst[i]; inst.Op == syntax.InstRune || inst.Op == syntax.InstRune1 {
				readers = append(readers, inst)
				candidates = append(candidates, slices.DeleteFunc(slices.Clone(inst.Rune), func(c rune) bool { return c <= '~' })...)
			}
		}
	}
	seen := map[string]bool{}
	return slices.DeleteFunc(candidates, func(c rune) bool {
		signature := []byte{bit(syntax.IsWordChar(c))}
		for _, inst := range readers {
			signature = append(signature, bit(inst.MatchRune(c)))
		}
		known := seen[string(signature)]
		seen[string(signature)] = true
		return known
	})
}

func bit(set bool) byte {
	if set {
		return 1
	}
	return 0
}

// step returns the sorted threads that remain after a character.
func step(p *syntax.Prog, threads []uint32, last, c rune) (next []uint32) {
	follow(p, threads, syntax.EmptyOpContext(last, c), func(inst *syntax.Inst) {
		if inst.Op != syntax.InstMatch && inst.MatchRune(c) {
			next = append(next, inst.Out)
		}
	})
	slices.Sort(next)
	return slices.Compact(next)
}

func accepts(p *syntax.Prog, threads []uint32, last rune) (found bool) {
	follow(p, threads, syntax.EmptyOpContext(last, endOfText), func(inst *syntax.Inst) { found = found || inst.Op == syntax.InstMatch })
	return found
}

// follow visits the instructions that read a character or match, and that the threads reach without reading one.
func follow(p *syntax.Prog, threads []uint32, context syntax.EmptyOp, visit func(*syntax.Inst)) {
	if len(threads) == 0 {
		return
	}
	seen := make([]bool, len(p.Inst))
	for stack := slices.Clone(threads); len(stack) > 0; {
		pc := stack[len(stack)-1]
		if stack = stack[:len(stack)-1]; seen[pc] {
			continue
		}
		seen[pc] = true
		switch inst := &p.Inst[pc]; inst.Op {
		case syntax.InstAlt, syntax.InstAltMatch:
			stack = append(stack, inst.Out, inst.Arg)
		case syntax.InstCapture, syntax.InstNop:
			stack = append(stack, inst.Out)
		case syntax.InstEmptyWidth:
			if syntax.EmptyOp(inst.Arg)&^context == 0 {
				stack = append(stack, inst.Out)
			}
		case syntax.InstFail:
		default:
			visit(inst)
		}
	}
}
