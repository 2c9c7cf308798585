// Package supervise keeps a test cluster's programs running, each with its own log file, and lets
// tests stop, pause and restart them. There is no start order: a program whose dependency is not ready
// exits and is restarted. It works only on Linux.
package supervise

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"aether.io/aether/internal/process/child"
	"aether.io/aether/test/cluster/process"
)

// ErrUnknown means that the group has no program with the given name.
var ErrUnknown = errors.New("no such program")

// LessGC is an environment entry that makes a Go program use more memory and less CPU time.
const LessGC = "GOGC=300"

// maxLog is the size above which a log is truncated when its program starts.
const maxLog = 64 << 20 // bytes

// Command describes how to start a program.
type Command struct {
	Name string   `json:"name"` // identifies the program and names its log
	Args []string `json:"args"` // the executable and its arguments
	Env  []string `json:"env,omitempty"`
}

// Group supervises a set of programs. It is safe for concurrent use.
type Group struct {
	logs     string
	log      *slog.Logger
	commands []Command

	mu      sync.Mutex
	running map[string]*running
}

type running struct {
	cancel context.CancelFunc
	done   chan struct{}
	// Both are guarded by the group's mu.
	latest process.Process // most recently started process; may have exited
	starts int
}

// Status is the state of a program.
type Status struct {
	Name   string `json:"name"`
	PID    int    `json:"pid"`    // 0 if not running
	Starts int    `json:"starts"` // number of launches since Start
}

// New returns a Group that writes each program's output to <logs>/<name>.log. It starts nothing.
func New(logs string, log *slog.Logger, commands ...Command) *Group {
	return &Group{logs: logs, log: log, commands: commands, running: map[string]*running{}}
}

// StartAll starts every program that is not running.
func (g *Group) StartAll() error {
	for _, c := range g.commands {
		if err := g.Start(c.Name); err != nil {
			return err
		}
	}
	return nil
}

// Start starts a program and restarts it whenever it exits. It does not wait for readiness.
func (g *Group) Start(name string) error {
	c, err := g.command(name)
	if err != nil {
		return err
	}
	if _, err := exec.LookPath(c.Args[0]); err != nil {
		return fmt.Errorf("start %s: %w", name, err)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.running[name] != nil {
		return nil
	}
	ctx, cancel := context.WithCancel(context.Background())
	r := &running{cancel: cancel, done: make(chan struct{})}
	output := &output{path: g.Log(name)}
	supervisor, err := child.New(child.Config{
		Name:    name,
		Command: func() *exec.Cmd { return output.attach(c) },
		MinWait: 100 * time.Millisecond,
		MaxWait: 2 * time.Second,
		Grace:   10 * time.Second,
		OnStart: func(pid int) { g.started(r, pid) },
		Log:     g.log,
	})
	if err != nil {
		cancel()
		return err
	}
	g.running[name] = r
	go func() {
		defer close(r.done)
		defer output.close()
		if err := supervisor.Run(ctx); err != nil {
			g.log.Error("program can't be started", "process", name, "error", err)
		}
	}()
	return nil
}

func (g *Group) started(r *running, pid int) {
	p, _ := process.Identify(pid) // zero if the process has already exited
	g.mu.Lock()
	defer g.mu.Unlock()
	r.latest = p
	r.starts++
}

// Stop stops a program gracefully and waits for it to exit. It stays stopped until Start.
func (g *Group) Stop(name string) error {
	if _, err := g.command(name); err != nil {
		return err
	}
	g.mu.Lock()
	r := g.running[name]
	g.mu.Unlock()
	if r == nil {
		return nil
	}
	r.cancel()
	<-r.done
	g.mu.Lock()
	delete(g.running, name)
	g.mu.Unlock()
	return nil
}

// StopAll stops all programs in reverse order.
func (g *Group) StopAll() {
	for _, c := range slices.Backward(g.commands) {
		_ = g.Stop(c.Name) // fails only for unknown names
	}
}

// Signal sends sig to a program. Use SIGKILL to force a restart, or SIGSTOP and SIGCONT to pause it.
func (g *Group) Signal(name string, sig syscall.Signal) error {
	if _, err := g.command(name); err != nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	r := g.running[name]
	if r == nil || !r.latest.Alive() {
		return fmt.Errorf("signal %s: not running", name)
	}
	return r.latest.Signal(sig)
}

// Status returns the state of each program, in the order passed to New.
func (g *Group) Status() []Status {
	g.mu.Lock()
	defer g.mu.Unlock()
	out := make([]Status, 0, len(g.commands))
	for _, c := range g.commands {
		s := Status{Name: c.Name}
		if r := g.running[c.Name]; r != nil {
			s.Starts = r.starts
			if r.latest.Alive() {
				s.PID = r.latest.PID
			}
		}
		out = append(out, s)
	}
	return out
}

// Log returns the path of a program's log.
func (g *Group) Log(name string) string { return filepath.Join(g.logs, name+".log") }

func (g *Group) command(name string) (Command, error) {
	for _, c := range g.commands {
		if c.Name == name {
			return c, nil
		}
	}
	return Command{}, fmt.Errorf("%s: %w", name, ErrUnknown)
}

// output is a program's log file. Restarts append to it until it exceeds maxLog.
type output struct {
	path string
	file *os.File
}

// attach returns a command that writes to the log. If the log cannot be opened, the program still runs
// and its output is discarded.
func (o *output) attach(c Command) *exec.Cmd {
	o.close()
	flags := os.O_CREATE | os.O_WRONLY | os.O_APPEND
	if info, err := os.Stat(o.path); err == nil && info.Size() > maxLog {
		flags |= os.O_TRUNC
	}
	cmd := exec.CommandContext(context.Background(), c.Args[0], c.Args[1:]...) // the supervisor stops it gracefully
	cmd.Env = slices.Concat([]string{LessGC}, os.Environ(), c.Env)
	if f, err := os.OpenFile(o.path, flags, 0o644); err == nil {
		o.file, cmd.Stdout, cmd.Stderr = f, f, f
	}
	return cmd
}

func (o *output) close() {
	if o.file != nil {
		_ = o.file.Close()
		o.file = nil
	}
}
