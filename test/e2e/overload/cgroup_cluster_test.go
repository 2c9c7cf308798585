//go:build cluster

package overload_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// cgroup is a memory cgroup that exists for one test.
type cgroup struct {
	dir          string
	events, peak string // file names, which differ between v1 and v2
}

func newCgroup(t *testing.T, limit int) cgroup {
	t.Helper()
	own, err := os.ReadFile("/proc/self/cgroup")
	must.NoError(t, err)
	g := cgroup{dir: "/sys/fs/cgroup", events: "memory.events", peak: "memory.peak"}
	limitFile, swapFile := "memory.max", "memory.swap.max"
	if v1 := regexp.MustCompile(`:memory:(.*)`).FindSubmatch(own); v1 != nil {
		g = cgroup{dir: "/sys/fs/cgroup/memory", events: "memory.oom_control", peak: "memory.max_usage_in_bytes"}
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

// wrap returns the path of a script that runs program in the cgroup.
func (g cgroup) wrap(t *testing.T, program string) string {
	t.Helper()
	script := filepath.Join(t.TempDir(), filepath.Base(program))
	must.NoError(t, os.WriteFile(script, fmt.Appendf(nil, "#!/bin/sh -e\necho $$ >%q/cgroup.procs\nexec %q \"$@\"\n", g.dir, program), 0o700))
	return script
}

func (g cgroup) oomKilled(t *testing.T) bool {
	t.Helper()
	events, err := os.ReadFile(filepath.Join(g.dir, g.events))
	must.NoError(t, err)
	return regexp.MustCompile(`oom_kill [1-9]`).Match(events)
}

// peakMemory returns the highest memory use in bytes, or 0 if the kernel is too old to report it.
func (g cgroup) peakMemory() int {
	text, _ := os.ReadFile(filepath.Join(g.dir, g.peak))
	peak, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return peak
}
