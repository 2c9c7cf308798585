package repo_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// messageReaders lists the functions that may inspect a message, as package:function without the prefix internal/.
var messageReaders = []struct {
	reason    string
	functions []string
}{
	{"The text is Envoy's.", []string{
		"controller/pipeline:askProbe", "controller/status:programmedOutcome", "mesh/agent/reconcile:checkPorts",
		"mesh/agent/reconcile:observeEgress", "proxy/xds/kind:ParseNACK", "proxy/xds/kind:Transient",
	}},
	{"The text is that of the API server or the kubelet.", []string{
		"cli/bundle:note", "cli/check:gatherWebhook", "cli/check:whyStopped",
		"diagnose/failure:containerProblem", "identity/attest/tokenreview:isPodGone",
	}},
	{"The text is that of a library for YAML or schemas.", []string{
		"cli/bundle:quotations", "source/manifest:LineIn", "source/manifest:explain",
		"source/manifest:explainForm", "source/manifest:explainRule", "source/manifest:followsFromAnother",
		"source/manifest:shiftLines",
	}},
	{"The text is that of Valkey or Redis.", []string{
		"proxy/limitstore:reason",
	}},
	{"Released proxies and agents report a failed health check only as text.", []string{
		"cli/check:checkEndpoint", "cli/check:checkPlugin", "cli/check:checkRegistrar",
		"cli/check:checkWireVersion", "cli/check:reports", "cli/check:whyUnready",
		"model/fleet:ParseCause",
	}},
	{"A condition in a cluster has only text. A test compares the result with the typed fields.", []string{
		"diagnose/analyze:storedFinding",
	}},
	{"The message of this condition is a list of addresses. A pod condition has no other field for data.", []string{
		"model/mesh:SandboxIPsOf",
	}},
	{"It masks secrets in the output of any release, after the name of a snippet's field.", []string{
		"cli/bundle:snippetWords",
	}},
	{"It looks for a value that it is given, so any wording works.", []string{
		"cli/printer:Trace", "cli/standalone/progress:eventText", "controller/problem:SetCA",
		"diagnose/trace:explainRule", "discovery/identity:withoutToken", "routing/condition:WithoutField",
	}},
	{"It handles punctuation, syntax or a placeholder, so any wording works.", []string{
		"cli/check:forPod", "cli/standalone/progress:write", "controller/enrollment:admit",
		"source/file:addClause", "source/kube:oneLine",
	}},
}

// Without types, a message is recognized by its name, or by the English words that code looks for in it.
var (
	messageName     = regexp.MustCompile(`^(?i:message|getMessage|msg|error|fix|detail|part|effect|problem|reason|rejection|why)$`)
	messageWords    = regexp.MustCompile(`[a-z]{2} [a-z]{2}`)
	messageSearch   = regexp.MustCompile(`^(Contains|Has(Pre|Suf)fix|Cut.*|Trim(Pre|Suf)fix|Replace.*|(Last)?Index|Split.*|Fields(Seq)?|EqualFold|Count|NewReplacer)$`)
	messagePattern  = regexp.MustCompile(`^(MatchString|Find.*String.*|ReplaceAll.*String.*)$`)
	messageWrappers = []string{"string", "ToLower", "ToUpper", "TrimSpace"}
)

func TestNoCodeInspectsOurMessages(t *testing.T) {
	t.Chdir(repository)
	found := map[string]token.Position{}
	visit := func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for function, at := range messageInspections(file) {
			pkg := strings.TrimPrefix(filepath.ToSlash(filepath.Dir(path)), "internal/")
			found[pkg+":"+function] = files.Position(at)
		}
		return nil
	}
	for _, root := range []string{"internal", "cmd"} {
		if err := filepath.WalkDir(root, visit); err != nil {
			t.Fatal(err)
		}
	}
	for _, allowed := range messageReaders {
		for _, name := range allowed.functions {
			if _, inspects := found[name]; !inspects {
				t.Errorf("%s inspects no message; remove it from the messageReaders with the reason %q", name, allowed.reason)
			}
			delete(found, name)
		}
	}
	for name, at := range found {
		t.Errorf("%s: %s depends on the text of a message; use a typed field, or add it to messageReaders", at, name)
	}
}

