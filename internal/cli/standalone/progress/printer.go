// Package progress prints what happens in a standalone instance, as text or JSON lines: process
// events, supervisor messages, status changes and readiness. It only observes, by reading the
// inspection sockets and logs of the processes.
package progress

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/bits"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/process/child"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/process/statedir"
)

// Config configures a Printer.
type Config struct {
	Dir        string       // manifest directory
	State      statedir.Dir // holds the sockets and logs of the processes
	Bind       string       // IP address that listeners are bound to
	PortOffset int          // offset added to every listener port
	Out        io.Writer    // receives one Write per line
	JSON       bool         // print one JSON object per line instead of text
}

// Printer prints the progress of one instance. It is safe for concurrent use.
type Printer struct {
	c     Config
	began time.Time

	mu            sync.Mutex // guards the fields below and writes to Out
	ready         bool       // changes before readiness are the initial load and are not printed
	problems      *problemTracker
	ports         []uint32             // bound ports as last reported, sorted
	queued        []line               // lines not yet written, oldest first
	down          map[string]bool      // processes that exited and have not been reported as running again
	expectedExits map[string]int       // PIDs that the supervisor is stopping on purpose
	starts        map[string]int       // number of starts, by process
	pids          map[string]int       // latest PID, by process
	ended         map[string]time.Time // when each process's exit was last reported

	refresh run.Signal // signals Watch that statuses may have changed
}

// New returns a Printer. Startup lines show the time elapsed since this call.
func New(c Config) *Printer {
	return &Printer{c: c, began: time.Now(), problems: newProblemTracker(), down: map[string]bool{}, expectedExits: map[string]int{}, starts: map[string]int{}, pids: map[string]int{}, ended: map[string]time.Time{}, refresh: run.NewSignal()}
}

// line is one line of JSON output.
type line struct {
	At      time.Time       `json:"at"`
	Process string          `json:"process,omitempty"`
	Kind    string          `json:"kind"`
	Message string          `json:"message"`
	Detail  json.RawMessage `json:"detail,omitempty"`
}

// StreamEvents prints the events of one process until ctx is done. It reconnects after restarts.
func (n *Printer) StreamEvents(ctx context.Context, process, socket string) error {
	client := inspect.NewClient(socket)
	defer client.Close()
	var since uint64
	run := 0
	for {
		if now := n.startsOf(process); now != run {
			run, since = now, 0 // sequence numbers restart with the process
		}
		_ = client.WatchEvents(ctx, since, func(e inspect.Event) { // fails when the process exits, which the supervisor reports
			since = e.Seq
			n.printEvent(process, e)
		})
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// Started records that a process has started.
func (n *Printer) Started(process string, pid int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.starts[process]++
	n.pids[process] = pid
}

// ExpectExit suppresses the exit report for a process that the supervisor is about to stop.
func (n *Printer) ExpectExit(process string, pid int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.expectedExits[process] = pid
}

// startsOf returns how many times a process has started.
func (n *Printer) startsOf(process string) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.starts[process]
}

func (n *Printer) printEvent(process string, e inspect.Event) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if journal.Kind(e.Kind) == journal.Change {
		n.requestRefresh()
		if !n.ready {
			return
		}
	}
	l := line{At: e.At, Process: process, Kind: e.Kind, Message: e.Message, Detail: e.Detail}
	if !n.c.JSON {
		l.Message = eventText(e)
	}
	if journal.Kind(e.Kind) == journal.CAReady && process == "controller" && n.down[process] {
		delete(n.down, process)
		l.Message = "the controller is back"
	}
	n.print(l)
}

// Printf prints a message from the supervisor.
func (n *Printer) Printf(kind, format string, args ...any) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.print(line{At: time.Now(), Kind: kind, Message: fmt.Sprintf(format, args...)})
}

// reorderWindow is how long lines are buffered to sort them by time. Each process batches its events,
// so an older event can arrive after a newer one from another process.
const reorderWindow = 60 * time.Millisecond

// print queues a line in time order. The caller must hold mu.
func (n *Printer) print(l line) {
	at, _ := slices.BinarySearchFunc(n.queued, l.At, func(queued line, at time.Time) int {
		if queued.At.After(at) {
			return 1
		}
		return -1 // lines with equal times keep their arrival order
	})
	n.queued = slices.Insert(n.queued, at, l)
}

