package capture

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"aether.io/aether/internal/mesh/netns"
)

func readSysctl(pod netns.Namespace, path string) (value string, err error) {
	err = pod.Do(func() error {
		text, err := os.ReadFile("/proc/" + path)
		value = strings.TrimSpace(string(text))
		return err
	})
	return value, err
}

func writeSysctl(pod netns.Namespace, path, value string) error {
	return pod.Do(func() error {
		fd, err := unix.Open("/proc/"+path, unix.O_WRONLY|unix.O_CLOEXEC, 0)
		if errors.Is(err, unix.EROFS) {
			fd, err = openInOwnProc(path)
		}
		if err != nil {
			return fmt.Errorf("open /proc/%s: %w", path, err)
		}
		_, err = unix.Write(fd, []byte(value))
		return errors.Join(err, unix.Close(fd))
	})
}

// openInOwnProc opens a file for writing in a proc file system that is not attached anywhere. Containers have
// a read-only /proc/sys.
func openInOwnProc(path string) (int, error) {
	context, err := unix.Fsopen("proc", unix.FSOPEN_CLOEXEC)
	if err != nil {
		return 0, err
	}
	defer func() { _ = unix.Close(context) }()
	if err := unix.FsconfigCreate(context); err != nil {
		return 0, err
	}
	root, err := unix.Fsmount(context, unix.FSMOUNT_CLOEXEC, 0)
	if err != nil {
		return 0, err
	}
	defer func() { _ = unix.Close(root) }()
	return unix.Openat(root, path, unix.O_WRONLY|unix.O_CLOEXEC, 0)
}
