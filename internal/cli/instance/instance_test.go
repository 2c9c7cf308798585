package instance

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/internal/cli/standalone"
	"aether.io/aether/internal/process/statedir"
)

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
	if d, err := findRunningInstance(base); err == nil {
		t.Fatalf("found instance %s, but its PID belongs to the test process", d.Root())
	}
}

func TestUnreachableControllerIsExplained(t *testing.T) {
	d, err := statedir.Of(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	i := &Instance{State: d}
	for err, want := range map[error]string{
		fmt.Errorf("ask: %w", context.DeadlineExceeded): "timed out waiting for the controller",
		fmt.Errorf("ask: %w", os.ErrNotExist):           "no instance is running with state directory",
	} {
		if got := i.Explain(err); got == nil || !strings.Contains(got.Error(), want) {
			t.Errorf("%v is explained as %v, want %q", err, got, want)
		}
	}
}
