package handover

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"aether.io/aether/internal/mesh/cni"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/internal/process/filelock"
)

var errNoSlot = fmt.Errorf(`%d agents already run on this node; wait until one has drained, or run "aetherctl mesh end-drain"`, mesh.Slots)

// board is the directory that the agents of a node share, which is that of the CNI socket. Each slot has a
// lock, which its agent holds while it runs, and a status file, which remains afterwards.
type board struct{ dir string }

func boardOf(socket string) board { return board{filepath.Dir(socket)} }

func (b board) path(slot mesh.Slot, extension string) string {
	return filepath.Join(b.dir, fmt.Sprintf("slot-%d.%s", slot, extension))
}

// lock returns the slot's open lock file. The error wraps filelock.ErrLocked if the slot is in use.
func (b board) lock(slot mesh.Slot) (*os.File, error) {
	f, err := os.OpenFile(b.path(slot, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := filelock.Try(f); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", f.Name(), err), f.Close())
	}
	return f, nil
}

// inUse reports whether an agent holds a slot. The shared lock keeps two such checks from seeing each other.
func (b board) inUse(slot mesh.Slot) bool {
	f, err := os.Open(b.path(slot, "lock"))
	if err != nil {
		return false
	}
	defer f.Close()
	return errors.Is(filelock.TryShared(f), filelock.ErrLocked)
}

// read returns the zero status for a slot that was never used, or whose file is damaged.
func (b board) read(slot mesh.Slot) status {
	var s status
	if data, err := os.ReadFile(b.path(slot, "json")); err != nil || json.Unmarshal(data, &s) != nil {
		return status{}
	}
	return s
}

func (b board) write(slot mesh.Slot, s status) error {
	data, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return atomicfile.Write(b.path(slot, "json"), data, 0o600)
}

// peers returns the statuses of the running agents in the other slots.
func (b board) peers(own mesh.Slot) []status {
	var peers []status
	for slot := range mesh.Slots {
		if slot != own && b.inUse(slot) {
			peers = append(peers, b.read(slot))
		}
	}
	return peers
}

// assignment is an agent pod's slot. It outlives the agent's process, because Envoy keeps listening there.
type assignment struct {
	Slot     mesh.Slot `json:"slot"`
	Sequence uint64    `json:"sequence"`
}

// candidates returns the slots that a new agent pod may take, least recently used first. The most recent
// slot can be unlocked while its Envoy still listens, because the process of its agent is restarting.
func (b board) candidates(socket string) []assignment {
	var all []assignment
	for slot := range mesh.Slots {
		all = append(all, assignment{slot, b.read(slot).Sequence})
	}
	slices.SortStableFunc(all, func(x, y assignment) int { return cmp.Compare(x.Sequence, y.Sequence) })
	next := all[len(all)-1].Sequence + 1
	for i := range all {
		all[i].Sequence = next
	}
	if lock, err := cni.Lock(socket); err == nil {
		_ = lock.Close()
	} else if !slices.ContainsFunc(b.peers(mesh.Slots), func(p status) bool { return p.Serving }) {
		// The owner may be an agent without slots, which listens on the ports of slot 0.
		all = slices.DeleteFunc(all, func(a assignment) bool { return a.Slot == 0 })
	}
	return all
}

// claim locks the slot that stateFile names. If that file is missing, it takes a free slot and records it.
func (b board) claim(socket, stateFile string) (assignment, *os.File, error) {
	if err := errors.Join(os.MkdirAll(b.dir, 0o700), os.MkdirAll(filepath.Dir(stateFile), 0o700)); err != nil {
		return assignment{}, nil, err
	}
	data, err := os.ReadFile(stateFile)
	if err == nil {
		var saved assignment
		if err := json.Unmarshal(data, &saved); err != nil || saved.Slot >= mesh.Slots {
			return saved, nil, fmt.Errorf("%s is damaged; delete this agent's pod", stateFile)
		}
		lock, err := b.lock(saved.Slot)
		return saved, lock, err
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return assignment{}, nil, err
	}
	for _, a := range b.candidates(socket) {
		lock, err := b.lock(a.Slot)
		if errors.Is(err, filelock.ErrLocked) {
			continue
		}
		if err != nil {
			return a, nil, err
		}
		if data, err = json.Marshal(a); err == nil {
			err = atomicfile.Write(stateFile, data, 0o600)
		}
		if err != nil {
			return a, nil, errors.Join(err, lock.Close())
		}
		return a, lock, nil
	}
	return assignment{}, nil, errNoSlot
}

// Remove deletes the files that the agents of a node left next to the CNI socket. It fails if an agent runs.
func Remove(socket string) error {
	b := boardOf(socket)
	if peers := b.peers(mesh.Slots); len(peers) > 0 {
		return fmt.Errorf("another aether-agent runs on this node, in pod %s", peers[0].Pod)
	}
	var errs []error
	for slot := range mesh.Slots {
		errs = append(errs, os.RemoveAll(b.path(slot, "json")), os.RemoveAll(b.path(slot, "lock")))
	}
	return errors.Join(errs...)
}
