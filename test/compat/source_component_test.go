//go:build component

package compat_test

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
)

// Some names appear at run time only on a cluster or after a rare failure. This file extracts them
// from the packages that the binaries link, wherever those packages are.

const module = "aether.io/aether/"

type goPackage struct {
	ImportPath, Dir, Export string
	GoFiles                 []string
}

// goList runs go list and returns the packages that belong to this module.
func (tr tree) goList(t *testing.T, args ...string) (packages []goPackage) {
	t.Helper()
	programs.Track(t, ".")
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"list", "-json=ImportPath,Dir,Export,GoFiles"}, args...)...)
	cmd.Dir, cmd.Stderr = tr.root, t.Output()
	for decoder := json.NewDecoder(bytes.NewReader(must.Get(cmd.Output())(t))); decoder.More(); {
		var p goPackage
		if err := decoder.Decode(&p); err != nil {
			t.Fatal(err)
		}
		if strings.HasPrefix(p.ImportPath, module) {
			packages = append(packages, p)
		}
	}
	return packages
}

// parsed holds the result of sources for each root, because most extractors need it.
var parsed = struct {
	sync.Mutex
	files map[string][]*ast.File
}{files: map[string][]*ast.File{}}

// sources parses the files of this module that are compiled into the binaries.
func (tr tree) sources(t *testing.T) (files []*ast.File) {
	t.Helper()
	parsed.Lock()
	defer parsed.Unlock()
	if files, ok := parsed.files[tr.root]; ok {
		return files
	}
	for _, p := range tr.goList(t, "-deps", "./cmd/...") {
		for _, name := range p.GoFiles {
			files = append(files, must.Get(parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution))(t))
		}
	}
	parsed.files[tr.root] = files
	return files
}

// stringValue returns the value of a string literal, or "" for any other node.
func stringValue(node ast.Node) (value string) {
	if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
		value, _ = strconv.Unquote(literal.Value) // the parser has validated it
	}
	return value
}

func stringLiterals[N ast.Node](roots ...N) names {
	found := names{}
	for _, root := range roots {
		for node := range ast.Preorder(root) {
			found[stringValue(node)] = true
		}
	}
	return found
}

var (
	camelCase        = regexp.MustCompile(`^(config\.aether\.io/)?[A-Z]+[a-z][A-Za-z]+$`)
	gatewayAPIReason = regexp.MustCompile(`^(?:Gateway|GatewayClass|Listener|ListenerSet|ListenerEntry|Route|Policy|BackendTLSPolicy)(?:Reason|ConditionStatus|Condition)([A-Z]\w+)$`)
)

// reasons extracts condition types, condition and Event reasons, and similar CamelCase values. Only
// declared constants are recorded, but any string literal satisfies the check.
func reasons(t *testing.T, tr tree) names {
	found := names{}
	for _, file := range tr.sources(t) {
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.GenDecl:
				if node.Tok == token.CONST {
					maps.Copy(found, stringLiterals(node))
				}
			case *ast.SelectorExpr:
				if m := gatewayAPIReason.FindStringSubmatch(node.Sel.Name); len(m) > 1 && m[1] != "Type" && m[1] != "Reason" {
					found[m[1]] = true
				}
			}
		}
		if !*record {
			maps.Copy(found, stringLiterals(file))
		}
	}
	maps.DeleteFunc(found, func(name string, _ bool) bool { return !camelCase.MatchString(name) })
	return found
}

var metricName = regexp.MustCompile(`^(aether|coxswain|envoy_aether)_[a-z_]*[a-z]$`)

// metricNames extracts metric names. It also resolves names that a helper function in the same file
// builds as "prefix_" + argument, with an optional "_total".
func metricNames(t *testing.T, tr tree) names {
	found := names{}
	for _, file := range tr.sources(t) {
		literals := stringLiterals(file)
		maps.Copy(found, literals)
		suffix := ""
		if literals["_total"] {
			suffix = "_total"
		}
		for prefix := range literals {
			if stem, ok := strings.CutSuffix(prefix, "_"); ok && metricName.MatchString(stem) {
				for _, argument := range helperArguments(file) {
					found[prefix+argument+suffix] = true
				}
			}
		}
	}
	maps.DeleteFunc(found, func(name string, _ bool) bool { return !metricName.MatchString(name) })
	return found
}

