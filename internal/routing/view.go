package routing

import "aether.io/aether/internal/routing/translate"

// View gives read access to the intermediate results of a [Graph].
type View = translate.View

// Inspect calls read with a view that is valid until read returns. The call does not affect later deltas.
func (g *Graph) Inspect(read func(View)) { g.translator.Inspect(read) }
