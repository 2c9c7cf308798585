package reconcile

import "aether.io/aether/internal/model/mesh"

// withDenials returns the grants of a controller of 0.2.0, less what the last known rules denied.
func withDenials(next, known *mesh.Rules) *mesh.Rules {
	if next == nil {
		return &mesh.Rules{}
	}
	return &mesh.Rules{Grants: next.Grants, Deny: known.Deny}
}
