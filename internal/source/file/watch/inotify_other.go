//go:build !linux

package watch

import (
	"errors"
	"fmt"
	"io/fs"
	"time"
)

// notifier is a stub. Standalone mode needs Linux, as does the Envoy binary it runs.
type notifier struct{ wake chan struct{} }

func newNotifier(func() time.Time) (*notifier, error) {
	return nil, fmt.Errorf("watch a directory: %w on this system", errors.ErrUnsupported)
}

func (*notifier) take() (events []event, first time.Time, overflow bool) { return nil, first, false }

func (*notifier) add(string) (int, error) { return 0, errors.ErrUnsupported }
func (*notifier) remove(int)              {}
func (*notifier) close()                  {}
func (*notifier) notify()                 {}

func links(fs.FileInfo) uint64 { return 1 }
