package ca

import (
	"encoding/hex"

	"aether.io/aether/internal/model/fleet"
)

// Trust returns the roots that this replica trusts and the CAs that it signs with. It is empty until
// a CA is loaded. Changed signals every change.
func (a *Authority) Trust() fleet.Trust {
	is := a.current()
	if is == nil {
		return fleet.Trust{}
	}
	id := hex.EncodeToString(is.keyID)
	return fleet.Trust{Roots: a.Roots().Fingerprints(), SignerKeyID: id, ServerKeyID: id}
}
