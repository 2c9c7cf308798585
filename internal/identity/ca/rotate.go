package ca

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"aether.io/aether/internal/identity/svid"
)

// ErrReadOnly is returned for a rotation step that would have to write an externally managed CA.
var ErrReadOnly = errors.New("the CA is managed externally")

// Request is an operator's instruction, stored with the CA. It names the CAs that it applies to, so it
// has no effect on later rotations and need not be removed.
type Request struct {
	Replace string `json:"replace,omitempty"` // ID of a CA to rotate away from
	Now     bool   `json:"now,omitempty"`     // the key of that CA is compromised
	Target  string `json:"target,omitempty"`  // ID of the new CA of the rotation that Step applies to
	Step    Step   `json:"step,omitempty"`    // the step to reach without waiting for clients
}

// Info describes a CA.
type Info struct {
	ID       string    `json:"id"`    // hash of the certificate chain
	KeyID    string    `json:"keyId"` // authority key identifier of the certificates that it issues
	Root     string    `json:"root"`  // fingerprint of its root
	Subject  string    `json:"subject"`
	NotAfter time.Time `json:"notAfter"`
}

func (c *certificates) info() Info {
	return Info{
		ID: c.id, KeyID: hex.EncodeToString(c.keyID), Root: svid.NewBundle(c.root()).Fingerprints()[0],
		Subject: c.chain[0].Subject.String(), NotAfter: c.notAfter,
	}
}

// Rotation is a snapshot of the rotation state. Step is empty until a CA is loaded.
type Rotation struct {
	Serial   int64 // changes with every step
	Step     Step
	Since    time.Time // start of the step; zero if no rotation is known
	Target   Info      // the CA in use when idle, otherwise the new CA
	Previous []Info    // CAs to retire, oldest first
	Signer   Info      // the CA that signs SVIDs in this step
	Server   Info      // the CA that signs server certificates in this step
	Cuts     []Cut     // steps cut short in the current or last rotation
	RenewAt  time.Time // two thirds through the target's lifetime; zero if an operator supplied the target

	RootIsNew bool // clients need another root to verify the target
	// SameKeyID means that certificates of a previous CA have the target's key ID but do not verify with its
	// root, so client reports cannot show whether they are still in use.
	SameKeyID bool
	Writable  bool // the authority can generate and store a CA
	Staged    bool // the target is stored as next.crt, so retiring writes to the Store
	Published bool // the last attempt to publish the current roots succeeded

	Request    Request
	RequestErr error // why the stored request is ignored
}

// Rotation returns the state that this replica follows.
func (a *Authority) Rotation() Rotation {
	a.mu.Lock()
	v, published := a.view, a.published
	a.mu.Unlock()
	s := v.state
	r := Rotation{Serial: s.Serial, Step: s.Step, Since: s.Since, Cuts: s.Cuts, Writable: a.cfg.Updater != nil, Staged: v.staged}
	if s.Target == nil {
		return r
	}
	r.Target, r.RootIsNew, r.Published = s.Target.info(), s.rootIsNew(), published.Equal(v.roots)
	r.Signer, r.Server = r.Target, r.Target
	for _, c := range s.Previous {
		info := c.info()
		r.Previous = append(r.Previous, info)
		if c.id == s.Signer {
			r.Signer = info
		}
		if c.id == s.Server {
			r.Server = info
		}
		r.SameKeyID = r.SameKeyID || bytes.Equal(c.keyID, s.Target.keyID) && !svid.SameCA(c.root(), s.Target.root())
	}
	if s.Target.isGenerated() {
		r.RenewAt = s.Target.renewAt(a.cfg.Lifetime)
	}
	r.Request, r.RequestErr = parseRequest(v.request)
	return r
}

func parseRequest(text []byte) (Request, error) {
	var r Request
	if len(text) == 0 {
		return r, nil
	}
	if err := json.Unmarshal(text, &r); err != nil || r.Step != "" && !slices.Contains(Steps(), r.Step) {
		return Request{}, errors.New("the rotation request is malformed and is ignored; remove it, or repeat the aetherctl ca command")
	}
	return r, nil
}

// Begin generates a CA and starts a rotation to it. It returns ErrConflict if the state is no longer
// from. Only the leader calls it.
func (a *Authority) Begin(ctx context.Context, from Rotation) error {
	return a.transition(ctx, from, func(s state) error {
		next, err := create(a.cfg.TrustDomain, a.cfg.Lifetime, a.cfg.Now(), s.trusted()...)
		if err != nil {
			return err
		}
		m, replaced := a.stored.material, a.stored.current
		if !s.rotating() && a.stored.next != nil { // an earlier version of the Secret was restored
			m, replaced = a.stored.settled(), a.stored.next
		}
		m.NextCert, m.NextKey, m.NextReplaces = next.Cert, next.Key, []byte(replaced.id)
		if err := a.update(ctx, m); err != nil {
			return err
		}
		return a.reload(ctx)
	})
}

// Advance moves the rotation to its next step, recording cut unless it is nil. It returns ErrConflict if
// the state is no longer from. Only the leader calls it.
func (a *Authority) Advance(ctx context.Context, from Rotation, cut *Cut) error {
	return a.transition(ctx, from, func(s state) error {
		if !s.rotating() {
			return ErrConflict
		}
		s = s.advance(cut, a.cfg.Now())
		// The Store is written first. If the record is then not written, the step is repeated.
		if m := a.stored.settled(); !s.rotating() && !m.Equal(a.stored.material) && (a.stored.next != nil || a.cfg.Updater != nil) {
			if err := a.update(ctx, m); err != nil {
				return err
			}
		}
		if err := a.save(ctx, s); err != nil {
			return err
		}
		a.use(s)
		return nil
	})
}

// transition calls write with the stored state, provided that it is still from.
func (a *Authority) transition(ctx context.Context, from Rotation, write func(state) error) error {
	defer a.TriggerRefresh() // publishes the roots
	a.storage.Lock()
	defer a.storage.Unlock()
	if err := a.reload(ctx); err != nil {
		return err
	}
	s := a.current().state
	if s.Serial != from.Serial || s.Target.id != from.Target.ID {
		return ErrConflict
	}
	return write(s)
}

func (a *Authority) update(ctx context.Context, m Material) error {
	if a.cfg.Updater == nil {
		return ErrReadOnly
	}
	if err := a.cfg.Updater.Update(ctx, m); err != nil {
		return fmt.Errorf("store CA: %w", err)
	}
	return nil
}
