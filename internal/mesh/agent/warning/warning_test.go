package warning

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"
)

func TestWarningsAreLimitedPerNamespaceAndReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(nil, slog.New(slog.DiscardHandler))
		for round := 1; round <= 2; round++ {
			for _, name := range []string{"a", "b"} {
				s.Warn(Pod{Namespace: "shop", Name: name}, "First", "")
				s.Warn(Pod{Namespace: "shop", Name: name}, "Second", "")
				s.Warn(Pod{Namespace: "web", Name: name}, "First", "")
			}
			if len(s.queue) != 3*round {
				t.Errorf("round %d: %d warnings are queued, want %d", round, len(s.queue), 3*round)
			}
			time.Sleep(interval)
		}
	})
}