// helperArguments returns the string literals passed as the first argument of unqualified calls.
func helperArguments(file ast.Node) (arguments []string) {
	for node := range ast.Preorder(file) {
		if call, ok := node.(*ast.CallExpr); ok && len(call.Args) > 0 && stringValue(call.Args[0]) != "" {
			if _, ok := call.Fun.(*ast.Ident); ok {
				arguments = append(arguments, stringValue(call.Args[0]))
			}
		}
	}
	return arguments
}

// declarations returns the constants and variables with one value whose package.name matches a pattern.
func (tr tree) declarations(t *testing.T, pattern *regexp.Regexp) (specs []*ast.ValueSpec) {
	t.Helper()
	for _, file := range tr.sources(t) {
		for node := range ast.Preorder(file) {
			spec, ok := node.(*ast.ValueSpec)
			if ok && len(spec.Values) == 1 && pattern.MatchString(file.Name.Name+"."+spec.Names[0].Name) {
				specs = append(specs, spec)
			}
		}
	}
	return specs
}

var promisedConstant = regexp.MustCompile(`^(discovery\.WireVersion|hcm\.(accessHeader|[A-Z]\w+Total|(Access|Egress)StatsPrefix)|` +
	`(authpolicy|trafficpolicy|httprule|nginx)\.[dD]efault[A-Z]\w*)$`)

// qualifiedConstants has a pattern of names for each package. They are recorded with the package, because several
// policies have a default of the same name.
var qualifiedConstants = map[string]string{
	"authpolicy":       `[dD]efault[A-Z]\w*`,
	"authservice":      `callerHeader`,
	"hcm":              `FailureHeader`,
	"inspectionpolicy": `[dD]efault[A-Z]\w*`,
	"podpolicy":        `[dD]efault[A-Z]\w*`,
	"traffic":          `SharedLimitPrefix`,
}

// constants extracts the wire version, and the mesh's headers and denial counters.
// It also extracts the policy, route and annotation defaults that no schema states.
func constants(t *testing.T, tr tree) names {
	found := names{}
	found.addConstants("", tr.declarations(t, promisedConstant))
	if tr.since("0.4.0") {
		for name, pattern := range qualifiedConstants {
			found.addConstants(name+".", tr.declarations(t, regexp.MustCompile(`^`+name+`\.`+pattern+`$`)))
		}
	}
	return found
}

func (n names) addConstants(prefix string, specs []*ast.ValueSpec) {
	for _, spec := range specs {
		switch value := spec.Values[0].(type) {
		case *ast.BasicLit, *ast.BinaryExpr:
			n.addf("%s%s = %s", prefix, spec.Names[0].Name, types.ExprString(value))
		}
	}
}

// jsonFields extracts the names in JSON struct tags. They include the fields of pages and files that only
// a cluster has, such as the agent's sandbox files and the CNI plugin's entry.
func jsonFields(t *testing.T, tr tree) names {
	found := names{}
	for _, file := range tr.sources(t) {
		for node := range ast.Preorder(file) {
			if field, ok := node.(*ast.Field); ok && field.Tag != nil {
				name, _, _ := strings.Cut(reflect.StructTag(stringValue(field.Tag)).Get("json"), ",")
				found[name] = true
			}
		}
	}
	for _, name := range []string{"", "-", "continue"} { // the last is a field of Kubernetes lists
		delete(found, name)
	}
	return found
}

var goldenOutput = regexp.MustCompile(
	`^(analyze|check|compare|explain|status|tap|top|trace|(ca|compare|config|get|identity|mesh|policy|standalone)-[\w-]+)\.json$`)

// jsonOutput extracts fields from the golden files of aetherctl's own tests, which set every
// optional field of its JSON output.
func jsonOutput(t *testing.T, tr tree) names {
	found := names{}
	for _, p := range tr.goList(t, "-deps", "./cmd/aetherctl") {
		for _, file := range must.Get(filepath.Glob(filepath.Join(p.Dir, "testdata", "*.json")))(t) {
			if name := filepath.Base(file); goldenOutput.MatchString(name) {
				found.addJSON(name+" ", must.Get(os.ReadFile(file))(t))
			}
		}
	}
	return found
}
