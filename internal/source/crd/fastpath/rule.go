package fastpath

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/google/cel-go/cel"
	"github.com/google/cel-go/checker"
	"github.com/google/cel-go/common/types"
	"github.com/google/cel-go/common/types/ref"
	"github.com/google/cel-go/interpreter"
	structural "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/model"
	"k8s.io/apimachinery/pkg/util/version"
	celconfig "k8s.io/apiserver/pkg/apis/cel"
	apicel "k8s.io/apiserver/pkg/cel"
	"k8s.io/apiserver/pkg/cel/common"
	"k8s.io/apiserver/pkg/cel/environment"
	"k8s.io/apiserver/pkg/cel/library"
)

// Rules are compiled in the API server's CEL environment but run without cost tracking, which takes
// most of the evaluation time there. Instead, each rule is charged its worst-case cost, estimated from
// the schema's size limits as the API server does. Those limits are checked before a rule runs. An
// object that might exceed the API server's cost budget does not pass.

const selfName = "self"

// rule is a compiled CEL rule. It is safe for concurrent use.
type rule struct {
	interpreter.InterpretableV2
	cost uint64 // worst-case cost of one evaluation, in CEL cost units
}

// costly reports whether any rule might exceed the API server's per-call cost limit.
func costly(rules []rule) bool {
	return slices.ContainsFunc(rules, func(r rule) bool { return r.cost > celconfig.PerCallLimit })
}

// planner compiles one schema and its rules.
type planner struct {
	base *environment.EnvSet
	// functions is shared by all rules, because extending the environment adds no functions.
	functions interpreter.Dispatcher
	patterns  map[string]*regexp.Regexp
}

func newPlanner() (*planner, error) {
	p := &planner{
		base:      environment.MustBaseEnvSet(environment.DefaultCompatibilityVersion()),
		functions: interpreter.NewDispatcher(),
		patterns:  map[string]*regexp.Regexp{},
	}
	for _, f := range p.base.StoredExpressionsEnv().Functions() {
		bindings, err := f.Bindings()
		if err != nil {
			return nil, fmt.Errorf("bind function %s: %w", f.Name(), err)
		}
		if err := p.functions.Add(bindings...); err != nil {
			return nil, fmt.Errorf("bind function %s: %w", f.Name(), err)
		}
	}
	return p, nil
}

// rules compiles the rules declared directly on n's schema.
func (p *planner) rules(n *node) ([]rule, error) {
	written := n.schema.structural().XValidations
	if len(written) == 0 {
		return nil, nil
	}
	env, declared, err := p.env(n.schema.structural(), n.root)
	if err != nil {
		return nil, err
	}
	estimator := &library.CostEstimator{SizeEstimator: sizes{declared}}
	plan := interpreter.NewInterpreter(p.functions, env.Container, env.CELTypeProvider(), env.CELTypeAdapter(),
		interpreter.NewAttributeFactory(env.Container, env.CELTypeAdapter(), env.CELTypeProvider()))
	var out []rule
	for _, r := range written {
		if strings.TrimSpace(r.Rule) == "" {
			continue
		}
		ast, issues := env.Compile(r.Rule)
		if issues.Err() != nil {
			return nil, fmt.Errorf("rule %q: %w", r.Rule, issues.Err())
		}
		planned, err := plan.NewInterpretable(ast.NativeRep(), interpreter.Optimize(), interpreter.CompileRegexConstants(interpreter.MatchesRegexOptimization))
		if err != nil {
			return nil, fmt.Errorf("plan rule %q: %w", r.Rule, err)
		}
		cost, err := env.EstimateCost(ast, estimator)
		if err != nil {
			return nil, fmt.Errorf("estimate the cost of rule %q: %w", r.Rule, err)
		}
		n.memo.addRule(ast.NativeRep())
		out = append(out, rule{planned, cost.Max})
	}
	return out, nil
}

// env returns the CEL environment for the rules of s, and the type of self.
func (p *planner) env(s *structural.Structural, root bool) (*cel.Env, *apicel.DeclType, error) {
	declared := model.SchemaDeclType(s, root)
	if declared == nil {
		return nil, nil, fmt.Errorf("schema type %q has rules but no CEL type", s.Type)
	}
	declared = declared.MaybeAssignTypeName("selfType")
	set, err := p.base.Extend(environment.VersionedOptions{
		IntroducedVersion: version.MajorMinor(1, 0),
		EnvOptions:        []cel.EnvOption{cel.Variable(selfName, declared.CelType())},
		DeclTypes:         []*apicel.DeclType{declared},
	})
	if err != nil {
		return nil, nil, fmt.Errorf("declare CEL types: %w", err)
	}
	return set.StoredExpressionsEnv(), declared, nil
}

// sizes estimates the maximum size of the value at a path, like the API server's estimator.
type sizes struct{ of *apicel.DeclType }

// EstimateSize implements checker.CostEstimator.
func (s sizes) EstimateSize(element checker.AstNode) *checker.SizeEstimate {
	if len(element.Path()) == 0 {
		return nil
	}
	at := s.of
	for _, name := range element.Path()[1:] { // skip "self"
		switch name {
		case "@items", "@values":
			at = at.ElemType
		case "@keys":
			at = at.KeyType
		default:
			field, ok := at.Fields[name]
			if !ok {
				return nil
			}
			at = field.Type
		}
		if at == nil {
			return nil
		}
	}
	return &checker.SizeEstimate{Max: uint64(at.MaxElements)}
}

// EstimateCallCost implements checker.CostEstimator.
func (sizes) EstimateCallCost(string, string, *checker.AstNode, []checker.AstNode) *checker.CallEstimate {
	return nil
}

// satisfies reports whether v satisfies every rule of n. It returns false if a rule cannot be
// evaluated, or if the object's worst-case cost exceeds the budget.
func (w *walk) satisfies(n *node, v any) bool {
	for _, r := range n.rules {
		if w.spent += r.cost; w.spent > celconfig.RuntimeCELCostBudget {
			return false
		}
	}
	if n.root { // a key can encode only validated values, and the metadata is not validated
		return w.evaluate(n, v)
	}
	if w.key = n.memo.appendKey(w.key[:0], n, v); n.memo.has(w.key) {
		return true
	}
	ok := w.evaluate(n, v)
	if ok {
		n.memo.add(w.key)
	}
	return ok
}

func (w *walk) evaluate(n *node, v any) (ok bool) {
	defer func() {
		if recover() != nil { // a rule can panic on unexpected input; cel.Program recovers too
			ok = false
		}
	}()
	w.self.value = common.UnstructuredToVal(v, n.schema)
	frame, err := interpreter.NewExecutionFrame(&w.self)
	if err != nil {
		return false
	}
	defer frame.Close()
	for _, r := range n.rules {
		if r.Exec(frame) != types.True {
			return false
		}
	}
	return true
}

// self binds the only variable that rules can use.
type self struct{ value ref.Val }

// ResolveName implements interpreter.Activation.
func (s *self) ResolveName(name string) (any, bool) { return s.value, name == selfName }

// Parent implements interpreter.Activation.
func (s *self) Parent() interpreter.Activation { return nil }
