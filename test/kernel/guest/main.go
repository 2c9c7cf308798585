// Command guest runs a command on one of Debian's kernels under qemu, and exits with its status. Without a command, it
// only installs qemu and downloads the kernel. See test/kernel/README.md.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"time"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
)

// guestFailed is the exit status for failures other than the command's, as in env(1).
const guestFailed = 125

func main() {
	status, err := run()
	if err != nil {
		fmt.Fprintln(os.Stderr, "guest:", err)
		status = guestFailed
	}
	os.Exit(status)
}

func run() (int, error) {
	var g guest
	series := flag.String("kernel", "6.1", "the kernel series: 6.1 or 6.12")
	timeout := flag.Duration("timeout", 30*time.Minute, "stop the guest after this time on the host")
	patterns := flag.String("tests", "", "run these Go tests: space-separated patterns, each of which must match a test that passes")
	flag.IntVar(&g.memoryMiB, "memory", 4096, "the guest's memory in MiB")
	flag.BoolVar(&g.hostClock, "host-clock", false, "without KVM, follow the host's clock instead of counting instructions")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGQUIT, syscall.SIGHUP, syscall.SIGPIPE)
	defer stop()
	var err error
	g.kernel, err = prepare(ctx, *series)
	if err != nil || flag.NArg() == 0 {
		return 0, err
	}

	ctx, cancel := context.WithTimeoutCause(ctx, *timeout, fmt.Errorf("the guest did not finish in %s", *timeout))
	defer cancel()
	tests := selection(strings.Fields(*patterns))
	var output strings.Builder
	status, err := g.run(ctx, append(flag.Args(), tests.flags()...), io.MultiWriter(os.Stdout, &output))
	if err != nil || status != 0 {
		return status, err
	}
	return 0, tests.verify(output.String())
}

// prepare installs the missing packages, and returns the kernel's directory.
func prepare(ctx context.Context, series string) (string, error) {
	if runtime.GOARCH != "amd64" {
		return "", fmt.Errorf("the guest runs the host's programs, which must be for amd64, not %s", runtime.GOARCH)
	}
	if err := cluster.InstallCommands(ctx, map[string]string{qemu: "qemu-system-x86", "kmod": "kmod"}, os.Stderr); err != nil {
		return "", err
	}
	return build.Kernel(ctx, series, os.Stderr)
}
