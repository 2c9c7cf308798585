package capture

import (
	"slices"

	"aether.io/aether/internal/model/mesh"
)

func (t *Table) noteRevoked(have, want content) {
	for _, g := range have.plaintext {
		if !slices.Contains(want.plaintext, g) && !slices.Contains(t.revoked, g) {
			t.revoked = append(t.revoked, g)
		}
	}
}

// TakeRevoked returns the grants that were removed from the table since the last call, including those that
// another agent wrote. Their connections are still open.
func (t *Table) TakeRevoked() mesh.Plaintext {
	revoked := t.revoked
	t.revoked = nil
	return revoked
}
