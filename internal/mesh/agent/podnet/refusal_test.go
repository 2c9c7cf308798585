package podnet

import (
	"log/slog"
	"net/netip"
	"strings"
	"testing"

	"aether.io/aether/internal/mesh/capture"
)

func TestRefusalLogIsBounded(t *testing.T) {
	var out strings.Builder
	var l refusalLog
	log := slog.New(slog.NewTextHandler(&out, nil))
	for i, step := range []struct{ ports, count, lines int }{{1, 5, 0}, {1, 5, 0}, {1, 6, 1}, {1, 7, 1}, {100, 8, maxLogged}} {
		counts := map[capture.Caller]uint64{}
		for port := range step.ports {
			counts[capture.Caller{Source: netip.MustParseAddr("192.0.2.1"), Port: uint16(port)}] = uint64(step.count)
		}
		l.add(log, counts)
		if got := strings.Count(out.String(), "client_address=192.0.2.1 destination_port="); got != step.lines {
			t.Fatalf("step %d: got %d lines, want %d", i, got, step.lines)
		}
	}
}
