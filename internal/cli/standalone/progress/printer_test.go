package progress

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"aether.io/aether/internal/process/child"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/statedir"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// state returns a state directory that does not exist yet.
func state(t *testing.T) statedir.Dir {
	t.Helper()
	d, err := statedir.Of(filepath.Join(t.TempDir(), "state"))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// printed flushes the printer and returns its new lines without timestamps.
func printed(n *Printer, out *bytes.Buffer) []string {
	n.flush(time.Time{})
	var list []string
	for l := range strings.Lines(out.String()) {
		_, text, _ := strings.Cut(strings.TrimSpace(l), "  ")
		list = append(list, text)
	}
	out.Reset()
	return list
}

func expect(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("%s: got %q, want %q", what, got, want)
	}
}

func TestPortChangesAreReported(t *testing.T) {
	var out bytes.Buffer
	n := New(Config{Bind: "127.0.0.1", Out: &out})
	now := time.Now()
	n.reportPorts(now, []uint32{8080})
	expect(t, "a port is bound", printed(n, &out), "listening on 127.0.0.1:8080")
	n.reportPorts(now, []uint32{8080})
	expect(t, "nothing differs", printed(n, &out))
	n.reportPorts(now, []uint32{8080, 8443})
	expect(t, "one more", printed(n, &out), "listening on 127.0.0.1:8443")
	n.reportPorts(now, []uint32{8443})
	expect(t, "one less", printed(n, &out), "no longer listening on 127.0.0.1:8080")
	n.reportPorts(now, nil)
	expect(t, "none is left", printed(n, &out), "no longer listening on 127.0.0.1:8443", noListener)
}

func TestEventsArePrintedInTimeOrder(t *testing.T) {
	var out bytes.Buffer
	n := New(Config{Out: &out})
	now := time.Now()
	for _, e := range []inspect.Event{{At: now.Add(2), Message: "second"}, {At: now.Add(2), Message: "third"}, {At: now, Message: "first"}} {
		n.printEvent("proxy", e)
	}
	n.flush(now.Add(1))
	if got := strings.Count(out.String(), "\n"); got != 1 {
		t.Errorf("%d lines, want the one that is old enough", got)
	}
	expect(t, "in order", printed(n, &out), "first", "second", "third")
}

func TestControllerRestartIsReported(t *testing.T) {
	var out bytes.Buffer
	n := New(Config{State: state(t), Out: &out})
	ready := inspect.Event{At: time.Now(), Kind: "ca-ready", Message: "CA ready"}
	n.printEvent("controller", ready)
	n.Exited("controller", child.Exit{State: "signal: killed", Signaled: true, Consecutive: 1}, 0)
	ready.At = time.Now()
	n.printEvent("controller", ready)
	expect(t, "it", printed(n, &out), "CA ready", "! controller was terminated (signal: killed); restarting", "the controller is back")
}

func TestExpectedExitIsNotReported(t *testing.T) {
	var out bytes.Buffer
	n := New(Config{State: state(t), Out: &out})
	n.Started("proxy", 7)
	n.ExpectExit("proxy", 7)
	n.Exited("proxy", child.Exit{State: "exit status 0", Consecutive: 1}, 0)
	expect(t, "the one", printed(n, &out))
	n.Started("proxy", 8)
	n.Exited("proxy", child.Exit{State: "signal: killed", Signaled: true, Consecutive: 1}, 0)
	expect(t, "the next", printed(n, &out), "! proxy was terminated (signal: killed); restarting")
}

// Scripts wait for the "ready" line, so manifest content must not be able to produce it.
func TestEventCannotForgeReadyLine(t *testing.T) {
	var out bytes.Buffer
	n := New(Config{Out: &out})
	n.printEvent("controller", inspect.Event{At: time.Now(), Kind: "problem", Message: "HTTPRoute/x\nready\n: no"})
	n.flush(time.Time{})
	if out.Len() == 0 {
		t.Fatal("nothing was printed")
	}
	for line := range strings.Lines(out.String()) {
		if strings.TrimSpace(line) == "ready" {
			t.Fatalf("output contains a ready line: %q", out.String())
		}
	}
}
