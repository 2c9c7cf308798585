package nginx

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/report"
)

func TestCatalogIsConsistent(t *testing.T) {
	seen := map[string]bool{}
	for _, s := range Catalog() {
		id := string(s.Kind) + " " + s.Name
		if seen[id] || s.Text == "" {
			t.Errorf("%s is listed twice, or has no text", id)
		}
		seen[id] = true
		if _, known := catalogIndex()[s.Kind][s.Needs]; s.Needs != "" && !known {
			t.Errorf("%s needs %s, which is not listed", id, s.Needs)
		}
	}
}

// testLiterals returns the literals of each test in a directory, and of each function that a test refers to.
func testLiterals(t *testing.T, dir string) map[string][]string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}
	literals, reached := map[string][]string{}, map[string]bool{}
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			f, isFunction := d.(*ast.FuncDecl)
			if !isFunction {
				continue
			}
			for n := range ast.Preorder(f) {
				switch n := n.(type) {
				case *ast.BasicLit:
					literals[f.Name.Name] = append(literals[f.Name.Name], n.Value)
				case *ast.Ident:
					reached[n.Name] = reached[n.Name] || strings.HasPrefix(f.Name.Name, "Test")
				}
			}
		}
	}
	maps.DeleteFunc(literals, func(name string, _ []string) bool { return !reached[name] })
	return literals
}

func TestAppliedSettingsNameATestThatSetsThem(t *testing.T) {
	tests := map[SettingKind]map[string][]string{
		Annotation:     testLiterals(t, "../../../../test/component/ingress"),
		ConfigMapKey:   testLiterals(t, "."),
		ControllerFlag: testLiterals(t, "../../../migrate/ingress"),
	}
	for _, s := range Catalog() {
		spelling := `^"` + s.Name + `"$`
		if s.Kind == ControllerFlag {
			spelling = `--` + s.Name + `[=,"]`
		}
		applied := s.Support == Converted || s.Support == Partial
		if applied && !slices.ContainsFunc(tests[s.Kind][s.Test], regexp.MustCompile(spelling).MatchString) {
			t.Errorf("%s %s is %s, but the test %q does not run or does not set it", s.Kind, s.Name, s.Support, s.Test)
		}
	}
}

func TestCatalogDecidesTheFindingsOfAnnotations(t *testing.T) {
	const differs, check = report.ReasonBehaviorDiffers, "auth-url=http://login/ "
	for annotations, want := range map[string]string{
		"client-body-buffer-size=1m":                  "",
		"proxy-buffering=off":                         "",
		"proxy-buffering=False":                       "",
		"proxy-buffering=":                            "",
		"proxy-buffering=on":                          differs,
		"proxy-next-upstream-tries=0":                 differs,
		"connection-proxy-header=keep-alive":          differs,
		"load-balance=ewma":                           differs,
		"canary=true affinity-canary-behavior=legacy": differs,
		"canary=true enable-modsecurity=true":         report.ReasonSettingIgnored,
		"colour=red":                                  report.ReasonSettingIgnored,
		"enable-modsecurity=off":                      "",
		"modsecurity-snippet=SecRule":                 report.ReasonUnsupportedSetting,
		"auth-proxy-set-headers=headers":              "",

		check + "auth-proxy-set-headers=headers":                   report.ReasonUnsupportedSetting,
		check + "auth-cache-duration=5m":                           "",
		check + "auth-cache-key=$remote_user":                      differs,
		check + "auth-signin=/login auth-signin-redirect-param=rd": "",
		check + "auth-signin=/login auth-signin-redirect-param=to": "",
	} {
		o := &networkingv1.Ingress{}
		for entry := range strings.FieldsSeq(annotations) {
			name, value, _ := strings.Cut(entry, "=")
			o.Annotations = put(o.Annotations, DefaultPrefix+"/"+name, value)
		}
		in := Read(o, &expansion.Class{}, condition.Problem{})
		var reasons []string
		for _, p := range in.findings {
			reasons = append(reasons, p.Reason)
		}
		if strings.Join(reasons, " ") != want || in.denied != (want == report.ReasonUnsupportedSetting) {
			t.Errorf("%s: got %v and denied %t, want the reason %q", annotations, in.findings, in.denied, want)
		}
	}
}
