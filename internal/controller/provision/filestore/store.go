// Package filestore persists the parameters that each Gateway was last served with, in standalone
// mode. In a cluster, the Gateway's Service records them. A broken parametersRef then neither takes
// the Gateway down nor resets it to defaults (ADR 0020).
//
// [Store.Update] receives parameters from the routing graph, [Store.Run] writes them to a file, and
// [Store.Prepend] feeds them back to the graph.
package filestore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// retry is the delay after a failed write.
const retry = time.Second

// Config configures a Store.
type Config struct {
	Path    string      // required; written with mode 0600, in a directory that must exist
	OnFault func(error) // required; receives the result of each write and must not block
}

// Store holds the last parameters of every Gateway. It is safe for concurrent use.
type Store struct {
	c    Config
	wake run.Signal // tells Run to write the file

	mu       sync.Mutex // guards the fields below
	entries  map[key.Name]served
	pending  map[key.Name]bool // changed since Prepend last returned them
	restored map[key.Name]bool // loaded from the file and not seen since; nil after the initial sync
}

// served is the stored entry for one Gateway.
type served struct {
	Gateway    string `json:"gateway"` // namespace/name
	Class      string `json:"class"`
	Parameters string `json:"parameters"` // JSON, as the routing graph encodes it
}

// New validates c and returns an empty Store.
func New(c Config) (*Store, error) {
	if c.Path == "" || c.OnFault == nil {
		return nil, errors.New("a Gateway parameter store needs a path and an OnFault callback")
	}
	return &Store{
		c: c, wake: run.NewSignal(), entries: map[key.Name]served{}, pending: map[key.Name]bool{}, restored: map[key.Name]bool{},
	}, nil
}

// Restore loads the file, if it exists. On error it still loads the readable entries. Call it before
// any other method.
func (r *Store) Restore() error {
	text, err := os.ReadFile(r.c.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read saved Gateway parameters: %w", err)
	}
	var list []served
	if err := json.Unmarshal(text, &list); err != nil {
		return fmt.Errorf("read saved Gateway parameters in %s: %w", r.c.Path, err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	var bad []error
	for _, s := range list {
		gw, err := gatewayOf(s)
		if err != nil {
			bad = append(bad, fmt.Errorf("read saved Gateway parameters in %s: %w", r.c.Path, err))
			continue
		}
		r.entries[gw], r.pending[gw], r.restored[gw] = s, true, true
	}
	return errors.Join(bad...)
}

func gatewayOf(s served) (key.Name, error) {
	k, err := object.ParseKey(string(object.Gateway) + "/" + s.Gateway)
	if err != nil || k.Namespace == "" {
		return key.Name{}, fmt.Errorf("%q is not the name of a Gateway", s.Gateway)
	}
	gw := key.NameOf(k)
	if _, err := infra.LastGoodChange(gw, s.Class, s.Parameters); err != nil {
		return key.Name{}, fmt.Errorf("parameters of %s: %w", gw, err)
	}
	return gw, nil
}

// Prepend inserts the entries that changed since the last call before changes. The graph falls back to
// them when a Gateway's parameters cannot be resolved. They have no effect on their own, so an empty
// batch stays empty.
func (r *Store) Prepend(changes []object.Change) []object.Change {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(changes) == 0 || len(r.pending) == 0 {
		return changes
	}
	out := make([]object.Change, 0, len(r.pending)+len(changes))
	for _, gw := range slices.SortedFunc(maps.Keys(r.pending), key.Name.Compare) {
		ch := object.Change{Key: gw.Object(infra.LastGoodKind), Implied: true}
		if s, there := r.entries[gw]; there {
			ch, _ = infra.LastGoodChange(gw, s.Class, s.Parameters) // already validated by Restore or the graph
		}
		out = append(out, ch)
	}
	clear(r.pending)
	return append(out, changes...)
}

// Update records changed parameters. A nil value means that Aether no longer serves the Gateway. Once
// the initial sync is complete, entries of Gateways that do not exist are dropped.
func (r *Store) Update(_ []object.Change, wanted map[key.Name]*infra.Spec, complete bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var changed bool
	put := func(gw key.Name, s served, there bool) {
		if old, was := r.entries[gw]; was == there && old == s {
			return
		}
		changed, r.pending[gw] = true, true
		if there {
			r.entries[gw] = s
		} else {
			delete(r.entries, gw)
		}
	}
	for gw, f := range wanted {
		delete(r.restored, gw)
		switch {
		case f == nil:
			put(gw, served{}, false)
		case !f.Keep:
			put(gw, served{Gateway: gw.String(), Class: f.Class, Parameters: f.Parameters}, true)
		}
	}
	if complete {
		for gw := range r.restored {
			put(gw, served{}, false)
		}
		r.restored = nil
	}
	if changed {
		r.wake.Send()
	}
}

// Rewrite schedules a write, for when the file may have been deleted.
func (r *Store) Rewrite() { r.wake.Send() }

// Run writes the file after each change until ctx is done. Changes not yet written by then are lost.
func (r *Store) Run(ctx context.Context) error {
	var again <-chan time.Time // nil unless a retry is pending
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-r.wake:
		case <-again:
		}
		again = nil
		err := r.save()
		if r.c.OnFault(err); err != nil {
			again = time.After(retry)
		}
	}
}

func (r *Store) save() error {
	r.mu.Lock()
	list := make([]served, 0, len(r.entries))
	for _, gw := range slices.SortedFunc(maps.Keys(r.entries), key.Name.Compare) {
		list = append(list, r.entries[gw])
	}
	r.mu.Unlock()
	text, err := json.MarshalIndent(list, "", " ")
	if err != nil {
		return fmt.Errorf("encode Gateway parameters: %w", err)
	}
	return atomicfile.Write(r.c.Path, append(text, '\n'), 0o600)
}
