package cli

import (
	"bytes"
	"strings"
	"testing"

	"aether.io/aether/internal/cli/instance"
)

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
	processTable(&b, []instance.Process{{Name: "envoy"}})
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

func TestEveryCommandHasAGroupInTheHelp(t *testing.T) {
	root := NewCommand(Environment{})
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()
	for _, cmd := range root.Commands() {
		if !root.ContainsGroup(cmd.GroupID) {
			t.Errorf("command %s has no group; add it with addSection", cmd.Name())
		}
	}
	if help := root.UsageString(); !strings.Contains(help, "\nStandalone Commands:\n  envoy ") {
		t.Errorf("the help lacks the groups:\n%s", help)
	}
}
