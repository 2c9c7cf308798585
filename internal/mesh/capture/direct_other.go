//go:build !linux

package capture

import (
	"errors"

	"aether.io/aether/internal/mesh/netns"
)

// Direct needs Linux.
type Direct struct{}

// NewDirect returns a table whose methods fail.
func NewDirect(netns.Namespace) *Direct { return &Direct{} }

func (*Direct) Names() ([]Resolution, error)            { return nil, errors.ErrUnsupported }
func (*Direct) Apply(DirectRules, DirectElements) error { return errors.ErrUnsupported }
func (*Direct) Add(DirectElements) error                { return errors.ErrUnsupported }
func (*Direct) End([]Flow) error                        { return errors.ErrUnsupported }
func (*Direct) Close() error                            { return nil }
func (*conn) deleteDirect() error                       { return errors.ErrUnsupported }
