// Package fastpath defaults and validates typical custom resources faster than the API server's
// library does (ADR 0035). It checks the structural schema and its CEL rules in a single pass, with
// few allocations.
//
// It may decline a valid object, but it must never accept an invalid one. It declines unknown fields
// and anything it does not implement, such as nulls, floats, anyOf and very large objects. The caller
// then falls back to the library, which also produces all error messages.
package fastpath

import (
	"regexp"
	"slices"
	"unicode/utf8"

	structural "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/kube-openapi/pkg/validation/strfmt"
)

// MaxValues is the number of JSON values above which an object is declined. It bounds the time spent
// on one object.
const MaxValues = 4096

// Validator is the compiled form of one schema. It is safe for concurrent use.
type Validator struct{ root *node }

// New compiles the schema of a resource. It fails if a CEL rule does not compile. Unsupported schema
// features are not an error, but objects that set such a field do not pass.
func New(s *structural.Structural) (*Validator, error) {
	p, err := newPlanner()
	if err != nil {
		return nil, err
	}
	root, err := p.root(s)
	if err != nil {
		return nil, err
	}
	return &Validator{root: root}, nil
}

// Pass reports whether obj is certainly valid and needs no pruning. It applies defaults in place: all
// of them if it returns true, and possibly some if it returns false.
func (s *Validator) Pass(obj map[string]any) bool {
	w := walk{left: MaxValues, key: make([]byte, 0, 256)}
	return w.pass(s.root, obj)
}

// kind is the JSON type that a node accepts.
type kind uint8

const (
	unsupported kind = iota // no value passes
	object
	array
	text
	integer
	boolean
)

// node is the compiled schema of one value.
type node struct {
	kind     kind
	min, max int64 // bounds on an integer's value, or on the number of runes, items or fields

	root     bool // the resource itself, whose metadata is not validated
	fields   map[string]*node
	rest     *node // schema of additionalProperties; nil if they are not allowed
	defaults []fieldDefault
	required []string

	items  *node
	unique bool     // items must be unique
	keys   []string // items must be unique in these fields

	format       string // empty, or a format that strfmt supports
	pattern      *regexp.Regexp
	texts        []string // enum values; nil allows any
	integers     []int64  // enum values; nil allows any
	validDefault *string  // the default, which is known to be valid and needs no check

	rules  []rule
	schema *schema // converts values for CEL
	memo   memo
}

// field returns the schema of an object's field, or nil if the field is unknown.
func (n *node) field(name string) *node {
	if f := n.fields[name]; f != nil {
		return f
	}
	return n.rest
}

// fieldDefault is the default value of a field.
type fieldDefault struct {
	field string
	value any
}

// walk holds the state of one call to Pass.
type walk struct {
	left  int    // values left before MaxValues is reached
	spent uint64 // worst-case cost of the rules evaluated so far
	self  self
	key   []byte // reused for each memo key
}

func (w *walk) pass(n *node, v any) bool {
	if w.left--; w.left < 0 {
		return false
	}
	ok := false
	switch n.kind {
	case unsupported:
	case object:
		m, is := v.(map[string]any)
		ok = is && w.object(n, m)
	case array:
		l, is := v.([]any)
		ok = is && w.array(n, l)
	case text:
		s, is := v.(string)
		ok = is && n.text(s)
	case integer:
		i, is := v.(int64)
		ok = is && n.integer(i)
	case boolean:
		_, ok = v.(bool)
	}
	return ok && (len(n.rules) == 0 || w.satisfies(n, v))
}

func (w *walk) object(n *node, m map[string]any) bool {
	for _, p := range n.defaults {
		if _, set := m[p.field]; !set {
			m[p.field] = runtime.DeepCopyJSONValue(p.value)
		}
	}
	if !n.sized(len(m)) {
		return false
	}
	for _, name := range n.required {
		if _, set := m[name]; !set {
			return false
		}
	}
	for name, v := range m {
		if n.root && name == "metadata" {
			if _, is := v.(map[string]any); !is {
				return false
			}
			continue
		}
		if f := n.field(name); f == nil || !w.pass(f, v) {
			return false
		}
	}
	return true
}

func (w *walk) array(n *node, l []any) bool {
	if !n.sized(len(l)) {
		return false
	}
	for _, v := range l {
		if !w.pass(n.items, v) {
			return false
		}
	}
	return !n.unique && n.keys == nil || n.distinct(l)
}

func (n *node) sized(size int) bool { return int64(size) >= n.min && int64(size) <= n.max }

func (n *node) text(s string) bool {
	if n.validDefault != nil && s == *n.validDefault {
		return true
	}
	if n.min > 0 || n.max < int64(len(s)) { // skip counting runes if the byte length already fits
		if !n.sized(utf8.RuneCountInString(s)) {
			return false
		}
	}
	if n.texts != nil && !slices.Contains(n.texts, s) {
		return false
	}
	if n.format != "" && !strfmt.Default.Validates(n.format, s) {
		return false
	}
	return n.pattern == nil || n.pattern.MatchString(s)
}

func (n *node) integer(i int64) bool {
	return i >= n.min && i <= n.max && (n.integers == nil || slices.Contains(n.integers, i))
}

// distinct reports whether all items are unique. It takes quadratic time, so it declines long lists.
func (n *node) distinct(l []any) bool {
	const short = 64
	if len(l) > short {
		return false
	}
	for i := range l {
		for j := range i {
			if n.same(l[i], l[j]) {
				return false
			}
		}
	}
	return true
}

// same reports whether two validated items are duplicates. Set items and map keys are always scalars,
// so == cannot panic.
func (n *node) same(a, b any) bool {
	if n.unique {
		return a == b
	}
	x, y := a.(map[string]any), b.(map[string]any)
	for _, k := range n.keys {
		if x[k] != y[k] {
			return false
		}
	}
	return true
}
