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
// [Tracker.CopyBudget] is available at once, and the other half over the drain time.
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
		if !due && size >= minPacedBytes && b.mustWait(live, i.res) {
			s.delayed[i.name] = struct{}{}
			continue
		}
		b.copies = min(b.copies+size, b.CopyBudget) // Envoy frees any amount within the drain time
		ready = append(ready, i)
	}
	return ready
}

func copySize(listener *resource.Resource) int64 {
	l, _ := kind.ParseListener(listener.Payload)
	return int64(copyBytesPerByte*len(listener.Payload) + copyBytesPerChain*len(l.Chains))
}

// mustWait reports whether there is no room for the copy that a listener update leaves. A change of existing settings
// never waits, because it could tighten a check. Hosts that move between chains fail while they wait, because their
// routes move at once. They therefore have a reserve that new certificates cannot use.
func (b *Tracker) mustWait(old, next *resource.Resource) bool {
	if b.copies < b.CopyBudget/2 {
		return false
	}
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
	usesReserve := !onlyNewCertificates && b.copies < b.CopyBudget/4*3
	from.FilterChainMatcher = to.GetFilterChainMatcher() // it changes with every host
	return !usesReserve && proto.Equal(from.Listener, to.Listener)
}

// HasCopies reports whether Envoy may still hold replaced listeners, so that Elapse must be called.
func (b *Tracker) HasCopies() bool { return b.copies > 0 }

// Elapse accounts for the passing of time, and requeues the delayed listeners once there is room.
func (b *Tracker) Elapse(d, drainTime time.Duration) {
	freed := int64(float64(b.CopyBudget/2) * d.Seconds() / max(drainTime.Seconds(), 1))
	b.copies = max(0, b.copies-freed)
	if b.copies >= b.CopyBudget/2 {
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
