package reconcile

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"time"

	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/internal/process/logkey"
)

// restore loads the node's sandboxes, and the progress of their pods. The progress has the lifetime of
// Envoy's pod. Without it, each sandbox starts over and keeps its rules until Envoy listens in it.
// Damaged and outdated files stay until the agent owns the node.
func (r *Reconciler) restore(ctx context.Context) error {
	sandboxes, _, err := r.c.Sandboxes.List()
	if err != nil {
		return fmt.Errorf("restore sandboxes: %w", err)
	}
	saved := r.load()
	boot, err := bootTime()
	if err != nil {
		r.c.Log.Warn("cannot read the node's boot time", logkey.Error, err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	for uid, s := range saved {
		s.State, s.SandboxID, s.EgressListening = lifecycle.Deleted(now), "", false
		r.pod(uid, now).progress = s
	}
	for _, b := range sandboxes {
		p, s := r.pod(b.Pod.UID, now), saved[b.Pod.UID]
		gone := errors.Is(b.NetNS.Verify(), netns.ErrGone)
		switch {
		case !gone && s.SandboxID == b.ID && slices.Contains(lifecycle.Phases(), s.State.Phase):
			r.attach(ctx, b, s.State, now).EgressListening = s.EgressListening
		case !gone && p.worker == nil:
			r.attach(ctx, b, recordedState(b, now), now)
		case p.worker == nil:
			p.Namespace, p.Name, p.StaleIPs = b.Pod.Namespace, b.Pod.Name, b.IPs
			p.StaleSince = max(p.StaleSince, goneBy(b.Since, boot, now).Unix())
		}
	}
	return nil
}

func (r *Reconciler) load() map[string]progress {
	var saved map[string]progress
	data, err := os.ReadFile(r.c.StateFile)
	if err == nil {
		err = json.Unmarshal(data, &saved)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.c.Log.Warn("discarded the damaged state of the pods", logkey.Path, r.c.StateFile, logkey.Error, err)
		return nil
	}
	for uid, s := range saved {
		if !s.Egress.IsEnforced() { // 0.3.0 also proxied the connections of an audit
			s.Egress = s.Egress.Next(nil)
			saved[uid] = s
		}
		if a := s.Access; a.IsRestricted() && a.Rules == nil { // 0.2.0 stored only the grants
			a.Rules = &mesh.Rules{}
			for _, g := range a.Grants {
				a.Rules.Grants = append(a.Rules.Grants, g.Grant)
			}
		}
	}
	return saved
}

// save persists the progress of the pods if it has changed.
func (r *Reconciler) save() {
	all := make(map[string]*progress, len(r.pods))
	for uid, p := range r.pods {
		all[uid] = &p.progress
	}
	data, err := json.Marshal(all)
	if err == nil && bytes.Equal(data, r.saved) {
		return
	}
	if err == nil {
		err = atomicfile.Write(r.c.StateFile, data, 0o600)
	}
	if err == nil {
		r.saved = data
	}
	if r.saveError.Changed(err) && err != nil {
		r.c.Log.Error("cannot persist the state of the pods", logkey.Error, err)
	}
}
