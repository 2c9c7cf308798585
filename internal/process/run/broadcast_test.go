package run_test

import (
	"testing"

	"aether.io/aether/internal/process/run"
)

func TestBroadcastWakesOnlyEarlierWaiters(t *testing.T) {
	woken := func(c <-chan struct{}) bool {
		select {
		case <-c:
			return true
		default:
			return false
		}
	}
	var b run.Broadcast
	for round := range 2 {
		b.Send()
		first, second := b.Next(), b.Next()
		if woken(first) || woken(second) {
			t.Fatalf("round %d: an earlier Send woke a waiter", round)
		}
		b.Send()
		if !woken(first) || !woken(second) {
			t.Fatalf("round %d: Send left a waiter asleep", round)
		}
	}
}
