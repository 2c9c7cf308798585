//go:build unix

package handover

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/mesh/cni"
	"aether.io/aether/internal/model/mesh"
)

// testNode is the directory of a node.
type testNode string

func (n testNode) socket() string { return filepath.Join(string(n), "run", "cni.sock") }

func (n testNode) config(pod string) Config {
	return Config{Pod: pod, Socket: n.socket(), StateFile: filepath.Join(string(n), pod, "slot.json"), Log: slog.New(slog.DiscardHandler)}
}

func (n testNode) open(t *testing.T, pod string, want mesh.Slot) *Coordinator {
	t.Helper()
	h, err := Open(t.Context(), n.config(pod))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = h.Close() })
	if h.Slot() != want {
		t.Fatalf("pod %s has slot %d, want %d", pod, h.Slot(), want)
	}
	return h
}

func TestSlots(t *testing.T) {
	n := testNode(t.TempDir())
	_ = n.open(t, "a", 0).Close() // the process restarts, and its Envoy keeps the ports
	b, a, c := n.open(t, "b", 1), n.open(t, "a", 0), n.open(t, "c", 2)
	if _, _, err := a.board.claim(n.socket(), n.config("d").StateFile); err == nil || !strings.Contains(err.Error(), "3 agents already run") {
		t.Errorf("the fourth agent got the error %v", err)
	}
	_ = b.Close()
	d := n.open(t, "d", 1)
	if !d.state.self.outranks(c.state.self) || !c.state.self.outranks(a.state.self) {
		t.Errorf("the sequence does not follow the order of the pods: %v", a.board.peers(mesh.Slots))
	}

	if Remove(n.socket()) == nil {
		t.Error("Remove succeeded while agents run")
	}
	_, _, _ = a.Close(), c.Close(), d.Close()
	if err := Remove(n.socket()); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(a.board.path(1, "json")); err == nil {
		t.Error("Remove left a status file")
	}
}

func TestAnAgentWithoutHandoverDoesNotBlockTheRollout(t *testing.T) {
	n := testNode(t.TempDir())
	old, err := cni.Lock(n.socket())
	if err != nil {
		t.Fatal(err)
	}
	defer old.Close()
	h := n.open(t, "new", 1)
	if err := h.acquire(t.Context(), start); err != nil || h.state.isOwner() {
		t.Fatalf("error = %v, owner = %t", err, h.state.isOwner())
	}
	if h.state.observe(Facts{Unserved: errTest}, nil, start); h.state.unready() == nil {
		t.Error("the agent is ready before it listens in all pods")
	}
	if h.state.observe(Facts{}, nil, start); h.state.unready() != nil {
		t.Errorf("the prepared agent is not ready: %v", h.state.unready())
	}
}

func TestAFourthAgentWaitsForASlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := testNode(t.TempDir())
		oldest := n.open(t, "a", 0)
		n.open(t, "b", 1)
		n.open(t, "c", 2)
		if _, err := Open(t.Context(), n.config("d")); !errors.Is(err, errNoSlot) {
			t.Errorf("got %v while no drain ends", err)
		}
		time.AfterFunc(slotTimeout/2, func() { _ = oldest.Close() })
		n.open(t, "d", 0)
	})
}
