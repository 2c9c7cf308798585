// Package memgroup runs a program under a real memory limit. It needs root.
package memgroup

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// Group is a memory cgroup that exists for one test.
type Group struct {
	dir          string
	events, peak string // file names, which differ between v1 and v2
}

// New returns a Group with a limit in bytes.
func New(t testing.TB, limit int) Group {
	t.Helper()
	own, err := os.ReadFile("/proc/self/cgroup")
	must.NoError(t, err)
	g := Group{dir: "/sys/fs/cgroup", events: "memory.events", peak: "memory.peak"}
	limitFile, swapFile := "memory.max", "memory.swap.max"
	if v1 := regexp.MustCompile(`:memory:(.*)`).FindSubmatch(own); v1 != nil {
		g = Group{dir: "/sys/fs/cgroup/memory", events: "memory.oom_control", peak: "memory.max_usage_in_bytes"}
		limitFile, swapFile = "memory.limit_in_bytes", "memory.swappiness"
		if _, err := os.Stat(g.dir + string(v1[1])); err == nil { // a container mounts its cgroup as the root
			g.dir += string(v1[1])
		}
	}
	if g.dir, err = os.MkdirTemp(g.dir, "aether-overload-"); err != nil { //nolint:usetesting // it is a cgroup
		t.Fatalf("create a cgroup, which needs root: %v", err)
	}
	t.Cleanup(func() { wait.Until(t, "the cgroup is removed", func() bool { return os.Remove(g.dir) == nil }) })
	must.NoError(t, os.WriteFile(filepath.Join(g.dir, limitFile), []byte(strconv.Itoa(limit)), 0o600))
	_ = os.WriteFile(filepath.Join(g.dir, swapFile), []byte("0"), 0o600) // absent without swap support
	return g
}

// Wrap returns the path of a script that runs program in the cgroup.
func (g Group) Wrap(t testing.TB, program string) string {
	t.Helper()
	script := filepath.Join(t.TempDir(), filepath.Base(program))
	must.NoError(t, os.WriteFile(script, fmt.Appendf(nil, "#!/bin/sh -e\necho $$ >%q/cgroup.procs\nexec %q \"$@\"\n", g.dir, program), 0o700))
	return script
}

// OOMKilled reports whether the kernel has killed a process for lack of memory.
func (g Group) OOMKilled(t testing.TB) bool {
	t.Helper()
	events, err := os.ReadFile(filepath.Join(g.dir, g.events))
	must.NoError(t, err)
	return regexp.MustCompile(`oom_kill [1-9]`).Match(events)
}

// Peak returns the highest memory use in bytes, or 0 if the kernel is too old to report it.
func (g Group) Peak() int {
	text, _ := os.ReadFile(filepath.Join(g.dir, g.peak))
	peak, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return peak
}

// SettledSockets returns the bytes of socket buffers that the group is charged for, once they have stopped growing.
func (g Group) SettledSockets(t testing.TB) (charged int) {
	t.Helper()
	wait.Until(t, "the socket buffers are full", func() bool {
		stat, err := os.ReadFile(filepath.Join(g.dir, "memory.stat"))
		must.NoError(t, err)
		line := regexp.MustCompile(`(?m)^sock (\d+)`).FindSubmatch(stat)
		if line == nil {
			t.Fatal("only cgroup v2 charges for socket buffers: run make kernel-test")
		}
		before := charged
		charged = must.OrPanic(strconv.Atoi(string(line[1])))
		return charged > 0 && charged <= before
	}, wait.Pause(time.Second))
	return charged
}
