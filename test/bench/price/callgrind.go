package price

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"syscall"
	"time"
)

const startTimeout = 5 * time.Minute

// CheckTools returns an error unless Valgrind is installed.
func CheckTools() error {
	for _, tool := range []string{"valgrind", "vgdb"} {
		if _, err := exec.LookPath(tool); err != nil {
			return fmt.Errorf("install Valgrind, which counts the instructions: %w", err)
		}
	}
	return nil
}

// Counter is an Envoy with one worker that runs under Valgrind's Callgrind.
type Counter struct {
	dir    string
	cmd    *exec.Cmd
	exited chan struct{}
}

// Start runs Envoy with a bootstrap in YAML or JSON, and waits until it listens on the loopback port.
func Start(ctx context.Context, envoy, bootstrap string, port int) (*Counter, error) {
	dir, err := os.MkdirTemp("", "aether-bench-")
	if err != nil {
		return nil, err
	}
	c := &Counter{dir: dir, exited: make(chan struct{})}
	if err := c.launch(envoy, bootstrap); err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	if err = c.awaitPort(ctx, port); err == nil {
		_, err = c.command(ctx, "instrumentation", "on")
	}
	if err != nil {
		log, _ := os.ReadFile(c.path("log"))
		c.Stop()
		return nil, fmt.Errorf("start Envoy under Valgrind: %w\n%s", err, log)
	}
	return c, nil
}

func (c *Counter) path(name string) string { return filepath.Join(c.dir, name) }

func (c *Counter) launch(envoy, bootstrap string) error {
	if err := os.WriteFile(c.path("envoy.yaml"), []byte(bootstrap), 0o600); err != nil {
		return err
	}
	log, err := os.Create(c.path("log"))
	if err != nil {
		return err
	}
	defer log.Close()
	c.cmd = exec.Command("valgrind", "--tool=callgrind", "--instr-atstart=no", "--separate-threads=yes",
		"--vgdb-prefix="+c.path("vgdb"), "--callgrind-out-file="+c.path("profile"),
		envoy, "--config-path", c.path("envoy.yaml"), "--log-level", "warn", "--concurrency", "1", "--disable-hot-restart")
	c.cmd.Stderr, c.cmd.SysProcAttr = log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := c.cmd.Start(); err != nil {
		return err
	}
	go func() { _ = c.cmd.Wait(); close(c.exited) }()
	return nil
}

func (c *Counter) awaitPort(ctx context.Context, port int) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for {
		if conn, err := net.Dial("tcp", "127.0.0.1:"+strconv.Itoa(port)); err == nil {
			return conn.Close()
		}
		select {
		case <-c.exited:
			return errors.New(c.cmd.ProcessState.String())
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// Stop kills Envoy and removes its files.
func (c *Counter) Stop() {
	_ = c.cmd.Process.Kill()
	<-c.exited
	_ = os.RemoveAll(c.dir)
}

// command sends a monitor command to Callgrind.
func (c *Counter) command(ctx context.Context, words ...string) ([]byte, error) {
	args := append([]string{"--vgdb-prefix=" + c.path("vgdb"), "--pid=" + strconv.Itoa(c.cmd.Process.Pid)}, words...)
	out, err := exec.CommandContext(ctx, "vgdb", args...).CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("vgdb %v: %w\n%s", words, err, out)
	}
	return out, nil
}

var threadTotal = regexp.MustCompile(`(?m)^events-(\d+): (\d+)`)

// totals returns the instructions that each thread has executed so far.
func (c *Counter) totals(ctx context.Context) (map[string]int, error) {
	out, err := c.command(ctx, "status", "internal")
	if err != nil {
		return nil, err
	}
	totals := map[string]int{}
	for _, m := range threadTotal.FindAllStringSubmatch(string(out), -1) {
		totals[m[1]], _ = strconv.Atoi(m[2])
	}
	if len(totals) == 0 {
		return nil, fmt.Errorf("no instruction counts in Callgrind's status:\n%s", out)
	}
	return totals, nil
}

// Count returns the instructions that the busiest thread executes during load. That thread is the worker. The
// work of the others depends on the elapsed time, which Valgrind stretches.
func (c *Counter) Count(ctx context.Context, load func() error) (int, error) {
	before, err := c.totals(ctx)
	if err != nil {
		return 0, err
	}
	if err := load(); err != nil {
		return 0, err
	}
	after, err := c.totals(ctx)
	busiest := 0
	for thread, total := range after {
		busiest = max(busiest, total-before[thread])
	}
	return busiest, err
}
