//go:build unix

package handover

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"
)

func TestRetirement(t *testing.T) {
	gone, expected, failed := answer{noSuccessor: "gone"}, answer{}, answer{err: errTest}
	for name, c := range map[string]struct {
		first, later answer
		change       time.Duration // when the controller's answer changes
		successor    time.Duration // when another agent starts; 0 for never
		left         time.Duration // when the last pod has left the mesh
		exit         time.Duration // when the drain ends, to within 2 s
		retires      bool
	}{
		"no successor":                       {later: gone, left: 40 * time.Second, exit: 40 * time.Second, retires: true},
		"connections stay open":              {later: gone, left: time.Hour, exit: 2 * time.Minute, retires: true},
		"the pod is deleted":                 {later: expected},
		"the controller is down or older":    {later: failed},
		"the DaemonSet is recreated":         {first: gone, later: expected, change: 12 * time.Second, exit: 15 * time.Second},
		"it is recreated while pods leave":   {first: gone, later: expected, change: 28 * time.Second, left: time.Hour, exit: 30 * time.Second},
		"the controller stops too":           {first: gone, later: failed, change: 12 * time.Second, exit: 40 * time.Second},
		"it stops after its confirmation":    {first: gone, later: failed, change: 28 * time.Second, left: time.Hour, exit: 2 * time.Minute, retires: true},
		"an agent starts despite the answer": {later: gone, successor: 30 * time.Second, left: time.Hour, exit: 3 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := testNode(t.TempDir())
				h, start, reason := n.open(t, "a", 0), time.Now(), ""
				h.c.Envoy, h.c.Log, h.c.Timing = quietEnvoy{}, slog.New(slog.DiscardHandler), Timing{Drain: 3 * time.Minute}
				h.c.Facts = func(bool) Facts { return Facts{Enrolled: reason == "", Occupied: time.Since(start) < c.left} }
				h.c.Own = func(ctx context.Context) error { <-ctx.Done(); return nil }
				h.c.Retire = func(r string) { reason = r }
				h.c.NoSuccessor = func(context.Context) (string, error) {
					if time.Since(start) < c.change {
						return c.first.noSuccessor, c.first.err
					}
					return c.later.noSuccessor, c.later.err
				}
				defer func() { _ = h.release() }()
				h.Begin()
				for running := true; running; {
					if c.successor > 0 && time.Since(start) == c.successor {
						n.open(t, "b", 1)
					}
					if err := h.step(t.Context()); err != nil {
						t.Fatal(err)
					}
					select {
					case <-h.Done():
						running = false
					case <-time.After(pollInterval):
					}
				}
				if took := time.Since(start); took < c.exit || took > c.exit+2*time.Second {
					t.Errorf("the drain took %s, want %s", took, c.exit)
				}
				if got := h.State().Retiring; got != c.retires || (reason != "") != c.retires {
					t.Errorf("retiring = %t with reason %q, want %t", got, reason, c.retires)
				}
			})
		})
	}
}
