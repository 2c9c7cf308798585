// Package process identifies a process in a way that can be saved to a file and is safe against PID
// reuse. It works only on Linux.
package process

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"aether.io/aether/internal/process/atomicfile"
)

// Process identifies one process on this host. The zero value means no process.
type Process struct {
	PID   int
	start string // start time, in clock ticks since boot
	boot  string // boot ID
}

// Identify identifies the running process with the given PID.
func Identify(pid int) (Process, error) {
	p := Process{PID: pid}
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return Process{}, fmt.Errorf("identify process %d: %w", pid, err)
	}
	// The command name, in parentheses, may contain any character.
	_, rest, ok := cutLast(string(stat), ") ")
	fields := strings.Fields(rest)
	if !ok || len(fields) < 20 {
		return Process{}, fmt.Errorf("identify process %d: malformed stat %q", pid, stat)
	}
	if fields[0] == "Z" {
		return Process{}, fmt.Errorf("identify process %d: already exited: %w", pid, fs.ErrNotExist)
	}
	p.start = fields[19] // field 22 of proc_pid_stat(5), counted from field 3
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return Process{}, fmt.Errorf("identify process %d: %w", pid, err)
	}
	p.boot = strings.TrimSpace(string(boot))
	return p, nil
}

func cutLast(s, sep string) (before, after string, found bool) {
	if i := strings.LastIndex(s, sep); i >= 0 {
		return s[:i], s[i+len(sep):], true
	}
	return s, "", false
}

// Read loads a Process saved by Write. It returns the zero value if the file does not exist.
func Read(path string) (Process, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return Process{}, nil
	} else if err != nil {
		return Process{}, err
	}
	var p Process
	if _, err := fmt.Sscanf(string(text), "%d %s %s\n", &p.PID, &p.start, &p.boot); err != nil {
		return Process{}, fmt.Errorf("read %s: %w", path, err)
	}
	return p, nil
}

// Write writes the process to the file.
func (p Process) Write(path string) error {
	return atomicfile.Write(path, fmt.Appendf(nil, "%d %s %s\n", p.PID, p.start, p.boot), 0o644)
}

// Alive reports whether the process is still running.
func (p Process) Alive() bool {
	if p.PID == 0 {
		return false
	}
	now, err := Identify(p.PID)
	return err == nil && now == p
}

// Signal sends sig. It succeeds if the process has already exited.
func (p Process) Signal(sig unix.Signal) error {
	fd, err := p.open()
	if fd < 0 {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	if err := unix.PidfdSendSignal(fd, sig, nil, 0); err != nil && !errors.Is(err, unix.ESRCH) {
		return fmt.Errorf("signal process %d: %w", p.PID, err)
	}
	return nil
}

// Wait blocks until the process exits or ctx is done. The process need not be a child.
func (p Process) Wait(ctx context.Context) error {
	fd, err := p.open()
	if fd < 0 {
		return err
	}
	defer func() { _ = unix.Close(fd) }()
	for ctx.Err() == nil {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int((100 * time.Millisecond).Milliseconds()))
		if err != nil && !errors.Is(err, unix.EINTR) {
			return fmt.Errorf("wait for process %d: %w", p.PID, err)
		}
		if n > 0 {
			return nil
		}
	}
	return fmt.Errorf("wait for process %d to end: %w", p.PID, context.Cause(ctx))
}

// open returns a pidfd, or -1 and no error if the process has exited.
func (p Process) open() (int, error) {
	if p.PID == 0 {
		return -1, nil
	}
	fd, err := unix.PidfdOpen(p.PID, 0)
	if errors.Is(err, unix.ESRCH) {
		return -1, nil
	} else if err != nil {
		return -1, fmt.Errorf("open process %d: %w", p.PID, err)
	}
	// Check the identity after opening the pidfd, since the PID could be reused until then.
	if !p.Alive() {
		_ = unix.Close(fd)
		return -1, nil
	}
	return fd, nil
}
