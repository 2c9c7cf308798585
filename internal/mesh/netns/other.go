//go:build !linux

package netns

import (
	"errors"
	"net/netip"
	"os"
	"syscall"
)

func open(string) (*os.File, uint64, error)  { return nil, 0, errors.ErrUnsupported }
func enter(*os.File, func() error) error     { return errors.ErrUnsupported }
func defaultGateways() ([]netip.Addr, error) { return nil, errors.ErrUnsupported }

// Adopt needs Linux.
func (Namespace) Adopt(syscall.RawConn) error { return errors.ErrUnsupported }

// WithScratch needs Linux.
func WithScratch(func(Namespace) error) error { return errors.ErrUnsupported }
