package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

const qemu = "qemu-system-x86_64"

// guest describes a virtual machine.
type guest struct {
	kernel    string // the directory from build.Kernel
	memoryMiB int
	hostClock bool // follow the host's clock even without KVM
}

// run boots the guest, copies the command's output to out, and returns its exit status. It returns an error with the
// kernel's messages if the guest stops without a status, or if ctx ends first.
func (g guest) run(ctx context.Context, command []string, out io.Writer) (int, error) {
	dir, err := os.MkdirTemp("", "aether-guest-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	if err := g.writeInitramfs(ctx, dir, command); err != nil {
		return 0, err
	}
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, qemu, g.arguments()...)
	cmd.Dir = dir
	cmd.Stdout = struct{ io.Writer }{out} // forces a pipe: qemu reopens its output, which would truncate a file
	cmd.Stderr = &stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	err = cmd.Run()

	// These files are missing if qemu did not start.
	console, _ := os.ReadFile(filepath.Join(dir, "console"))
	reported, _ := os.ReadFile(filepath.Join(dir, "status"))
	status, parseErr := strconv.Atoi(strings.TrimSpace(string(reported)))
	switch {
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case err == nil && parseErr != nil:
		err = errors.New("the guest stopped before the command finished")
	}
	if err != nil {
		return 0, fmt.Errorf("run %s: %w\n%s%s", qemu, err, &stderr, console)
	}
	if status != 0 {
		fmt.Fprintf(out, "kernel messages:\n%s", console) // such as OOM kills
	}
	return status, nil
}

// arguments returns the command line of qemu. The guest has no network device, and cannot write to the host's files.
func (g guest) arguments() []string {
	return append(g.processor(),
		"-nodefaults", "-no-user-config", "-display", "none", "-nic", "none", "-no-reboot",
		"-m", strconv.Itoa(g.memoryMiB),
		"-kernel", filepath.Join(g.kernel, "vmlinuz"), "-initrd", "initramfs",
		"-append", "console=ttyS0 quiet panic=-1 oops=panic mitigations=off init_on_alloc=0 cryptomgr.notests no_timer_check",
		"-virtfs", "local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap",
		"-serial", "file:console", "-serial", "file:/dev/stdout", "-serial", "file:status",
	)
}

// hasKVM reports whether this process may use KVM with hardware virtualization. Some virtual machines provide
// /dev/kvm without it, and a stock kernel does not boot there.
func hasKVM() bool {
	cpus, err := os.ReadFile("/proc/cpuinfo")
	flags := strings.Fields(string(cpus))
	if err != nil || !slices.Contains(flags, "vmx") && !slices.Contains(flags, "svm") {
		return false
	}
	kvm, err := os.OpenFile("/dev/kvm", os.O_RDWR, 0)
	if err != nil {
		return false
	}
	kvm.Close()
	return true
}

// processor selects KVM if possible, and emulation otherwise.
func (g guest) processor() []string {
	if hasKVM() {
		return []string{"-accel", "kvm", "-cpu", "host", "-smp", "2"}
	}
	emulated := []string{"-accel", "tcg", "-cpu", "Westmere,+rdrand"}
	if g.hostClock {
		return emulated
	}
	// A busy guest's clock advances by 1 ns for each instruction, so a slow or loaded host causes no timeouts in tests.
	return append(emulated, "-icount", "shift=0")
}