// flush writes the queued lines older than before, or all lines if before is zero. The caller must
// hold mu.
func (n *Printer) flush(before time.Time) {
	for len(n.queued) > 0 && (before.IsZero() || n.queued[0].At.Before(before)) {
		n.write(n.queued[0])
		n.queued = n.queued[1:]
	}
}

// Run writes queued lines until ctx is done, then flushes the rest.
func (n *Printer) Run(ctx context.Context) {
	tick := time.NewTicker(reorderWindow / 3)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			n.mu.Lock()
			n.flush(time.Time{})
			n.mu.Unlock()
			return
		case <-tick.C:
		}
		n.mu.Lock()
		n.flush(time.Now().Add(-reorderWindow))
		n.mu.Unlock()
	}
}

// write writes one line. The caller holds mu.
func (n *Printer) write(l line) {
	if n.c.JSON {
		l.Message = strings.TrimPrefix(l.Message, "! ")
		data, err := json.Marshal(l)
		if err != nil {
			return
		}
		fmt.Fprintf(n.c.Out, "%s\n", data)
		return
	}
	if n.ready {
		fmt.Fprintf(n.c.Out, "%s  %s\n", l.At.Local().Format("15:04:05.000"), printer.OneLine(l.Message))
		return
	}
	fmt.Fprintf(n.c.Out, "%7.3fs  %s\n", l.At.Sub(n.began).Seconds(), printer.OneLine(l.Message))
}

// exitReportInterval is how often the exits of a crash-looping process are reported.
const exitReportInterval = time.Minute

// Exited reports an unexpected exit with the last line that the process logged after offset from. In a
// crash loop it reports exits number 1, 2, 4, 8 and so on, and otherwise one per exitReportInterval.
func (n *Printer) Exited(process string, e child.Exit, from int64) {
	now := time.Now()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.down[process] = true
	if pid := n.expectedExits[process]; pid > 0 && pid == n.pids[process] { // the supervisor stopped it
		return
	}
	if bits.OnesCount(uint(e.Consecutive)) > 1 && now.Sub(n.ended[process]) < exitReportInterval {
		return
	}
	n.ended[process] = now
	path := n.c.State.Log(process)
	n.print(line{At: now, Kind: "process-ended", Process: process, Message: "! " + exitMessage(process, e, lastLine(path, from), path)})
}

// exitMessage describes the exit of a process.
func exitMessage(process string, e child.Exit, lastLog, path string) string {
	var s string
	switch {
	case e.Err != nil:
		s = fmt.Sprintf("%s cannot be started: %v", process, e.Err)
	case e.Signaled:
		s = fmt.Sprintf("%s was terminated (%s)", process, e.State)
	default:
		s = fmt.Sprintf("%s ended with %s; last log line: %s (%s)", process, e.State, cmp.Or(lastLog, "none"), path)
		if process == "envoy" && e.State == "exit status 0" {
			s += "; Envoy does not normally exit on its own, so check that this binary is Envoy"
		}
	}
	if e.Consecutive == 1 {
		return s + "; restarting"
	}
	return s + fmt.Sprintf("; %d times in a row, retrying in %s", e.Consecutive, e.Wait)
}

// LastLogLine returns the last line that a process logged after offset from, and the log's path.
func (n *Printer) LastLogLine(process string, from int64) string {
	path := n.c.State.Log(process)
	return fmt.Sprintf("%s (%s)", cmp.Or(lastLine(path, from), "no log output"), path)
}

// lastLine returns up to 400 bytes of the last non-empty line after offset from.
func lastLine(path string, from int64) string {
	const maxBytes = 4096
	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return ""
	}
	from = max(from, info.Size()-maxBytes)
	text := make([]byte, max(0, info.Size()-from))
	read, _ := f.ReadAt(text, from) // a partial read is good enough
	lines := strings.Split(strings.TrimSpace(string(text[:read])), "\n")
	last := strings.TrimSpace(lines[len(lines)-1])
	return last[:min(400, len(last))]
}
