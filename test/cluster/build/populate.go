package build

import (
	"os"
	"path/filepath"
)

// completeMarker is the file that marks a cache directory as fully written.
const completeMarker = ".complete"

// populate calls create to create the cache directory dir, unless an earlier call succeeded.
// Concurrent callers wait for the first. The leftovers of a failed attempt are removed first.
func populate(dir string, create func() error) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	unlock, err := lock(dir + ".lock")
	if err != nil {
		return err
	}
	defer unlock()
	if populated(dir) {
		return nil
	}
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	if err := create(); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, completeMarker), nil, 0o644)
}

func populated(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, completeMarker))
	return err == nil
}
