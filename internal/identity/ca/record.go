package ca

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"fmt"

	"aether.io/aether/internal/identity/svid"
)

// recordPurpose is the derivation label of the key that signs records.
const recordPurpose = "aether.io/ca-rotation/v1"

// Record is the stored rotation state. Nothing in it is trusted without a valid signature.
type Record struct {
	Text    []byte // empty if there is no state
	UID     string // identifies the object that holds Text, and cannot be chosen by its writer; empty if the object does not exist
	Version string // precondition for writes
}

// RecordStore shares the rotation state between replicas. The Publisher creates its object, and
// others may be able to write to it. Writes return ErrConflict if the object has changed since old was loaded.
type RecordStore interface {
	Load(ctx context.Context) (Record, error)
	// Save replaces the text in an existing object.
	Save(ctx context.Context, old Record, text []byte) error
	// Recreate replaces the object by one with a new UID.
	Recreate(ctx context.Context, old Record, text []byte, roots svid.Bundle) error
}

// noRecords is a RecordStore that stores nothing.
type noRecords struct{}

func (noRecords) Load(context.Context) (Record, error)                        { return Record{UID: "none"}, nil }
func (noRecords) Save(context.Context, Record, []byte) error                  { return nil }
func (noRecords) Recreate(context.Context, Record, []byte, svid.Bundle) error { return nil }

// signedState is the format of Record.Text.
type signedState struct {
	State     json.RawMessage `json:"state"`
	Signature []byte          `json:"signature"`
}

// signature computes an HMAC with a key derived from the CA's key. Every verifier has that key.
func signature(by *issuer, uid string, state []byte) ([]byte, error) {
	key, err := derive(by.key, recordPurpose)
	if err != nil {
		return nil, err
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(uid + "\x00"))
	mac.Write(state)
	return mac.Sum(nil), nil
}

// signRecord encodes s. The signature is valid only in the object with the given UID, or in any object if
// uid is empty.
func signRecord(s state, by *issuer, uid string) ([]byte, error) {
	text, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	sum, err := signature(by, uid, text)
	if err != nil {
		return nil, err
	}
	return json.Marshal(signedState{text, sum})
}

// openRecord returns the state in r, or nil unless target signed it for itself.
func openRecord(r Record, target *issuer) *state {
	var signed signedState
	if json.Unmarshal(r.Text, &signed) != nil {
		return nil
	}
	for _, uid := range []string{r.UID, ""} {
		if sum, err := signature(target, uid, signed.State); err != nil || !hmac.Equal(sum, signed.Signature) {
			continue
		}
		var s state
		if json.Unmarshal(signed.State, &s) == nil && s.Target != nil && s.Target.id == target.id {
			return &s
		}
	}
	return nil
}

// save writes s over the record that was last read. The caller must hold storage.
//
// A state that trusts previous CAs is signed for the current object only, and the end of a rotation
// recreates the object. A replayed record therefore cannot bring back a retired root, not even for a
// replica that has just started.
func (a *Authority) save(ctx context.Context, s state) error {
	if a.record.UID == "" { // only the leader creates the object, so that Recreate has no competitor
		return ErrConflict
	}
	uid, target := "", a.stored.target()
	if s.rotating() {
		uid = a.record.UID
	}
	text, err := signRecord(s, target, uid)
	switch {
	case err != nil:
	case s.rotating():
		err = a.cfg.Records.Save(ctx, a.record, text)
	default:
		err = a.cfg.Records.Recreate(ctx, a.record, text, svid.NewBundle(target.root()))
	}
	if err != nil {
		return fmt.Errorf("save CA rotation state: %w", err)
	}
	return nil
}
