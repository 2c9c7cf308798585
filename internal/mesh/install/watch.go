package install

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"
)

// watcher reports changes to the CNI directories.
type watcher struct{ inotify *os.File }

// cover watches both directories, and the entries of confDir, which may be drop-in directories or symbolic links.
// It reports whether all are watched. A nil watcher watches nothing.
func (w *watcher) cover(binDir, confDir string) bool {
	if w == nil {
		return false
	}
	errs := []error{w.add(binDir), w.add(confDir)}
	entries, err := os.ReadDir(confDir)
	for _, entry := range entries {
		errs = append(errs, w.add(filepath.Join(confDir, entry.Name())))
	}
	return err == nil && errors.Join(errs...) == nil
}

// wait returns false if nothing changes until the deadline. It closes the watcher if ctx is done first.
func (w *watcher) wait(ctx context.Context, deadline time.Time) (changed bool) {
	stop := context.AfterFunc(ctx, w.close)
	defer stop()
	if err := w.inotify.SetReadDeadline(deadline); err != nil {
		return true
	}
	_, err := w.inotify.Read(make([]byte, 4096))
	return !errors.Is(err, os.ErrDeadlineExceeded)
}

func (w *watcher) close() {
	if w != nil {
		_ = w.inotify.Close()
	}
}
