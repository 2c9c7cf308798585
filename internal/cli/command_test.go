package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/internal/cli/standalone"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/statedir"
)

func TestStatusSelectsObjects(t *testing.T) {
	all := findings{idle: []string{"HTTPRoute/b/lost"}, problems: []problem{{Object: "HTTPRoute/b/new"}, {File: "a.yaml"}}, docs: []inspect.StatusDocument{
		{Kind: "Gateway", Namespace: "default", Name: "web"},
		{Kind: "GatewayClass", Name: "coxswain"},
		{Kind: "HTTPRoute", Namespace: "a", Name: "shop"},
		{Kind: "HTTPRoute", Namespace: "b", Name: "shop"},
	}}
	for typed, want := range map[string]string{
		"":                       "Gateway/default/web GatewayClass/coxswain HTTPRoute/a/shop HTTPRoute/b/lost HTTPRoute/b/new HTTPRoute/b/shop",
		"httproutes":             "HTTPRoute/a/shop HTTPRoute/b/lost HTTPRoute/b/new HTTPRoute/b/shop",
		"gatewayclasses":         "GatewayClass/coxswain",
		"httproute shop":         "HTTPRoute/a/shop HTTPRoute/b/shop",
		"httproute b/shop":       "HTTPRoute/b/shop",
		"HTTPRoute/b/shop":       "HTTPRoute/b/shop",
		"gateway/web":            "Gateway/default/web",
		"GatewayClass/coxswain":  "GatewayClass/coxswain",
		"gc":                     "GatewayClass/coxswain",
		"httproute -n b":         "HTTPRoute/b/lost HTTPRoute/b/new HTTPRoute/b/shop",
		"-n b":                   "HTTPRoute/b/lost HTTPRoute/b/new HTTPRoute/b/shop",
		"httproute lost":         "HTTPRoute/b/lost",
		"httproute new":          "HTTPRoute/b/new",
		"gateway nope":           "no status found for gateway nope; available: default/web",
		"httproute -n c":         "no status found for httproute in namespace c; available: a/shop, b/lost, b/new, b/shop",
		"HTTPRoute/default/shop": "no status found for HTTPRoute default/shop; available: a/shop, b/lost, b/new, b/shop",
		"Service":                "no object of kind Service has a status; kinds with a status: Gateway, GatewayClass, HTTPRoute",
		"httproutte":             "unknown kind httproutte; did you mean HTTPRoute? Kinds with a status: Gateway, GatewayClass, HTTPRoute",
		"Collector":              "no status or problem found for Collector; kinds with a status: Gateway, GatewayClass, HTTPRoute",
		"-n B":                   `-n: "B" is not a valid namespace name; did you mean b?`,
		"httproute a/shop -n b":  "the namespace in httproute a/shop conflicts with -n b",
	} {
		t.Run(typed, func(t *testing.T) {
			args, namespace, _ := strings.Cut(typed, "-n ")
			q, err := parseQuery(strings.Fields(args), namespace)
			found := all
			if err == nil {
				found, err = all.pick(q)
			}
			got := found.objects()
			if err != nil {
				got = []string{err.Error()}
			}
			if strings.Join(got, " ") != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestUsageErrorsSuggestAFix(t *testing.T) {
	empty := t.TempDir()
	for args, want := range map[string]string{
		"standalone":                           "aetherctl standalone DIR",
		"standalone a b":                       "aetherctl standalone DIR",
		"standalone " + empty + " -o yaml":     "use -o json",
		"standalone " + empty + " --drain -1s": "must not be negative",
		"get":                                  "processes, proxies, resources, identity",
		"standalone " + empty + " --drain 5":   "as in 500ms, 5s, 1m",
		"get nonsense":                         "unknown argument nonsense: use one of processes, proxies, resources, identity",
		"get proxies":                          "start an instance with",
		"get proxies --dir " + empty:           `aetherctl standalone ` + empty,
		"get processes --dir " + empty:         `aetherctl standalone ` + empty,
		"status --dir a --state-dir b":         "cannot be combined",
		"get gateways":                         `to show objects, run "aetherctl status gateways"`,
		"status -o yaml":                       "use -o json",
		"status a b c":                         "specify a kind",
		"config dif mesh.yaml":                 `unknown command "dif" for "aetherctl config"; did you mean diff?`,
		"discovery reset":                      "did you mean reset-epoch?",
		"config get -o xml":                    "-o json or -o yaml",
	} {
		wantError(t, args, want) // a subtest name would make the socket path too long
	}
}

// wantError runs aetherctl and expects an error that contains want.
func wantError(t *testing.T, args, want string) {
	t.Helper()
	if out, _, err := execute(t, "", strings.Fields(args)...); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%s: got %s %v, want an error containing %q", args, out, err, want)
	}
}

// The settings file of a killed supervisor remains, and another process may reuse its PID.
func TestReusedPIDIsNotARunningInstance(t *testing.T) {
	base := t.TempDir()
	state := filepath.Join(base, "aether", "x")
	if err := os.MkdirAll(state, 0o700); err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(standalone.Settings{Dir: "/d", Supervisor: os.Getpid()})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(state, "settings.json"), text, 0o600); err != nil {
		t.Fatal(err)
	}
	if d, err := findRunningInstance(Environment{StateHome: base}); err == nil {
		t.Fatalf("found instance %s, but its PID belongs to the test process", d.Root())
	}
}

func TestProblemsIncludeTheirLocation(t *testing.T) {
	var b bytes.Buffer
	f := findings{problems: []problem{
		{Message: "is not there", Severity: "Refused"},
		{File: "a.yaml", Document: 2, Object: "Secret/default/s", Path: "data", Message: "is required", Severity: "Refused"},
		{File: "b.yaml", Message: "is not read", Severity: "Ignored"},
	}, idle: []string{"Gateway/default/web"}, settled: true}
	if err := f.print(&b, "", query{}); err != nil {
		t.Fatal(err)
	}
	want := `OBJECT               GENERATION  CONDITIONS
Gateway/default/web  -           none

Problems (3):
  Gateway/default/web: has no effect: its gatewayClassName does not refer to a GatewayClass managed by Aether
  manifest directory: is not there
  a.yaml (document 2): Secret/default/s: data: is required

Ignored (1):
  b.yaml: is not read
`
	if got := b.String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The status describes the last good version, so errors in the current manifest must be listed
// separately.
func TestStatusOfOneObjectIncludesFileProblems(t *testing.T) {
	f := findings{docs: []inspect.StatusDocument{{Kind: "HTTPRoute", Namespace: "default", Name: "shop", Status: json.RawMessage(`{}`)}}, problems: []problem{
		{File: "a.yaml", Document: 1, Object: "HTTPRoute/default/shop", Path: "spec.rules", Message: "is bad", Severity: "Refused"},
		{File: "a.yaml", Document: 2, Object: "HTTPRoute/default/other", Message: "is bad", Severity: "Refused"},
		{File: "b.yaml", Message: "is no YAML", Severity: "Refused"},
	}}
	q := query{kind: "httproute", namespace: "default", name: "shop"}
	f, err := f.pick(q)
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := f.print(&b, "", q); err != nil {
		t.Fatal(err)
	}
	want := `
# Problems (2):
#   a.yaml (document 1): HTTPRoute/default/shop: spec.rules: is bad
#   b.yaml: is no YAML
`
	if !strings.HasSuffix(b.String(), want) {
		t.Errorf("got %q, want %q at its end", b.String(), want)
	}
}

func TestUnreachableControllerIsExplained(t *testing.T) {
	d, err := statedir.Of(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	i := &instance{dir: d}
	for err, want := range map[error]string{
		fmt.Errorf("ask: %w", context.DeadlineExceeded): "timed out waiting for the controller",
		fmt.Errorf("ask: %w", os.ErrNotExist):           "no instance is running with state directory",
	} {
		if got := i.explain(err); got == nil || !strings.Contains(got.Error(), want) {
			t.Errorf("%v is explained as %v, want %q", err, got, want)
		}
	}
}

func TestEmptyTablesPrintAMessage(t *testing.T) {
	var b bytes.Buffer
	proxyTable(&b, nil)
	resourceTable(&b, nil)
	if got, want := b.String(), "no proxy is connected yet\nno resources have been generated yet\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestVersionCommand(t *testing.T) {
	var b bytes.Buffer
	cmd := NewCommand(isolatedEnvironment(t))
	cmd.SetArgs([]string{"version"})
	cmd.SetOut(&b)
	if err := cmd.ExecuteContext(t.Context()); err != nil || strings.TrimSpace(b.String()) != cmd.Version {
		t.Errorf("got %q, %v", b.String(), err)
	}
}

func TestTablesHaveNoEmptyCells(t *testing.T) {
	var b bytes.Buffer
	processTable(&b, []process{{Name: "envoy"}})
	if got, want := b.String(), "PROCESS\tPID\tRUNNING\tLOG\nenvoy\t-\tfalse\t-\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestUnknownSubcommandExitsWith2(t *testing.T) {
	for _, args := range []string{"config dif mesh.yaml", "discovery reset"} {
		cmd := NewCommand(isolatedEnvironment(t))
		cmd.SetArgs(strings.Fields(args))
		cmd.SetOut(new(bytes.Buffer))
		ran, err := cmd.ExecuteContextC(t.Context())
		if err == nil || ExitStatus(ran, err) != 2 {
			t.Errorf("%s: got %v and status %d, want an error and 2", args, err, ExitStatus(ran, err))
		}
	}
}

// A problem's subject need not be a Kubernetes object. It can be a collector, for example.
func TestStatusShowsProblemsOfSubjectsWithoutStatus(t *testing.T) {
	all := findings{
		settled:  true,
		docs:     []inspect.StatusDocument{{Kind: "GatewayClass", Name: "coxswain"}},
		problems: []problem{{Object: "Collector/otel.example:4317", Message: "nothing arrives", Severity: "Warning"}},
	}
	for args, want := range map[string]string{
		"Collector":                   "\nProblems (1):\n  Collector/otel.example:4317: nothing arrives\n",
		"collector":                   "\nProblems (1):\n  Collector/otel.example:4317: nothing arrives\n",
		"Collector/otel.example:4317": "\n# Problems (1):\n#   Collector/otel.example:4317: nothing arrives\n",
	} {
		q, err := parseQuery(strings.Fields(args), "")
		if err != nil {
			t.Fatal(err)
		}
		found, err := all.pick(q)
		if err != nil {
			t.Fatal(err)
		}
		var b bytes.Buffer
		if err := found.print(&b, "", q); err != nil || b.String() != want {
			t.Errorf("%s: got %q and %v, want %q", args, b.String(), err, want)
		}
	}
	var b bytes.Buffer
	q := query{namespace: "shop"}
	found, err := all.pick(q)
	if err != nil {
		t.Fatal(err)
	}
	if err := found.print(&b, "", q); err != nil || b.String() != "no object in namespace shop has a status\n" {
		t.Errorf("got %q and %v", b.String(), err)
	}
}
