package delta

import (
	"bytes"
	"time"

	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/xds/kind"
)

// Envoy keeps each replaced version of a listener for its drain time, even if no connection drains. Many new
// certificates in a row would therefore fill its heap (ADR 0089).
const (
	// The memory that a replaced listener holds, for each byte of its encoding and for each filter chain.
	copyBytesPerByte  = 2
	copyBytesPerChain = 4_500

	// minPacedBytes is the smallest copy whose listener can be delayed. It has about 200 filter chains.
	minPacedBytes = 1 << 20
)

// paceListeners returns the items that can be sent now, and delays the others. It is a leaky bucket: half of
// the budget is available at once, and the other half over the drain time.
func (b *Tracker) paceListeners(items []item) []item {
	s := &b.kinds[kind.Listeners]
	var ready []item
	for _, i := range items {
		live := s.entries[i.name].live
		size := int64(0)
		if b.CopyBudget > 0 && live != nil && s.have[i.name] == live.Hash {
			size = copySize(live)
		}
		_, due := s.due[i.name]
		delete(s.due, i.name)
		hasRoom := size <= b.CopyBudget-b.shortfall && (due || b.copies < b.budget()/2)
		if size >= minPacedBytes && !hasRoom && b.canWait(live, i.res) {
			s.delayed[i.name] = struct{}{}
			continue
		}
		b.copies = min(b.copies+size, b.budget()) // Envoy frees any amount within the drain time
		ready = append(ready, i)
	}
	return ready
}

func copySize(listener *resource.Resource) int64 {
	l, _ := kind.ParseListener(listener.Payload)
	return int64(copyBytesPerByte*len(listener.Payload) + copyBytesPerChain*len(l.Chains))
}

// canWait reports whether a listener update may be delayed while there is no room for its copy. A change of existing settings
// never waits, because it could tighten a check. Hosts that move between chains fail while they wait, because their
// routes move at once. They therefore have a reserve that new certificates cannot use.
func (b *Tracker) canWait(old, next *resource.Resource) bool {
	from, _ := kind.ParseListener(old.Payload)
	to, _ := kind.ParseListener(next.Payload)
	removed := make(map[string][]byte, len(from.Chains))
	for _, chain := range from.Chains {
		removed[kind.ChainName(chain)] = chain
	}
	adds, moves := false, false
	for _, chain := range to.Chains {
		name := kind.ChainName(chain)
		was, existed := removed[name]
		if existed && !bytes.Equal(was, chain) {
			return false
		}
		adds = adds || !existed
		moves = moves || !existed && !envoy.OnlyAddsCertificate(chain)
		delete(removed, name)
	}
	onlyNewCertificates := adds && !moves && len(removed) == 0
	usesReserve := !onlyNewCertificates && b.copies < b.budget()/4*3
	from.FilterChainMatcher = to.GetFilterChainMatcher() // it changes with every host
	return !usesReserve && proto.Equal(from.Listener, to.Listener)
}

// SetFreeHeap lowers the budget to the bytes that Envoy can allocate before it refuses connections.
func (b *Tracker) SetFreeHeap(free int64) {
	b.shortfall = max(b.CopyBudget-free, 0)
	b.copies = min(b.copies, b.budget())
}

// budget has a floor, so that the bucket of a full Envoy still empties.
func (b *Tracker) budget() int64 { return max(b.CopyBudget-b.shortfall, minPacedBytes) }

// IsPacing reports whether Envoy may still hold replaced listeners or a listener waits, so that Elapse must be called.
func (b *Tracker) IsPacing() bool { return b.copies > 0 || b.HasDelayed() }

// Elapse accounts for the passing of time, and requeues the delayed listeners once there is room.
func (b *Tracker) Elapse(d, drainTime time.Duration) {
	freed := int64(float64(b.budget()/2) * d.Seconds() / max(drainTime.Seconds(), 1))
	b.copies = max(0, b.copies-freed)
	if b.copies >= b.budget()/2 {
		return
	}
	s := &b.kinds[kind.Listeners]
	for name := range s.delayed {
		s.due[name] = struct{}{}
		s.touch(name, false)
	}
}

// HasDelayed reports whether a listener waits until Envoy has freed replaced ones.
func (b *Tracker) HasDelayed() bool { return len(b.kinds[kind.Listeners].delayed) > 0 }
