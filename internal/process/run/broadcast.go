package run

import "sync"

// Broadcast wakes every goroutine that waits for the next change of some state. The zero value is ready
// for use.
type Broadcast struct {
	mu   sync.Mutex
	next chan struct{} // nil if Next was not called since the last Send
}

// Next returns a channel that the next Send closes. To miss no change, call it before reading the state,
// or while holding the state's lock.
func (b *Broadcast) Next() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == nil {
		b.next = make(chan struct{})
	}
	return b.next
}

// Send wakes the current waiters. It never waits for them.
func (b *Broadcast) Send() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next != nil {
		close(b.next)
		b.next = nil
	}
}
