package ca

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"aether.io/aether/internal/process/logkey"
)

// deletionGrace is how long a deleted CA stays absent, so that an operator can delete it and create another.
const deletionGrace = 10 * time.Second

// ErrRetired means that the Store holds a CA that a rotation has replaced.
var ErrRetired = errors.New("the stored CA was retired by an earlier rotation, and may come from a backup")

// restoreDeleted writes the CA in use back to an empty Store. Until that is due, and for an externally
// managed CA, it returns absent. It also does for a CA that is not valid yet, which an operator deletes in order to
// replace it. The caller must hold storage.
func (a *Authority) restoreDeleted(ctx context.Context, absent error) (Material, error) {
	now := a.cfg.Now()
	if a.absentSince.IsZero() {
		a.absentSince = now
	}
	if err := a.stored.current.checkStart(now); err != nil {
		return Material{}, fmt.Errorf("%w; the loaded %w", absent, err)
	}
	if a.cfg.Updater == nil || now.Sub(a.absentSince) < deletionGrace {
		return Material{}, absent
	}
	m := a.stored.material
	m.Version = ""
	switch err := a.cfg.Store.Create(ctx, m); {
	case err == nil:
		a.reportRestored("the CA was deleted, so the controller has stored the CA in use again")
	case !errors.Is(err, ErrExists): // otherwise another replica was faster
		return Material{}, fmt.Errorf("%w; write it back: %w", absent, err)
	}
	return a.cfg.Store.Load(ctx)
}

// retiredIn returns the CA in s that must not come back, or nil. The caller must hold storage.
func (a *Authority) retiredIn(s *stored) *issuer {
	if a.stored == nil {
		return nil
	}
	retired, target := a.current().state.Retired, s.target()
	request, _ := parseRequest(a.stored.material.Request) // Rotation reports a malformed request
	compromised := request.Now && request.Replace == target.id && target.id != a.stored.target().id
	switch {
	case compromised, slices.Contains(retired, target.id):
		return target
	case a.cfg.Updater != nil && slices.Contains(retired, s.current.id): // a replica that starts would trust it
		return s.current
	}
	return nil
}

// replaceRetired writes the CA in use over the given version of the Store, which holds a retired CA. The
// caller must hold storage.
func (a *Authority) replaceRetired(ctx context.Context, version string, retired *issuer) error {
	found := fmt.Errorf("%w (key %x)", ErrRetired, retired.keyID)
	if a.cfg.Updater == nil {
		return fmt.Errorf("%w; store the current CA or a new one", found)
	}
	m := a.stored.material
	m.Version = version
	if err := a.update(ctx, m); err != nil {
		return fmt.Errorf("%w; %w", found, err)
	}
	note := found.Error() + "; the controller has stored the CA in use again"
	if a.current().state.rotating() {
		note += "; repeat the last aetherctl ca command"
	}
	a.reportRestored(note)
	return nil
}

func (a *Authority) reportRestored(note string) {
	a.cfg.Log.Warn("CA restored", logkey.Reason, note)
	if a.cfg.OnRestored != nil {
		a.cfg.OnRestored(note)
	}
}
