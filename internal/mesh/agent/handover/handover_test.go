//go:build unix

package handover

import (
	"context"
	"log/slog"
	"testing"
)

// quietEnvoy is an Envoy without connections.
type quietEnvoy struct{}

func (quietEnvoy) StopDraining(context.Context) error       { return nil }
func (quietEnvoy) StartDraining(context.Context) error      { return nil }
func (quietEnvoy) Connections(context.Context) (int, error) { return 0, nil }

func TestASettledOwnerVisitsNoPods(t *testing.T) {
	n := testNode(t.TempDir())
	h := n.open(t, "a", 0)
	var visited bool
	var down error
	h.c.Envoy, h.c.Log = quietEnvoy{}, slog.New(slog.DiscardHandler)
	h.c.Facts = func(bool) Facts { visited = true; return Facts{Enrolled: true} }
	h.c.Down = func() error { return down }
	h.c.Own = func(ctx context.Context) error { <-ctx.Done(); return nil }
	t.Cleanup(func() { _ = h.release() })
	step := func(when string, visits, prepared bool) {
		t.Helper()
		visited = false
		if err := h.step(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := h.board.read(h.slot).Prepared; visited != visits || got != prepared {
			t.Errorf("%s: visits the pods = %t, prepared = %t; want %t, %t", when, visited, got, visits, prepared)
		}
	}
	step("before the takeover", true, true)
	step("until all pods are served", true, true)
	step("alone", false, true)
	down = errTest
	step("alone, without Envoy", false, false)
	down = nil
	step("alone, after Envoy's restart", false, true)
	successor := n.open(t, "b", 1)
	step("with a successor", true, true)
	if err := h.board.write(1, status{Stopping: true}); err != nil {
		t.Fatal(err)
	}
	step("with a draining agent", false, true)
	_ = successor.Close()
	step("alone again", false, true)
	h.Begin()
	step("while stopping", true, true)
}
