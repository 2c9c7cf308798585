//go:build !linux

package podtap

import (
	"errors"

	"aether.io/aether/internal/mesh/netns"
)

type kernel struct{}

func openKernel(netns.Namespace, bool) (*kernel, error) { return nil, errors.ErrUnsupported }
func (*kernel) receive() ([]packet, error)              { return nil, errors.ErrUnsupported }
func (*kernel) close()                                  {}
