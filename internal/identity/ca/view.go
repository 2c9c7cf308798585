package ca

import (
	"crypto"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
)

// view is a rotation state combined with the keys that this replica has. It is immutable.
type view struct {
	state  state
	roots  svid.Bundle
	signer *issuer // nil if no CA is loaded, or while this replica must not sign
	server *issuer // nil if no CA is loaded
	// keys holds the available keys of the trusted CAs. The first one encrypts. The key of a CA that is no
	// longer in the Store survives only here.
	keys    []crypto.Signer
	staged  bool   // the target is stored as the next CA
	request []byte // see Material.Request
}

// next returns the view for s, carrying over the keys that are still needed.
func (v *view) next(s state, stored *stored, bundleRefresh time.Duration, now time.Time) *view {
	target := stored.target()
	n := &view{state: s, roots: v.roots, staged: stored.next != nil, request: stored.material.Request}

	// Data is encrypted with a key that is in the Store and will stay there during the step.
	n.keys = []crypto.Signer{target.key}
	if s.Step.Before(StepSwitch) {
		n.keys = []crypto.Signer{stored.current.key}
	}
	for _, c := range s.trusted() {
		known := append([]crypto.Signer{target.key, stored.current.key}, v.keys...)
		if i := slices.IndexFunc(known, c.certifies); i >= 0 && !slices.ContainsFunc(n.keys, c.certifies) {
			n.keys = append(n.keys, known[i])
		}
	}

	n.signer, n.server = n.issuer(s.Signer, target, now), n.issuer(s.Server, target, now)
	// Peers reject an SVID of the new CA until they have its root. A replica without the previous key leaves
	// signing to the others, but only until the kubelets have delivered the root, so that a rolling update
	// cannot stall.
	if old := s.find(s.Signer); old != nil && n.signer.id != old.id && !old.expired(now) && s.rootIsNew() && now.Before(s.Since.Add(bundleRefresh)) {
		n.signer = nil
	}

	var roots svid.Bundle
	for _, c := range s.trusted() {
		if !c.expired(now) {
			roots = roots.With(c.root())
		}
	}
	if !roots.IsZero() { // clients reject an empty bundle
		n.roots = roots
	}
	return n
}

// issuer returns the CA with the given ID, or the target if that CA has expired or its key is missing.
func (v *view) issuer(id string, target *issuer, now time.Time) *issuer {
	if c := v.state.find(id); c != nil && !c.expired(now) {
		if i := slices.IndexFunc(v.keys, c.certifies); i >= 0 {
			return &issuer{c, v.keys[i]}
		}
	}
	return target
}

// differs reports whether callers of Authority.Changed must be notified.
func (v *view) differs(o *view) bool {
	return v.state.Serial != o.state.Serial || v.staged != o.staged || !v.roots.Equal(o.roots) || !sameIssuer(v.signer, o.signer) || !sameIssuer(v.server, o.server)
}

func sameIssuer(a, b *issuer) bool { return a == b || a != nil && b != nil && a.id == b.id }

func (v *view) usableSigner(now time.Time) (*issuer, error) {
	if v.signer == nil && v.server != nil {
		return nil, fmt.Errorf("%w: this replica started during a CA rotation and lacks the previous key; it signs once clients trust the new CA", svid.ErrUnusable)
	}
	return usable(v.signer, now)
}

// Trust returns the roots that this replica trusts and the CAs that it signs with. It is empty until
// a CA is loaded. Changed signals every change.
func (a *Authority) Trust() fleet.Trust {
	v := a.current()
	if v.server == nil {
		return fleet.Trust{}
	}
	t := fleet.Trust{Roots: v.roots.Fingerprints(), ServerKeyID: hex.EncodeToString(v.server.keyID)}
	if v.signer != nil {
		t.SignerKeyID = hex.EncodeToString(v.signer.keyID)
	}
	return t
}
