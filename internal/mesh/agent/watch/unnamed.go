package watch

import (
	"slices"

	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
)

// passedUnnamed reports whether a hostname of an enforced policy has allowed a destination whose DNS answer is older
// than the watch. pooled means that a connection from before the watch was still open.
func passedUnnamed(e *mesh.Egress, o observe.Outside, pooled bool) bool {
	hasNameAtPort := func(d mesh.Outside) bool { return d.IsName() && (d.Port == 0 || d.Port == uint32(o.Address.Port())) }
	return pooled && len(o.Names) == 0 && slices.ContainsFunc(e.Allow, hasNameAtPort)
}
