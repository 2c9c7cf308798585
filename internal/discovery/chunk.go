package discovery

import (
	"iter"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/snapshot"
)

const (
	// maxOrigin is the maximum encoded size in bytes of a resource's list of source objects. The list
	// is only a debugging aid on the proxy; the controller has the complete one.
	maxOrigin = 64 << 10
	// slack covers the oneof wrapper, the flags and the growth of length prefixes.
	slack = 64
)

// Chunks lazily splits a snapshot into messages of at most MaxMessage bytes and sets Last on the final
// one. Payloads share memory with the resources. A resource that fits in one message is never split. A
// larger one starts a new message and continues in the following ones.
//
// Resource names are assumed to be much shorter than MaxMessage.
func Chunks(s snapshot.Snapshot) iter.Seq[*discoveryv1.ServerMessage] {
	return func(yield func(*discoveryv1.ServerMessage) bool) {
		c := newChunker(s)
		for _, r := range s.Changed {
			if !c.resource(r, yield) {
				return
			}
		}
		for _, n := range s.Removed {
			m := NameToProto(n)
			if !c.reserve(fieldSize(proto.Size(m)), yield) {
				return
			}
			c.chunk.Removed = append(c.chunk.Removed, m)
		}
		c.chunk.Last = true
		yield(c.message())
	}
}

// chunker packs resources into successive chunks.
type chunker struct {
	head      *discoveryv1.Snapshot // fields repeated in every chunk
	capacity  int                   // bytes available in an empty chunk
	chunk     *discoveryv1.Snapshot
	remaining int // bytes left in the current chunk
}

func newChunker(s snapshot.Snapshot) *chunker {
	c := &chunker{head: &discoveryv1.Snapshot{
		Version: s.Version, Watermark: MarkToProto(s.Mark), Nonce: s.Nonce, Full: s.Full,
	}}
	c.capacity = MaxMessage - proto.Size(c.head) - slack
	c.reset()
	return c
}

func (c *chunker) reset() {
	c.chunk = &discoveryv1.Snapshot{
		Version: c.head.GetVersion(), Watermark: c.head.GetWatermark(), Nonce: c.head.GetNonce(), Full: c.head.GetFull(),
	}
	c.remaining = c.capacity
}

func (c *chunker) message() *discoveryv1.ServerMessage {
	return &discoveryv1.ServerMessage{Message: &discoveryv1.ServerMessage_Snapshot{Snapshot: c.chunk}}
}

// reserve reserves n bytes, first yielding the current chunk if they do not fit. It returns false if
// the consumer stopped iterating.
func (c *chunker) reserve(n int, yield func(*discoveryv1.ServerMessage) bool) bool {
	if n > c.remaining && c.remaining < c.capacity {
		if !yield(c.message()) {
			return false
		}
		c.reset()
	}
	c.remaining -= n
	return true
}

func (c *chunker) resource(r *resource.Resource, yield func(*discoveryv1.ServerMessage) bool) bool {
	m := &discoveryv1.Resource{TypeUrl: r.TypeURL, Name: r.Name.Name, Hash: r.Hash[:], Origin: origins(r)}
	frame := proto.Size(m) + slack
	rest := r.Payload
	for {
		part := min(len(rest), max(c.capacity-frame, 1))
		if !c.reserve(frame+part, yield) {
			return false
		}
		m.Payload, rest = rest[:part:part], rest[part:]
		m.More = len(rest) > 0
		c.chunk.Resources = append(c.chunk.Resources, m)
		if !m.GetMore() {
			return true
		}
		m = &discoveryv1.Resource{TypeUrl: r.TypeURL, Name: r.Name.Name, Hash: r.Hash[:]}
	}
}

func origins(r *resource.Resource) []string {
	out := make([]string, 0, len(r.Origin))
	remaining := maxOrigin
	for _, k := range r.Origin {
		s := k.String()
		if remaining -= fieldSize(len(s)); remaining < 0 {
			break
		}
		out = append(out, s)
	}
	return out
}

// InventoryChunks splits the list of a client's resources into messages and sets Last on the final
// one.
func InventoryChunks(refs iter.Seq[snapshot.Ref]) iter.Seq[*discoveryv1.ClientMessage] {
	return func(yield func(*discoveryv1.ClientMessage) bool) {
		chunk, size := &discoveryv1.Inventory{}, slack
		message := func() *discoveryv1.ClientMessage {
			return &discoveryv1.ClientMessage{Message: &discoveryv1.ClientMessage_Inventory{Inventory: chunk}}
		}
		for r := range refs {
			m := &discoveryv1.ResourceRef{TypeUrl: r.TypeURL, Name: r.Name.Name, Hash: r.Hash[:]}
			n := fieldSize(proto.Size(m))
			if size+n > MaxMessage && len(chunk.GetResources()) > 0 {
				if !yield(message()) {
					return
				}
				chunk, size = &discoveryv1.Inventory{}, slack
			}
			size += n
			chunk.Resources = append(chunk.Resources, m)
		}
		chunk.Last = true
		yield(message())
	}
}

// fieldSize returns the encoded size of an n-byte length-delimited field with a one-byte tag.
func fieldSize(n int) int { return 1 + protowire.SizeBytes(n) }
