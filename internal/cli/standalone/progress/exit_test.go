package progress

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aether.io/aether/internal/process/child"
)

func TestExitMessage(t *testing.T) {
	for want, c := range map[string]struct {
		exit    child.Exit
		lastLog string
	}{
		"envoy ended with exit status 1; last log line: no such option (/log); restarting":                {child.Exit{State: "exit status 1", Consecutive: 1}, "no such option"},
		"envoy ended with exit status 1; last log line: none (/log); 3 times in a row, retrying in 400ms": {child.Exit{State: "exit status 1", Consecutive: 3, Wait: 400 * time.Millisecond}, ""},
		"envoy was terminated (signal: killed); restarting":                                               {child.Exit{State: "signal: killed", Signaled: true, Consecutive: 1}, "all is well"},
		"envoy cannot be started: no such file; 2 times in a row, retrying in 200ms":                      {child.Exit{Err: errors.New("no such file"), Consecutive: 2, Wait: 200 * time.Millisecond}, ""},
	} {
		if got := exitMessage("envoy", c.exit, c.lastLog, "/log"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestCrashLoopReportsAreRateLimited(t *testing.T) {
	var out bytes.Buffer
	n := New(Config{State: state(t), Out: &out})
	for i := 1; i <= 20; i++ {
		n.Exited("envoy", child.Exit{State: "exit status 1", Consecutive: i}, 0)
	}
	n.flush(time.Time{})
	if got := strings.Count(out.String(), "envoy ended"); got != 5 { // after 1, 2, 4, 8, 16
		t.Errorf("reported %d exits, want 5:\n%s", got, out.String())
	}
	n.ended["envoy"] = time.Now().Add(-2 * exitReportInterval)
	n.Exited("envoy", child.Exit{State: "exit status 1", Consecutive: 21}, 0)
	n.flush(time.Time{})
	if !strings.Contains(out.String(), "21 times in a row") {
		t.Errorf("exit not reported after the interval:\n%s", out.String())
	}
}

func TestLastLineIgnoresEarlierRuns(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	before := "of an earlier run\n"
	if err := os.WriteFile(path, []byte(before+strings.Repeat("x", 9000)+"\nunknown flag: --nope\n\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	size := int64(len(before) + 9000 + len("\nunknown flag: --nope\n\n"))
	for from, want := range map[int64]string{0: "unknown flag: --nope", int64(len(before)): "unknown flag: --nope", size: "", size + 5: ""} {
		if got := lastLine(path, from); got != want {
			t.Errorf("from %d: got %q, want %q", from, got, want)
		}
	}
	if got := lastLine(filepath.Join(t.TempDir(), "none"), 0); got != "" {
		t.Errorf("last line of a missing file = %q, want empty", got)
	}
}
