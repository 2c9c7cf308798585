//go:build component

package standalone_test

import (
	"bufio"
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
	"syscall"
	"testing"
	"time"

	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

// smallDisk returns a state directory and functions that simulate a full disk and undo it. As root it
// mounts a small tmpfs. Otherwise it makes the directories read-only, which fails the same writes.
func smallDisk(t *testing.T) (state string, fill, free func()) {
	t.Helper()
	base := t.TempDir()
	state = filepath.Join(base, "state")
	if os.Geteuid() != 0 {
		chmod := func(mode os.FileMode) func() {
			return func() {
				for _, dir := range []string{".", "source", "last-good", "status", "trust-bundle", "discovery-token", "envoy", "last-good-proxy", "pids"} {
					must.NoError(t, os.Chmod(filepath.Join(state, dir), mode))
				}
			}
		}
		t.Cleanup(chmod(0o700))
		return state, chmod(0o500), chmod(0o700)
	}
	if err := syscall.Mount("aether-test", base, "tmpfs", 0, "size=8m,mode=0700"); err != nil {
		t.Fatalf("mount tmpfs (run with CAP_SYS_ADMIN or as a non-root user): %v", err)
	}
	t.Cleanup(func() { must.NoError(t, syscall.Unmount(base, syscall.MNT_DETACH)) })
	ballast := filepath.Join(base, "ballast")
	fill = func() {
		f, err := os.OpenFile(ballast, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
		must.NoError(t, err)
		defer f.Close()
		for block := make([]byte, 64<<10); len(block) > 0; { // halve the block until no byte fits
			if _, err := f.Write(block); errors.Is(err, syscall.ENOSPC) {
				block = block[:len(block)/2]
			} else {
				must.NoError(t, err)
			}
		}
	}
	return state, fill, func() { must.NoError(t, os.Remove(ballast)) }
}

func TestInstanceStartsAndServesWithFullDisk(t *testing.T) {
	state, fill, free := smallDisk(t)
	files := map[string]string{"gateway.yaml": gateway, "a.yaml": backend(t, "a"), "route.yaml": route("one", "a")}
	dir := filepath.Join(t.TempDir(), "manifests")
	first := startIn(t, dir, state, files)
	first.waitForResponse("one.example.com", http.StatusOK, "a")
	if err := first.Stop(); err != nil {
		t.Fatal(err)
	}
	fill()
	w := startIn(t, dir, state, nil)
	w.waitForResponse("one.example.com", http.StatusOK, "a")
	w.write("two.yaml", route("two", "a"))
	w.waitForResponse("two.example.com", http.StatusOK, "a")
	wait.Contains(w.t, "position.json", func() string { return w.aetherctl("status") })
	wait.Contains(w.t, "position.json", w.Output)
	for _, program := range []string{"aether-controller", "aether-proxy", filepath.Base(programs.Envoy(t))} {
		w.kill(program)
		name := "after-" + program
		w.write(name+".yaml", route(name, "a"))
		w.waitForResponse(name+".example.com", http.StatusOK, "a")
	}
	w.write("three.yaml", route("three", "a"))
	w.waitForResponse("three.example.com", http.StatusOK, "a")
	free()
	wait.For(w.t, "status reports no write errors", func() error {
		out := w.aetherctl("status")
		return wait.Expect(!strings.Contains(out, "position.json") && !strings.Contains(out, "last-good"), "got %s", out)
	})
	w.conditionBecomes("httproute/default/three.yaml", "config.aether.io/Programmed", "True")
	if err := w.Kill(); err != nil {
		t.Fatal(err)
	}
	last := startIn(t, dir, state, nil)
	last.write("four.yaml", route("four", "a"))
	last.waitForResponse("four.example.com", http.StatusOK, "a")
}

// kill sends SIGKILL to the supervisor's child that runs program. It scans /proc because a full disk
// may have prevented writing the PID file.
func (w *rig) kill(program string) {
	w.t.Helper()
	found, err := filepath.Glob("/proc/[0-9]*/stat")
	if err != nil {
		w.t.Fatal(err)
	}
	for _, path := range found {
		stat, err := os.ReadFile(path)
		if err != nil {
			continue // the process has exited
		}
		_, rest, _ := strings.Cut(string(stat), ") ")
		line, err := os.ReadFile(filepath.Join(filepath.Dir(path), "cmdline"))
		name, _, _ := strings.Cut(string(line), "\x00")
		if fields := strings.Fields(rest); err != nil || len(fields) < 2 || fields[1] != strconv.Itoa(w.Supervisor()) || filepath.Base(name) != program {
			continue
		}
		pid, err := strconv.Atoi(filepath.Base(filepath.Dir(path)))
		if err != nil {
			w.t.Fatal(err)
		}
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
			w.t.Fatal(err)
		}
		return
	}
	w.t.Fatalf("%s is not running", program)
}

func TestCorruptCAIsReportedUntilFixed(t *testing.T) {
	w := start(t, map[string]string{"gateway.yaml": gateway})
	key := filepath.Join(w.State.CA(), "tls.key")
	good, err := os.ReadFile(key)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		text     []byte
		shown    bool
		reported string
	}{{[]byte("damaged"), true, "! " + w.State.CA() + ": CA does not parse"}, {good, false, "CA is good again"}} {
		if err := os.WriteFile(key, c.text, 0o600); err != nil {
			t.Fatal(err)
		}
		wait.For(w.t, fmt.Sprintf("status reports the CA problem: %v", c.shown), func() error {
			out := w.aetherctl("status")
			return wait.Expect(strings.Contains(out, w.State.CA()) == c.shown, "got %s", out)
		})
		wait.Contains(w.t, c.reported, w.Output)
	}
}

