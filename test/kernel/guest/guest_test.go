//go:build cluster

package main

import (
	"context"
	"errors"
	"flag"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
)

var series = flag.String("series", "6.1", "the kernel series")

func newGuest(t *testing.T) guest {
	t.Helper()
	return guest{kernel: must.Get(prepare(t.Context(), *series))(t), memoryMiB: 512}
}

func TestCommandHasTheHostsContextAndReturnsItsStatus(t *testing.T) {
	g, dir := newGuest(t), must.Get(filepath.EvalSymlinks(t.TempDir()))(t)
	t.Chdir(dir)
	t.Setenv("TMPDIR", dir)
	t.Setenv("VALUE", "it's\n$two lines")
	const script = `sleep 86400 & touch written; pwd; echo "$VALUE" >&2; ls /sys/class/net; uname -r; exit 3`
	var out strings.Builder
	status := must.Get(g.run(t.Context(), []string{"sh", "-ec", script}, &out))(t)
	if want := dir + "\nit's\n$two lines\nlo\n" + *series + "."; status != 3 || !strings.HasPrefix(out.String(), want) {
		t.Errorf("got status %d and %q, want 3 and the prefix %q", status, &out, want)
	}
	if left := must.Get(os.ReadDir(dir))(t); len(left) > 0 {
		t.Errorf("files are left on the host: %v", left)
	}
}

func TestAGuestThatPanicsFails(t *testing.T) {
	g := newGuest(t)
	// This busybox works only on the host, so the kernel cannot start its first process.
	broken := t.TempDir()
	for _, name := range []string{"vmlinuz", "lib"} {
		must.NoError(t, os.Symlink(filepath.Join(g.kernel, name), filepath.Join(broken, name)))
	}
	must.NoError(t, os.WriteFile(filepath.Join(broken, "busybox"), []byte("#!/bin/sh\nexec '"+g.kernel+"/busybox' \"$@\"\n"), 0o700))
	g.kernel = broken
	if _, err := g.run(t.Context(), []string{"true"}, io.Discard); err == nil || !strings.Contains(err.Error(), "Kernel panic") {
		t.Errorf("got %v, want an error with the kernel's messages", err)
	}
}

// cancelOnOutput ends a context when the command has started.
type cancelOnOutput context.CancelFunc

func (cancel cancelOnOutput) Write(p []byte) (int, error) {
	cancel()
	return len(p), nil
}

func TestAGuestThatHangsIsStopped(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err := newGuest(t).run(ctx, []string{"sh", "-c", "echo started; sleep 86400"}, cancelOnOutput(cancel))
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}
