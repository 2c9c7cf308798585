package machine

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"aether.io/aether/test/cluster/supervise"
)

// Values of argv[0] with which the binary re-executes itself as a process of a machine.
const (
	initName       = "aether-machine-init"
	entryName      = "aether-machine-entry"
	supervisorName = "aether-machine-supervisor"
)

// proceed is sent to init once its network is set up.
const proceed = "go\n"

// Main runs a machine process and exits, if the binary was re-executed as one. Otherwise it returns
// immediately.
func Main() {
	if len(os.Args) != 2 {
		return
	}
	var run func(Machine) error
	switch filepath.Base(os.Args[0]) {
	case initName:
		run = initialize
	case entryName:
		run = enter
	case supervisorName:
		run = superviseAll
	default:
		return
	}
	if err := run(In(os.Args[1])); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", os.Args[0], err)
		os.Exit(1)
	}
	os.Exit(0)
}

// initialize runs as PID 1 and reaps orphans. The supervisor is a separate process, so that the
// reaping does not take the exit statuses of its children.
func initialize(m Machine) error {
	if line, _ := bufio.NewReader(os.Stdin).ReadString('\n'); line != proceed {
		return errors.New("the parent process exited before setting up the machine")
	}
	if err := m.mount(); err != nil {
		return err
	}
	spec, err := m.Spec()
	if err != nil {
		return err
	}
	if err := unix.Sethostname([]byte(spec.Name)); err != nil {
		return fmt.Errorf("set the host name: %w", err)
	}
	// Forward pod traffic. This affects only the machine's network namespace.
	if err := os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0); err != nil {
		return err
	}
	supervisor := exec.CommandContext(context.Background(), "/proc/self/exe")
	supervisor.Args = []string{entryName, m.dir}
	supervisor.Stdout, supervisor.Stderr = os.Stdout, os.Stderr
	if err := supervisor.Start(); err != nil {
		return err
	}
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, 0, nil)
		switch {
		case errors.Is(err, syscall.EINTR):
		case err != nil:
			return err
		case pid == supervisor.Process.Pid:
			return fmt.Errorf("the supervisor has ended: %d", status)
		}
	}
}

// enter joins the machine's cgroups, creates a cgroup namespace and executes the supervisor.
func enter(m Machine) error {
	if err := enterGroup(m.group()); err != nil {
		return err
	}
	// Unshare affects only the calling thread, so the same thread must call Exec.
	runtime.LockOSThread()
	if err := unix.Unshare(unix.CLONE_NEWCGROUP); err != nil {
		return fmt.Errorf("create cgroup namespace: %w", err)
	}
	if err := m.resetBootTime(); err != nil {
		return err
	}
	return unix.Exec("/proc/self/exe", []string{supervisorName, m.dir}, os.Environ())
}

// superviseAll runs the machine's programs until the machine ends.
func superviseAll(m Machine) error {
	if err := mountGroups(); err != nil {
		return err
	}
	if err := delegateGroups(); err != nil {
		return err
	}
	spec, err := m.Spec()
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	log := slog.New(slog.NewTextHandler(os.Stderr, nil))
	group := supervise.New(m.path("logs"), log, spec.Commands...)
	defer group.StopAll()
	if err := group.StartAll(); err != nil {
		return err
	}
	return m.serveControl(ctx, group)
}

// Spec returns the spec of the machine's last Start.
func (m Machine) Spec() (spec Spec, err error) {
	text, err := os.ReadFile(m.path("spec.json"))
	if err == nil {
		err = json.Unmarshal(text, &spec)
	}
	return spec, err
}
