//go:build !linux

package podtap

import (
	"errors"

	"aether.io/aether/internal/mesh/netns"
)

type queueSocket struct{}

func openQueue(netns.Namespace, uint16) (*queueSocket, error) { return nil, errors.ErrUnsupported }
func (*queueSocket) receive() ([]packet, []uint32, error)     { return nil, nil, errors.ErrUnsupported }
func (*queueSocket) release([]uint32) error                   { return errors.ErrUnsupported }
func (*queueSocket) close()                                   {}
