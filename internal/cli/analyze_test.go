package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
)

// execute runs a command as main does and returns its output and exit status.
func execute(t *testing.T, in string, args ...string) (out string, status int, err error) {
	t.Helper()
	var text bytes.Buffer
	cmd := NewCommand(isolatedEnvironment(t))
	cmd.SetArgs(ResolveAlias(args))
	cmd.SetIn(strings.NewReader(in))
	cmd.SetOut(&text)
	ran, err := cmd.ExecuteContextC(t.Context())
	if err != nil {
		status = ExitStatus(ran, err)
	}
	return text.String(), status, err
}

func TestCheckIsAnAliasOnlyWithFilesOrAll(t *testing.T) {
	for args, want := range map[string]string{
		"check deploy/ -o json":    "analyze deploy/ -o json",
		"check --fail-on info -":   "analyze --fail-on info -",
		"check -A --context check": "analyze -A --context check",
		"check --all-namespaces":   "analyze --all-namespaces",
		"check":                    "check",
		"check -o json":            "check -o json",
		"check --pre --mesh":       "check --pre --mesh",
		"check --context prod":     "check --context prod",
		"help check":               "help check",
		"standalone check":         "standalone check",
	} {
		if got := strings.Join(ResolveAlias(strings.Fields(args)), " "); got != want {
			t.Errorf("%s: got %q, want %q", args, got, want)
		}
	}
}

const (
	good        = "apiVersion: config.aether.io/v1\nkind: MeshConfig\nmetadata: {name: default, namespace: aether-system}\nspec: {proxy: {accessLogsEnabled: true}}\n"
	misspelt    = "apiVersion: config.aether.io/v1\nkind: MeshConfig\nmetadata: {name: default, namespace: aether-system}\nspec: {proxy: {accessLogEnabled: true}}\n"
	ineffective = "apiVersion: config.aether.io/v1\nkind: MeshConfig\nmetadata: {name: default, namespace: aether-system}\nspec: {proxy: {accessLogsEnabled: false, accessLogSuccessSampleRate: 5}}\n"
)

// CI pipelines depend on these exit statuses.
func TestAnalyzeExitStatus(t *testing.T) {
	for name, c := range map[string]struct {
		in      string
		args    string
		status  int
		wantErr string
	}{
		"nothing":                          {in: good, args: "analyze -", status: 0},
		"an unknown field":                 {in: misspelt, args: "analyze -", status: 1, wantErr: "1 finding at or above --fail-on error"},
		"check is the same":                {in: misspelt, args: "check -", status: 1, wantErr: "1 finding"},
		"an error that is ignored":         {in: misspelt, args: "analyze - --ignore aet4001", status: 0},
		"an error with --fail-on never":    {in: misspelt, args: "analyze - --fail-on never", status: 0},
		"a warning":                        {in: ineffective, args: "analyze -", status: 0},
		"a warning with --fail-on warning": {in: ineffective, args: "analyze - --fail-on warning", status: 1, wantErr: "1 finding"},
		"a file that is not there":         {args: "analyze none.yaml", status: 2, wantErr: "none.yaml"},
		"no manifest":                      {in: "# nothing\n", args: "analyze -", status: 2, wantErr: "no manifest"},
		"no arguments":                     {args: "analyze", status: 2, wantErr: "specify files"},
		"a flag that is not known":         {args: "analyze - --strict", status: 2, wantErr: "unknown flag"},
		"invalid severity":                 {in: good, args: "analyze - --fail-on bad", status: 2, wantErr: "use error, warning, info or never"},
		"unknown code":                     {in: good, args: "analyze - --ignore AET9999", status: 2, wantErr: `unknown code "AET9999"`},
		"unsupported output format":        {in: good, args: "analyze - -o yaml", status: 2, wantErr: "use -o json"},
		"collector given as a URL":         {in: good, args: "analyze - --otlp-endpoint=https://c:4317", status: 2, wantErr: "is not host:port"},
		"invalid collector host":           {in: good, args: "analyze - --otlp-endpoint=my_c:4317", status: 2, wantErr: "not a DNS name or IP address"},
		"sample rate out of range":         {in: good, args: "analyze - --trace-sample-rate=2", status: 2, wantErr: "--trace-sample-rate 2 is not in 0..1"},
		"a code that cannot be explained":  {args: "explain AET9999", status: 1, wantErr: "to list all codes"},
	} {
		t.Run(name, func(t *testing.T) {
			out, status, err := execute(t, c.in, strings.Fields(c.args)...)
			text := ""
			if err != nil {
				text = err.Error()
			}
			if status != c.status || !strings.Contains(text, c.wantErr) {
				t.Errorf("exit status %d, %q, want %d, %q; output:\n%s", status, text, c.status, c.wantErr, out)
			}
		})
	}
}

func TestFindingFormats(t *testing.T) {
	out, _, _ := execute(t, misspelt, "analyze", "-")
	want := "-:4: error AET4001: MeshConfig/aether-system/default: spec.proxy.accessLogEnabled: is not a known field and has no effect; did you mean spec.proxy.accessLogsEnabled?\n" +
		"1 document analyzed: 1 error, 0 warnings, 0 info\n"
	if out != want {
		t.Errorf("got\n%s\nwant\n%s", out, want)
	}
	out, _, _ = execute(t, misspelt, "analyze", "-", "-o", "json")
	var list []analyze.Finding
	if err := json.Unmarshal([]byte(out), &list); err != nil || len(list) != 1 || list[0].Line != 4 || list[0].Code != code.MeshUnknown {
		t.Errorf("%v: %s", err, out)
	}
	out, _, _ = execute(t, good, "analyze", "-", "-o", "json")
	if out != "[]\n" {
		t.Errorf("JSON output without findings = %q, want an empty list", out)
	}
}

func TestExplainPrintsEverySection(t *testing.T) {
	out, _, err := execute(t, "", "explain", "aet4001")
	for _, want := range []string{"AET4001 (error): ", "To fix it: ", "Example:", "accessLogEnabled", "Fixed:", "accessLogsEnabled"} {
		if !strings.Contains(out, want) {
			t.Errorf("%v: output lacks %q:\n%s", err, want, out)
		}
	}
	list, _, _ := execute(t, "", "explain")
	for _, c := range code.All() {
		if !strings.Contains(list, string(c.ID)) {
			t.Errorf("%s is not listed", c.ID)
		}
	}
}

func TestAnalyzeFoldsUnsupportedKindsOnlyInText(t *testing.T) {
	in := strings.Repeat("---\n{apiVersion: v1, kind: ServiceAccount, metadata: {name: a}}\n", 3) +
		"---\n{apiVersion: networking.istio.io/v1, kind: Gateway, metadata: {name: a}}\n"
	const want = "info AET0004: 4 documents have unsupported kinds (-o json lists them): Gateway of networking.istio.io/v1, ServiceAccount\n" +
		"4 documents analyzed: 0 errors, 0 warnings, 4 info\n"
	out, status, err := execute(t, in, "analyze", "-", "--fail-on", "info")
	if out != want || status != 1 {
		t.Errorf("exit status %d (%v):\n%s", status, err, out)
	}
	out, status, err = execute(t, in, "analyze", "-", "-o", "json")
	if strings.Count(out, "is not a supported kind") != 4 || status != 0 {
		t.Errorf("exit status %d (%v):\n%s", status, err, out)
	}
}
