package process

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// InContainer returns the host PID of a program in the container with the given ID, which may have the
// runtime's prefix.
func InContainer(container, program string) (pid int, err error) {
	if _, id, found := strings.Cut(container, "://"); found {
		container = id
	}
	return find(program, "cgroup", container)
}

// InPod returns the host PID of a program in the pod with the given UID, which is in the paths of the pod's volumes.
func InPod(uid, program string) (pid int, err error) { return find(program, "mountinfo", uid) }

// find returns the process of a program that has id in one of its files in /proc.
func find(program, file, id string) (pid int, err error) {
	dirs, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		return 0, err
	}
	for _, dir := range dirs {
		command, err := os.ReadFile(filepath.Join(dir, "cmdline")) // fails if the process has exited
		if name, _, _ := bytes.Cut(command, []byte{0}); err != nil || filepath.Base(string(name)) != program {
			continue
		}
		if text, err := os.ReadFile(filepath.Join(dir, file)); err == nil && id != "" && strings.Contains(string(text), id) {
			return strconv.Atoi(filepath.Base(dir))
		}
	}
	return 0, fmt.Errorf("no process %s on this host has %q in its %s", program, id, file)
}
