package mesh

import (
	"cmp"

	"aether.io/aether/internal/envoy/wire"
)

// DefaultStreamWindowKiB allows a stream 7 to 15 MB/s at a round trip of 100 ms.
const DefaultStreamWindowKiB = 1536

// Buffers limits the data that a peer on the network may send ahead, and so its speed. The zero value has the defaults.
type Buffers struct {
	Receive         wire.ReceiveBuffer
	StreamWindowKiB uint32 // the flow control window of an HTTP/2 stream
}

// local returns the receive buffer of a connection within a pod, where a large one would only hold memory.
func (b Buffers) local() wire.ReceiveBuffer { return cmp.Or(b.Receive, wire.SmallBuffer) }

// window returns the stream window in bytes.
func (b Buffers) window() uint32 { return cmp.Or(b.StreamWindowKiB, DefaultStreamWindowKiB) << 10 }
