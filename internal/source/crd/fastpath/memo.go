package fastpath

import (
	"encoding/binary"
	"maps"
	"slices"
	"sync"

	"github.com/google/cel-go/common/ast"
	"github.com/google/cel-go/common/operators"
	"github.com/google/cel-go/common/overloads"
	"github.com/google/cel-go/common/types"
	apicel "k8s.io/apiserver/pkg/cel"
)

// These limits bound the keys of one memo to 256 KiB.
const (
	maxMemoKeys    = 256
	maxMemoKeySize = 1 << 10 // bytes
)

// memo remembers values that satisfied all rules of one node. A rule depends only on its value, and most
// routes of a large configuration differ only in fields that the rules do not read. It is safe for
// concurrent use after the last call to addRule.
type memo struct {
	fields []string // names of the fields that the rules select, at any depth; sorted
	whole  bool     // a rule may depend on other fields too, for example by comparing objects

	mu     sync.Mutex // guards passed
	passed map[string]struct{}
}

// addRule records which fields a checked rule reads.
func (m *memo) addRule(rule *ast.AST) {
	ast.PreOrderVisit(rule.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		switch e.Kind() {
		case ast.SelectKind:
			name, ok := apicel.Unescape(e.AsSelect().FieldName())
			m.fields, m.whole = append(m.fields, name), m.whole || !ok
		case ast.CallKind:
			m.whole = m.whole || inspectsObjects(rule, e.AsCall())
		case ast.ComprehensionKind: // iterating over a value of unknown type could list its fields
			m.whole = m.whole || !isCollection(rule, e.AsComprehension().IterRange())
		case ast.IdentKind, ast.LiteralKind, ast.ListKind:
		default:
			m.whole = true
		}
	}))
	slices.Sort(m.fields)
	m.fields = slices.Compact(m.fields)
}

// inspectsObjects reports whether the result of a call may depend on the fields of an object among its
// arguments.
func inspectsObjects(rule *ast.AST, call ast.CallExpr) bool {
	args := call.Args()
	if call.IsMemberFunction() {
		args = append([]ast.Expr{call.Target()}, args...)
	}
	switch call.FunctionName() {
	case operators.Conditional:
		return false
	case operators.Index, overloads.Size:
		return !isCollection(rule, args[0]) && !isScalar(rule.GetType(args[0].ID()))
	case operators.Add: // the filter macro appends to its result like this
		if len(args) == 2 && args[0].Kind() == ast.IdentKind && args[0].AsIdent() == accumulator {
			return false
		}
	}
	return slices.ContainsFunc(args, func(e ast.Expr) bool { return !isScalar(rule.GetType(e.ID())) })
}

// accumulator is the variable that holds the result of a macro. Rules cannot name it.
const accumulator = "@result"

func isCollection(rule *ast.AST, e ast.Expr) bool {
	kind := rule.GetType(e.ID()).Kind()
	return kind == types.ListKind || kind == types.MapKind
}

// isScalar reports whether t is a scalar or a list of scalars.
func isScalar(t *types.Type) bool {
	switch t.Kind() {
	case types.BoolKind, types.IntKind, types.StringKind, types.DurationKind:
		return true
	case types.ListKind:
		return isScalar(t.Parameters()[0])
	default:
		return false
	}
}

// appendKey encodes the parts of a validated value that the rules can read. Values of one node that differ
// in those parts have different keys.
func (m *memo) appendKey(key []byte, n *node, v any) []byte {
	switch v := v.(type) {
	case string:
		return appendText(key, v)
	case int64:
		return binary.AppendVarint(key, v)
	case bool:
		if v {
			return append(key, 1)
		}
	case []any:
		for _, item := range v {
			key = m.appendKey(append(key, 1), n.items, item)
		}
	case map[string]any:
		names := m.fields
		if m.whole || n.rest != nil {
			names = slices.Sorted(maps.Keys(v))
		}
		for _, name := range names {
			if value, set := v[name]; set {
				key = m.appendKey(appendText(append(key, 1), name), n.field(name), value)
			}
		}
	}
	return append(key, 0) // false, or the end of a list or an object
}

func appendText(key []byte, s string) []byte {
	return append(binary.AppendUvarint(key, uint64(len(s))), s...)
}

func (m *memo) has(key []byte) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, ok := m.passed[string(key)]
	return ok
}

// add remembers a key. A full memo starts again empty.
func (m *memo) add(key []byte) {
	if len(key) > maxMemoKeySize {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.passed == nil || len(m.passed) == maxMemoKeys {
		m.passed = map[string]struct{}{}
	}
	m.passed[string(key)] = struct{}{}
}
