package build

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"
)

// meter counts the package names that `go build -v` prints and periodically reports progress.
type meter struct {
	out   io.Writer
	name  string
	total int
	done  chan struct{}
	ended chan struct{}

	mu      sync.Mutex // guards the fields below
	begun   int
	partial []byte   // incomplete last line
	other   []string // lines that are not package names
}

// newMeter starts reporting to out. total is the expected number of packages.
func newMeter(out io.Writer, name string, total int) *meter {
	m := &meter{out: out, name: name, total: total, done: make(chan struct{}), ended: make(chan struct{})}
	fmt.Fprintf(out, "building %s: %d packages (cached for later runs)\n", name, total)
	go m.report(time.Now())
	return m
}

func (m *meter) report(start time.Time) {
	defer close(m.ended)
	tick := time.NewTicker(15 * time.Second)
	defer tick.Stop()
	for {
		select {
		case <-m.done:
			fmt.Fprintf(m.out, "building %s: finished after %s\n", m.name, time.Since(start).Round(time.Second))
			return
		case <-tick.C:
			m.mu.Lock()
			begun := m.begun
			m.mu.Unlock()
			fmt.Fprintf(m.out, "building %s: %d of %d packages, %s\n", m.name, begun, m.total, time.Since(start).Round(time.Second))
		}
	}
}

// stop ends reporting. Nothing is written to out after it returns.
func (m *meter) stop() {
	close(m.done)
	<-m.ended
}

// Write consumes the go command's output.
func (m *meter) Write(p []byte) (int, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.partial = append(m.partial, p...)
	for {
		line, rest, ok := bytes.Cut(m.partial, []byte("\n"))
		if !ok {
			return len(p), nil
		}
		if text := string(line); text == "" || strings.ContainsAny(text, " \t#") {
			m.other = append(m.other, text)
		} else {
			m.begun++
		}
		m.partial = rest
	}
}

// diagnostics returns the go command's output without the package names.
func (m *meter) diagnostics() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return strings.Join(append(m.other, string(m.partial)), "\n")
}
