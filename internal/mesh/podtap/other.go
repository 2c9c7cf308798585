//go:build !linux

package podtap

import (
	"errors"
	"time"
)

type kernel struct{}

func openKernel(Config) (*kernel, error)   { return nil, errors.ErrUnsupported }
func (*kernel) receive() ([]packet, error) { return nil, errors.ErrUnsupported }
func (*kernel) setDeadline(time.Time)      {}
func (*kernel) close()                     {}
