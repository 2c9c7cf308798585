//go:build component

package standalone_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// whilePaused runs f while the supervisor, controller and proxy are suspended, so that they cannot
// create, rename or delete files in the state directory. Envoy keeps serving: once it has started,
// it only appends to its logs.
func (w *rig) whilePaused(f func()) {
	w.t.Helper()
	// The ready file is the last startup write and can appear after "ready" is printed.
	w.eventually("the ready file exists", func() (bool, string) {
		_, err := os.Stat(w.State.Ready())
		return err == nil, fmt.Sprint(err)
	})
	pids := []int{w.Supervisor()}
	for _, name := range []string{"controller", "proxy"} {
		pid, err := w.PID(name)
		if err != nil {
			w.t.Fatal(err)
		}
		pids = append(pids, pid)
	}
	defer func() {
		for _, pid := range pids {
			if err := syscall.Kill(pid, syscall.SIGCONT); err != nil {
				w.t.Errorf("resume process %d: %v", pid, err)
			}
		}
	}()
	for _, pid := range pids {
		if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
			w.t.Fatalf("suspend process %d: %v", pid, err)
		}
		w.eventually(fmt.Sprintf("process %d is suspended", pid), func() (bool, string) { return suspended(pid) })
	}
	f()
}

// suspended reports whether all threads of a process have stopped, and if not, why. SIGSTOP is
// asynchronous, and a thread completes a file operation in progress before it stops.
func suspended(pid int) (bool, string) {
	dir := fmt.Sprintf("/proc/%d/task", pid)
	threads, err := os.ReadDir(dir)
	if err != nil {
		return false, err.Error()
	}
	for _, thread := range threads {
		stat, err := os.ReadFile(filepath.Join(dir, thread.Name(), "stat"))
		if err != nil {
			return false, err.Error()
		}
		if _, state, _ := strings.Cut(string(stat), ") "); !strings.HasPrefix(state, "T") {
			return false, string(stat)
		}
	}
	return true, ""
}
