package machine

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// A machine's programs and pods run under one cgroup, which is the root of their cgroup namespace. The
// init process stays in the caller's cgroups, so killing those also stops the machine.

// hierarchy is a mounted cgroup file system.
type hierarchy struct {
	path string // mount point
	kind string // cgroup or cgroup2
	data string // cgroup v1 controllers, as mount options
}

// hierarchies returns the mounted cgroup hierarchies, or an error if there are none.
func hierarchies() ([]hierarchy, error) {
	f, err := os.Open("/proc/self/mountinfo")
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var out []hierarchy
	for lines := bufio.NewScanner(f); lines.Scan(); {
		// See proc_pid_mountinfo(5): fields, " - ", kind, source, options.
		mount, super, ok := strings.Cut(lines.Text(), " - ")
		fields, rest := strings.Fields(mount), strings.Fields(super)
		if !ok || len(fields) < 5 || len(rest) < 3 {
			return nil, fmt.Errorf("malformed mountinfo line %q", lines.Text())
		}
		if kind := rest[0]; kind == "cgroup" || kind == "cgroup2" {
			h := hierarchy{path: fields[4], kind: kind}
			if kind == "cgroup" {
				options := slices.DeleteFunc(strings.Split(rest[2], ","), func(o string) bool { return o == "rw" || o == "ro" })
				h.data = strings.Join(options, ",")
			}
			out = append(out, h)
		}
	}
	if len(out) == 0 {
		return nil, errors.New("no control groups are mounted: `ip netns exec` hides them, `nsenter --net=` does not")
	}
	return out, nil
}

// enterGroup moves this process into group in every hierarchy, creating the group if needed.
func enterGroup(group string) error {
	all, err := hierarchies()
	if err != nil {
		return err
	}
	for _, h := range all {
		if h.kind == "cgroup2" { // systemd enables only the controllers that its own units use
			if err := enableControllers(h.path); err != nil {
				return err
			}
		}
		dir := h.path + group
		if err := os.Mkdir(dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		// A v1 cpuset cgroup accepts no process until it has CPUs and memory nodes.
		for _, name := range []string{"cpuset.cpus", "cpuset.mems"} {
			value, err := os.ReadFile(filepath.Join(h.path, name))
			if err != nil || h.kind != "cgroup" {
				continue // not a v1 cpuset hierarchy
			}
			if err := os.WriteFile(filepath.Join(dir, name), value, 0o644); err != nil {
				return err
			}
		}
		if err := os.WriteFile(filepath.Join(dir, "cgroup.procs"), []byte("0"), 0o644); err != nil {
			return fmt.Errorf("enter control group %s: %w", dir, err)
		}
	}
	return nil
}

// delegateGroups passes the v2 controllers from the root of the machine's cgroup namespace to its children. The kernel
// allows that only in a cgroup without processes, so this process first moves into a child.
func delegateGroups() error {
	all, err := hierarchies()
	if err != nil {
		return err
	}
	for _, h := range all {
		if h.kind != "cgroup2" {
			continue
		}
		child := filepath.Join(h.path, "programs")
		if err := os.MkdirAll(child, 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(child, "cgroup.procs"), []byte("0"), 0o644); err != nil {
			return fmt.Errorf("enter control group %s: %w", child, err)
		}
		if err := enableControllers(h.path); err != nil {
			return err
		}
	}
	return nil
}

// enableControllers passes all controllers of a v2 cgroup to its children.
func enableControllers(dir string) error {
	available, err := os.ReadFile(filepath.Join(dir, "cgroup.controllers"))
	if err != nil {
		return err
	}
	for name := range strings.FieldsSeq(string(available)) {
		if err := os.WriteFile(filepath.Join(dir, "cgroup.subtree_control"), []byte("+"+name), 0o644); err != nil {
			return fmt.Errorf("enable the %s controller (in a container, use --cgroupns=host): %w", name, err)
		}
	}
	return nil
}

// mountGroups remounts the hierarchies so that they are rooted at the caller's cgroup namespace.
func mountGroups() error {
	all, err := hierarchies()
	if err != nil {
		return err
	}
	for _, h := range all {
		if err := unix.Unmount(h.path, unix.MNT_DETACH); err != nil {
			return fmt.Errorf("unmount %s: %w", h.path, err)
		}
		if err := unix.Mount(h.kind, h.path, h.kind, unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, h.data); err != nil {
			return fmt.Errorf("mount %s (%s): %w", h.path, h.data, err)
		}
	}
	return nil
}

// removeGroups removes a cgroup and its children from all hierarchies. It retries because a cgroup can
// stay busy briefly after its last process exits.
func removeGroups(ctx context.Context, group string) error {
	all, err := hierarchies()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for _, h := range all {
		for {
			err := removeGroup(h.path + group)
			if err == nil {
				break
			}
			select {
			case <-ctx.Done():
				return fmt.Errorf("remove control group %s: %w", h.path+group, err)
			case <-tick.C:
			}
		}
	}
	return nil
}

// removeGroup removes cgroup directories depth first. Their control files cannot be unlinked.
func removeGroup(path string) error {
	entries, err := os.ReadDir(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	for _, e := range entries {
		if e.IsDir() {
			if err := removeGroup(filepath.Join(path, e.Name())); err != nil {
				return err
			}
		}
	}
	return unix.Rmdir(path)
}
