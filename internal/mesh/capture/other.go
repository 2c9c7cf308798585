//go:build !linux

package capture

import (
	"errors"
	"net/netip"

	"aether.io/aether/internal/mesh/netns"
)

type conn struct{}

func dial(netns.Namespace) (*conn, error)          { return nil, errors.ErrUnsupported }
func (*conn) withDeadline(func(*conn) error) error { return errors.ErrUnsupported }
func (*conn) read() (state, error)                 { return state{}, errors.ErrUnsupported }
func (*conn) write(state, content) error           { return errors.ErrUnsupported }
func (*conn) writeReturnTable() (bool, error)      { return false, errors.ErrUnsupported }
func (*conn) addReturnRoutes(bool) error           { return errors.ErrUnsupported }
func (*conn) prepare() error                       { return errors.ErrUnsupported }
func (*conn) undisturbed() (bool, error)           { return false, errors.ErrUnsupported }
func (*conn) releaseFlows() (bool, error)          { return false, errors.ErrUnsupported }
func (*conn) forgetResetFlows() error              { return errors.ErrUnsupported }
func (*conn) readRefusals() (Refusals, error)      { return Refusals{}, errors.ErrUnsupported }
func (*conn) forgetCallers() error                 { return errors.ErrUnsupported }
func (*conn) delete() error                        { return errors.ErrUnsupported }
func (*conn) close() error                         { return nil }
func (*conn) reservePorts() error                  { return errors.ErrUnsupported }
func (*conn) avoidEarlyDemux() error               { return errors.ErrUnsupported }
func (*conn) writeGuard([]netip.Addr, func([]netip.Addr) []netip.Addr) error {
	return errors.ErrUnsupported
}

func wasTranslated(netns.Namespace, netip.AddrPort, netip.AddrPort) (bool, error) {
	return false, errors.ErrUnsupported
}

type sharedMap struct{}

func newSharedMap() (*sharedMap, error)    { return nil, errors.ErrUnsupported }
func (*sharedMap) set(element, bool) error { return errors.ErrUnsupported }
func (*sharedMap) close() error            { return nil }
