// Package discovery contains the protocol code shared by the controller and the proxies: the wire
// version, chunking and reassembly of snapshots and inventories, and conversions between protobuf
// messages and model types. It performs no I/O, and only the assemblers keep state.
package discovery

import "errors"

// WireVersion is the protocol version. The client and server versions must match exactly.
const WireVersion = 1

// MaxMessage is the maximum size in bytes of an encoded message in either direction.
const MaxMessage = 1 << 20

// ErrProtocol is returned for a message that violates the protocol.
var ErrProtocol = errors.New("protocol violation")
