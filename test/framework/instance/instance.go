// Package instance runs "aetherctl standalone" as a child process for tests, the demo and benchmarks.
// The caller writes and edits the manifests in its directory.
package instance

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"aether.io/aether/internal/process/statedir"
)

// StartTimeout limits the wait for an instance to become ready.
const StartTimeout = 60 * time.Second

// Config configures an Instance.
type Config struct {
	Aetherctl string    // path of the aetherctl binary
	Envoy     string    // path of the Envoy binary
	Dir       string    // manifest directory
	StateDir  string    // empty uses aetherctl's default
	Offset    int       // added to listener ports
	Args      []string  // additional flags
	Out       io.Writer // optional; receives aetherctl's output line by line

	Timeout time.Duration // replaces StartTimeout unless 0
}

// Instance is a running "aetherctl standalone" process.
type Instance struct {
	Dir   string
	State statedir.Dir
	c     Config
	cmd   *exec.Cmd
	done  chan struct{}

	mu    sync.Mutex
	lines []string // all output
}

// Start runs aetherctl and waits until it prints "ready".
func Start(ctx context.Context, c Config) (*Instance, error) {
	in := &Instance{Dir: c.Dir, c: c, done: make(chan struct{})}
	var err error
	if in.State, err = statedir.Of(c.StateDir); err != nil {
		return nil, err
	}
	args := append([]string{"standalone", c.Dir, "--state-dir", c.StateDir, "--envoy", c.Envoy, "--port-offset", strconv.Itoa(c.Offset)}, c.Args...)
	in.cmd = exec.Command(c.Aetherctl, args...)
	in.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	r, w := io.Pipe()
	in.cmd.Stdout, in.cmd.Stderr = w, w
	if err := in.cmd.Start(); err != nil {
		return nil, err
	}
	ready := make(chan struct{})
	// done is closed only after the last line has been read, so that Output is then complete.
	go func() { in.read(r, ready); close(in.done) }()
	go func() { _ = in.cmd.Wait(); _ = w.Close() }()
	timeout := cmp.Or(c.Timeout, StartTimeout)
	select {
	case <-ready:
		return in, nil
	case <-in.done:
		return nil, fmt.Errorf("aetherctl standalone exited with %s:\n%s", in.cmd.ProcessState, in.Output())
	case <-time.After(timeout):
	case <-ctx.Done():
	}
	dump := in.Dump()
	_ = in.Stop()
	return nil, fmt.Errorf("not ready after %s:\n%s", timeout, dump)
}

// read collects output until aetherctl exits.
func (in *Instance) read(r io.Reader, ready chan<- struct{}) {
	s := bufio.NewScanner(r)
	s.Buffer(nil, 1<<20)
	for s.Scan() {
		line := s.Text()
		in.mu.Lock()
		in.lines = append(in.lines, line)
		in.mu.Unlock()
		if in.c.Out != nil {
			fmt.Fprintln(in.c.Out, line)
		}
		if line == "ready" {
			close(ready)
		}
	}
	_, _ = io.Copy(io.Discard, r) // the scanner stops early on an oversized line
}

// Output returns everything that aetherctl has printed.
func (in *Instance) Output() string {
	in.mu.Lock()
	defer in.mu.Unlock()
	return strings.Join(in.lines, "\n")
}

// Dump returns the output and the tail of each log, for diagnosing a failure.
func (in *Instance) Dump() string {
	var b strings.Builder
	fmt.Fprintf(&b, "output:\n%s\n", in.Output())
	for _, name := range []string{"controller", "proxy", "envoy"} {
		text, err := os.ReadFile(in.State.Log(name))
		if err != nil {
			text = []byte(err.Error())
		}
		fmt.Fprintf(&b, "%s log:\n%s\n", name, text[max(0, len(text)-6000):])
	}
	return b.String()
}

// PID returns the PID of the named child process.
func (in *Instance) PID(name string) (int, error) {
	text, err := os.ReadFile(in.State.PIDFile(name))
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(strings.TrimSpace(string(text)))
}

// Supervisor returns the PID of aetherctl itself.
func (in *Instance) Supervisor() int { return in.cmd.Process.Pid }

// Signal sends sig to one of the instance's processes and returns its pid.
func (in *Instance) Signal(name string, sig syscall.Signal) (int, error) {
	pid, err := in.PID(name)
	if err != nil {
		return 0, err
	}
	return pid, syscall.Kill(pid, sig)
}

// Write atomically replaces a manifest by renaming a temporary file. It returns the time of the
// rename.
func (in *Instance) Write(name, text string) (time.Time, error) {
	path := filepath.Join(in.Dir, name)
	tmp := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".tmp")
	if err := os.WriteFile(tmp, []byte(text), 0o600); err != nil {
		return time.Time{}, err
	}
	at := time.Now()
	return at, os.Rename(tmp, path)
}

// Stop sends SIGTERM and waits up to 60 seconds before killing aetherctl. It returns nil if aetherctl
// has already exited.
func (in *Instance) Stop() error {
	select {
	case <-in.done:
		return nil
	default:
	}
	_ = in.cmd.Process.Signal(syscall.SIGTERM) // the process may have just exited
	return in.Wait(60 * time.Second)
}

// Kill sends SIGKILL to aetherctl and waits for it to exit.
func (in *Instance) Kill() error {
	_ = in.cmd.Process.Kill()
	<-in.done
	return nil
}

// Wait waits for aetherctl to exit and kills it after limit.
func (in *Instance) Wait(limit time.Duration) error {
	select {
	case <-in.done:
	case <-time.After(limit):
		_ = in.cmd.Process.Kill()
		<-in.done
		return errors.New("aetherctl standalone did not stop; killed")
	}
	if code := in.cmd.ProcessState.ExitCode(); code != 0 {
		return fmt.Errorf("aetherctl standalone exited with %s", in.cmd.ProcessState)
	}
	return nil
}

// Alive reports whether a process exists and is not a zombie.
func Alive(pid int) bool {
	stat, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "stat"))
	if err != nil {
		return false
	}
	_, rest, _ := strings.Cut(string(stat), ") ")
	return !strings.HasPrefix(rest, "Z")
}

// Get sends a GET request for host to the listener port plus the offset. It returns the status code
// and body, or 0 and the error text if the request fails.
func (in *Instance) Get(ctx context.Context, c *http.Client, port int, host, path string) (code int, body string) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d%s", port+in.c.Offset, path), http.NoBody)
	if err != nil {
		return 0, err.Error()
	}
	req.Host = host
	resp, err := c.Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return 0, err.Error()
	}
	return resp.StatusCode, string(text)
}
