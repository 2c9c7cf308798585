package machine

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// privateDirs lists the directories that are private to a machine. /run is emptied on every start.
var privateDirs = []string{"/run", "/var/lib", "/var/log"}

// overlayDirs lists the host directories that a machine extends with an overlay mount.
var overlayDirs = []string{"/etc", "/opt"}

// tunables lists the host-wide sysctls that the kubelet requires. Regular files are mounted over them,
// so the host's values do not change.
var tunables = map[string]string{
	"kernel/keys/root_maxbytes": "25000000",
	"kernel/keys/root_maxkeys":  "1000000",
	"kernel/panic":              "10",
	"kernel/panic_on_oops":      "1",
	"vm/overcommit_memory":      "1",
	"vm/panic_on_oom":           "0",
}

// prepare creates the directories and files that mount needs.
func (m Machine) prepare() error {
	if err := os.RemoveAll(m.Host("/run")); err != nil {
		return err
	}
	dirs := []string{m.path("logs"), m.Host("/run/lock"), m.Host("/var/log/pods"), m.Host("/var/log/containers")}
	for _, d := range privateDirs {
		dirs = append(dirs, m.Host(d))
	}
	for _, d := range overlayDirs {
		dirs = append(dirs, m.Overlay(d), m.path("work"+d))
	}
	for _, d := range dirs {
		if err := os.MkdirAll(d, 0o755); err != nil {
			return err
		}
	}
	for name, value := range tunables {
		file := m.path("tunables/" + name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(file, []byte(value+"\n"), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// mount mounts the machine's files over the host's, in the caller's mount namespace.
func (m Machine) mount() error {
	type step struct {
		source, target, kind string
		flags                uintptr
		data                 string
	}
	steps := []step{
		// Stop mounts from propagating to the host, then allow propagation inside the machine.
		{"", "/", "", unix.MS_REC | unix.MS_PRIVATE, ""},
		{"", "/", "", unix.MS_REC | unix.MS_SHARED, ""},
		{"proc", "/proc", "proc", unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC, ""},
	}
	for _, d := range overlayDirs {
		data := fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%s", d, m.Overlay(d), m.path("work"+d))
		steps = append(steps, step{"overlay", d, "overlay", 0, data})
	}
	for name := range tunables {
		steps = append(steps, step{m.path("tunables/" + name), "/proc/sys/" + name, "", unix.MS_BIND, ""})
	}
	for _, d := range privateDirs {
		steps = append(steps, step{m.Host(d), d, "", unix.MS_BIND, ""},
			// Stop mounts under d from propagating to the source of the bind mount.
			step{"", d, "", unix.MS_PRIVATE, ""}, step{"", d, "", unix.MS_SHARED, ""})
	}
	for _, s := range steps {
		if err := unix.Mount(s.source, s.target, s.kind, s.flags, s.data); err != nil {
			return fmt.Errorf("mount %s at %s: %w", s.source, s.target, err)
		}
	}
	return nil
}
