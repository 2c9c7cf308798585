package top

import (
	"strings"
	"testing"

	"aether.io/aether/internal/process/inspect"
)

func TestRefusedPlaintextCallerIsShownByAddress(t *testing.T) {
	row := DenialRow{Flow: inspect.Flow{Address: "10.0.0.7", Peer: "shop/web", Port: 8081, TCP: true}, PerSecond: 2}
	const want = "10.0.0.7 (plaintext) shop/web:8081 TCP AccessPolicy Enforce 2.0"
	if got := strings.Join(row.cells(), " "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
