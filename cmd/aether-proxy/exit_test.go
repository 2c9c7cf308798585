package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/internal/process/run"
)

func TestExitCodeDistinguishesUsageAndRuntimeErrors(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		args []string
		want int
		text string
	}{
		"an unknown flag":               {arguments(t, "--inspect-port=1", "--no-such-flag"), run.ExitUsage, "no-such-flag"},
		"a value of the wrong type":     {arguments(t, "--inspect-port=many"), run.ExitUsage, "inspect-port"},
		"a missing required flag":       {[]string{"--inspect-port=1"}, run.ExitUsage, "required flag(s)"},
		"no inspection endpoint":        {arguments(t), run.ExitUsage, "inspect-socket"},
		"an argument":                   {arguments(t, "--inspect-port=1", "more"), run.ExitUsage, "more"},
		"an invalid drain timeout":      {arguments(t, "--inspect-port=1", "--drain-timeout=1s"), run.ExitUsage, "--drain-timeout"},
		"an invalid scope":              {arguments(t, "--inspect-port=1", "--scope=everything"), run.ExitUsage, "--scope"},
		"an invalid trust domain":       {arguments(t, "--inspect-port=1", "--discovery-trust-domain=A B"), run.ExitUsage, "--discovery-trust-domain"},
		"an invalid SPIFFE ID":          {arguments(t, "--inspect-port=1", "--discovery-server-id=controller"), run.ExitUsage, "--discovery-server-id"},
		"a subcommand without its flag": {[]string{"drain"}, run.ExitUsage, "drain-socket"},
		"an unwritable bootstrap path":  {arguments(t, "--inspect-port=1", "--envoy-bootstrap="+filepath.Join(file, "envoy.json")), 1, "bootstrap"},
		"drain without a running proxy": {[]string{"drain", "--drain-socket=" + filepath.Join(file, "drain.sock")}, 1, "drain.sock"},
	} {
		t.Run(name, func(t *testing.T) {
			cmd := root()
			cmd.SetArgs(c.args)
			cmd.SetErr(io.Discard)
			err := cmd.ExecuteContext(t.Context())
			if got := run.ExitCode(err); got != c.want || !strings.Contains(err.Error(), c.text) {
				t.Errorf("exit code %d for %v, want %d and an error containing %q", got, err, c.want, c.text)
			}
		})
	}
}
