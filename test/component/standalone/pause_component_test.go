//go:build component

package standalone_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"aether.io/aether/test/framework/wait"
)

// whilePaused runs f while the supervisor, controller and proxy are suspended, so that they cannot
// create, rename or delete files in the state directory. Envoy keeps serving: once it has started,
// it only appends to its logs.
func (w *rig) whilePaused(f func()) {
	w.t.Helper()
	// The ready file is the last startup write and can appear after "ready" is printed.
	wait.For(w.t, "the ready file exists", func() error {
		_, err := os.Stat(w.State.Ready())
		return err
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
		wait.For(w.t, fmt.Sprintf("process %d is suspended", pid), func() error { return suspended(pid) })
	}
	f()
}

// suspended returns an error unless all threads of a process have stopped. SIGSTOP is
// asynchronous, and a thread completes a file operation in progress before it stops.
func suspended(pid int) error {
	dir := fmt.Sprintf("/proc/%d/task", pid)
	threads, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, thread := range threads {
		stat, err := os.ReadFile(filepath.Join(dir, thread.Name(), "stat"))
		if err != nil {
			return err
		}
		if _, state, _ := strings.Cut(string(stat), ") "); !strings.HasPrefix(state, "T") {
			return fmt.Errorf("got %s", stat)
		}
	}
	return nil
}
