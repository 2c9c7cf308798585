//go:build !linux

package linger

import (
	"context"
	"errors"
	"time"
)

// Envoy shares its sockets only on Linux, so no descriptor exists elsewhere.
type descriptor int

const noDescriptor descriptor = -1

func (descriptor) close()                         {}
func (descriptor) cookie() uint64                 { return 0 }
func (descriptor) hasReceived(time.Duration) bool { return false }
func (descriptor) hasBacklog() bool               { return false }
func (descriptor) port() uint16                   { return 0 }
func (descriptor) endStream(context.Context)      {}
func (descriptor) linger(context.Context, bool)   {}

func receiveSockets(context.Context, string, func(descriptor)) error { return errors.ErrUnsupported }

func openFiles() int { return 0 }