func TestCrashLoopingEnvoyIsReportedRepeatedly(t *testing.T) {
	dir := t.TempDir()
	bad := filepath.Join(dir, "envoy")
	if err := os.WriteFile(bad, []byte("#!/bin/sh\necho 'cannot run on this machine' >&2\nexit 3\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(programs.Path(t, "aetherctl"), "standalone", dir, "--state-dir", filepath.Join(t.TempDir(), "state"), "--envoy", bad)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	late := time.AfterFunc(waitTimeout, func() { _ = cmd.Process.Kill() })
	defer late.Stop()
	var all []string
	reported := false
	for lines := bufio.NewScanner(out); !reported && lines.Scan(); {
		all = append(all, lines.Text())
		reported = strings.Contains(lines.Text(), "envoy ended with exit status 3; last log line: cannot run on this machine") && strings.Contains(lines.Text(), "4 times in a row")
	}
	_ = cmd.Process.Signal(syscall.SIGTERM)
	_, _ = io.Copy(io.Discard, out) // drain the output written during shutdown
	if err := cmd.Wait(); err != nil {
		t.Error(err)
	}
	if text := strings.Join(all, "\n"); !reported || strings.Contains(text, "<nil>") {
		t.Errorf("the output does not report the crash loop, or contains a nil error:\n%s", text)
	}
}

func TestRemovedStateDirectoryLosesNoRequests(t *testing.T) {
	w := start(t, map[string]string{"gateway.yaml": gateway, "a.yaml": backend(t, "a"), "route.yaml": route("one", "a")})
	w.waitForResponse("one.example.com", http.StatusOK, "a")
	w.write("route.yaml", "a: [") // the route now depends on its last known good version
	wait.Contains(w.t, "route.yaml", func() string { return w.aetherctl("status") })
	stop := w.startTraffic("one.example.com")
	w.whilePaused(func() { // RemoveAll fails if a file is created concurrently
		if err := os.RemoveAll(w.State.Root()); err != nil {
			t.Fatal(err)
		}
	})
	wait.Contains(w.t, "was removed and has been recreated", w.Output)
	w.conditionBecomes("httproute/default/one.yaml", "config.aether.io/Programmed", "True")
	w.write("two.yaml", route("two", "a"))
	w.waitForResponse("two.example.com", http.StatusOK, "a")
	for _, path := range []string{w.State.Ready(), w.State.Settings(), w.State.TrustBundle(), w.State.Bootstrap(), filepath.Join(w.State.Root(), "source", "position.json")} {
		wait.For(w.t, path+" is recreated", func() error { _, err := os.Stat(path); return err })
	}
	if _, err := w.Signal("controller", syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	w.write("three.yaml", route("three", "a"))
	w.waitForResponse("three.example.com", http.StatusOK, "a")
	w.waitForResponse("one.example.com", http.StatusOK, "a")
	if bad := stop(); len(bad) > 0 {
		t.Errorf("%d requests failed: %v", len(bad), bad[:min(len(bad), 5)])
	}
}

// startTraffic sends a request every 10 ms. stop ends the requests and returns the responses that were
// not 200.
func (w *rig) startTraffic(host string) (stop func() (bad []string)) {
	ending, done := make(chan struct{}), make(chan []string, 1)
	go func() {
		var bad []string
		for {
			select {
			case <-ending:
				done <- bad
				return
			case <-time.After(10 * time.Millisecond):
			}
			if code, body := w.get(host); code != http.StatusOK {
				bad = append(bad, fmt.Sprint(time.Now().Format("15:04:05.000"), " ", code, " ", body))
			}
		}
	}()
	return func() []string { close(ending); return <-done }
}

func TestInvalidControllerFlagsStopInstance(t *testing.T) {
	work := t.TempDir()
	for _, flag := range []string{"--no-such-flag", "--trace-sample-rate=7"} {
		ctx, cancel := context.WithTimeout(t.Context(), instance.StartTimeout)
		out, err := exec.CommandContext(ctx, programs.Path(t, "aetherctl"), "standalone", t.TempDir(), "--state-dir", filepath.Join(work, "state"), "--envoy", programs.Envoy(t), "--controller-flag="+flag).CombinedOutput()
		if code := (*exec.ExitError)(nil); !errors.As(err, &code) || code.ExitCode() != 1 || ctx.Err() != nil {
			t.Errorf("%s: %v\n%s", flag, err, out)
		}
		cancel()
		name, _, _ := strings.Cut(flag, "=")
		lines := strings.Split(strings.TrimSpace(string(out)), "\n")
		if last := lines[len(lines)-1]; !strings.Contains(last, "start controller: invalid flags or environment: aether-controller: ") || !strings.Contains(last, name) {
			t.Errorf("%s: unexpected last line: %s", flag, last)
		}
	}
}
