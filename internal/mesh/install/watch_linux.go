package install

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

const watchedEvents = unix.IN_MODIFY | unix.IN_ATTRIB | unix.IN_CREATE | unix.IN_DELETE | unix.IN_MOVE |
	unix.IN_DELETE_SELF | unix.IN_MOVE_SELF

func newWatcher() (*watcher, error) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil, os.NewSyscallError("inotify_init1", err)
	}
	return &watcher{os.NewFile(uintptr(fd), "inotify")}, nil
}

// add follows symbolic links. Adding a path again has no effect, and the kernel drops the watch of a deleted file.
func (w *watcher) add(path string) error {
	raw, err := w.inotify.SyscallConn()
	if err != nil {
		return err
	}
	var addErr error
	err = raw.Control(func(fd uintptr) { _, addErr = unix.InotifyAddWatch(int(fd), path, watchedEvents) })
	return errors.Join(err, addErr)
}
