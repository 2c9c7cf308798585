//go:build !linux

package install

import "errors"

func newWatcher() (*watcher, error) { return nil, errors.ErrUnsupported }

func (*watcher) add(string) error { return errors.ErrUnsupported }