func TestMessageRuleDetectsViolations(t *testing.T) {
	for body, want := range map[string]bool{
		`strings.Contains(f.Message, text)`:                   true,
		`strings.TrimPrefix(err.Error(), "route "+name)`:      true,
		`strings.Cut(p.Part, " ")`:                            true,
		`strings.Replace(f.Fix, a, b, 1)`:                     true,
		`strings.HasPrefix(strings.ToLower(p.Detail), a)`:     true,
		`strings.HasSuffix(s, " is not supported")`:           true,
		`s := f.Message; strings.Split(s, ";")`:               true,
		`pattern.FindStringSubmatch(message)`:                 true,
		`_ = err.Error() == "closed"`:                         true,
		`_ = "listener "+name != p.Part`:                      true,
		`const tls = "uses TLS"; _ = p.Detail == tls`:         true,
		`switch f.Message { case "no port": }`:                true,
		`_ = f.Message[4:]`:                                   true,
		`_ = f.Message == ""`:                                 false,
		`_ = old.Error() == err.Error()`:                      false,
		`_ = c.Reason == "Pending"`:                           false,
		`strings.TrimPrefix(f.Path+": "+f.Message, ": ")`:     false,
		`strings.HasPrefix(f.Path, "spec.")`:                  false,
		`f.Message = fmt.Sprintf("the route: %s", f.Message)`: false,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() {"+body+"}", parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(messageInspections(file)) > 0; got != want {
			t.Errorf("%s: detected is %t, want %t", body, got, want)
		}
	}
}

// messageInspections returns a position for each function that inspects a message. "" stands for other declarations.
func messageInspections(file *ast.File) map[string]token.Pos {
	found, literals := map[string]token.Pos{}, map[string]string{}
	for node := range ast.Preorder(file) {
		if spec, is := node.(*ast.ValueSpec); is {
			for i, value := range spec.Values {
				literals[spec.Names[i].Name] = messageScope{}.literal(value)
			}
		}
	}
	for _, declaration := range file.Decls {
		name := ""
		if function, is := declaration.(*ast.FuncDecl); is {
			name = function.Name.Name
		}
		scope := messageScope{literals: literals, copies: map[string]bool{}}
		for node := range ast.Preorder(declaration) {
			scope.trackCopies(node)
			if scope.inspects(node) {
				found[name] = node.Pos()
			}
		}
	}
	return found
}

// messageScope holds what is known about the identifiers in one declaration.
type messageScope struct {
	literals map[string]string // the string constants of the file
	copies   map[string]bool   // the variables to which a message was assigned
}

func (s messageScope) trackCopies(node ast.Node) {
	assignment, is := node.(*ast.AssignStmt)
	if !is {
		return
	}
	for i, value := range assignment.Rhs {
		if variable, is := assignment.Lhs[i].(*ast.Ident); is && s.isMessage(value) {
			s.copies[variable.Name] = true
		}
	}
}

func (s messageScope) inspects(node ast.Node) bool {
	switch n := node.(type) {
	case *ast.CallExpr:
		return s.searches(n)
	case *ast.SliceExpr:
		return s.isAlwaysText(n.X)
	case *ast.BinaryExpr:
		equality := n.Op == token.EQL || n.Op == token.NEQ
		return equality && (s.compares(n.X, n.Y) || s.compares(n.Y, n.X))
	case *ast.SwitchStmt:
		return slices.ContainsFunc(n.Body.List, func(clause ast.Stmt) bool {
			return slices.ContainsFunc(clause.(*ast.CaseClause).List, func(value ast.Expr) bool { return s.compares(n.Tag, value) })
		})
	}
	return false
}

func (s messageScope) searches(call *ast.CallExpr) bool {
	function, is := call.Fun.(*ast.SelectorExpr)
	if !is || len(call.Args) == 0 {
		return false
	}
	if s.name(function.X) != "strings" {
		return messagePattern.MatchString(function.Sel.Name) && slices.ContainsFunc(call.Args, s.isMessage)
	}
	forWords := len(call.Args) > 1 && messageWords.MatchString(s.literal(call.Args[1]))
	return messageSearch.MatchString(function.Sel.Name) && (s.isMessage(call.Args[0]) || forWords)
}

// compares allows a single word, unless the subject is always text: reasons and details can be identifiers.
func (s messageScope) compares(subject, value ast.Expr) bool {
	text := s.literal(value)
	if s.isAlwaysText(subject) {
		return text != ""
	}
	return s.isMessage(subject) && strings.Contains(text, " ")
}

func (s messageScope) isAlwaysText(e ast.Expr) bool {
	return slices.Contains([]string{"Message", "Error", "Fix"}, s.name(e))
}

func (s messageScope) isMessage(e ast.Expr) bool {
	name := s.name(e)
	return name != "part" && messageName.MatchString(name) || s.copies[name] // A local part is a piece of any string.
}

// name returns the variable, field or method that supplies a value, or "".
func (s messageScope) name(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.CallExpr:
		if len(e.Args) == 1 && slices.Contains(messageWrappers, s.name(e.Fun)) {
			return s.name(e.Args[0])
		}
		return s.name(e.Fun)
	}
	return ""
}

// literal returns the constant parts of a string expression.
func (s messageScope) literal(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return s.literals[e.Name]
	case *ast.BinaryExpr:
		return s.literal(e.X) + s.literal(e.Y)
	case *ast.BasicLit:
		if e.Kind == token.STRING {
			return e.Value[1 : len(e.Value)-1]
		}
	}
	return ""
}
