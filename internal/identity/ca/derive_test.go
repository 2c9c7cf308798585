package ca_test

import (
	"bytes"
	"crypto/elliptic"
	"errors"
	"testing"

	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/svid"
)

func TestDerivedKeyDependsOnlyOnCAAndPurpose(t *testing.T) {
	none, err := ca.New(ca.Config{Store: fixed{}, TrustDomain: domain(t)})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := none.Derive("p"); !errors.Is(err, svid.ErrUnusable) {
		t.Errorf("without a CA: %v", err)
	}
	one, other := makeCA(t, nil, newKey(t, elliptic.P256()), nil).material(t), makeCA(t, nil, newKey(t, elliptic.P384()), nil).material(t)
	derive := func(m ca.Material, purpose string) []byte {
		t.Helper()
		a, _ := start(t, ca.Config{Store: fixed{m}, TrustDomain: domain(t)})
		waitReady(t, a)
		keys, err := a.Derive(purpose)
		if err != nil || len(keys) != 1 || len(keys[0]) != 32 {
			t.Fatalf("%d keys, %v", len(keys), err)
		}
		return keys[0]
	}
	want := derive(one, "p")
	if !bytes.Equal(want, derive(one, "p")) {
		t.Error("two replicas have different keys")
	}
	if bytes.Equal(want, derive(one, "q")) || bytes.Equal(want, derive(other, "p")) {
		t.Error("another purpose, or another CA, has the same key")
	}
}
