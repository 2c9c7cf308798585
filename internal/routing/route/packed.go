package route

import (
	"slices"
	"unique"

	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/key"
)

// plainRules replaces rules that have no problem, warning or setting besides their backends.
// It needs a tenth of the memory of those rules.
type plainRules struct {
	count    int
	protocol httprule.Protocol
	backends []unique.Handle[key.Service]
}

// pack reduces the memory of a finished binding to a Gateway or ListenerSet.
func (b *binding) pack() {
	b.Packed, b.Compiled.Matches = httprule.Pack(b.Compiled.Matches), nil
	count, plain := b.Compiled.Plain()
	if !plain || !slices.Equal(b.Compiled.Referenced, b.Compiled.Backends) {
		return
	}
	b.Plain = plainRules{count, b.Compiled.Protocol, make([]unique.Handle[key.Service], len(b.Compiled.Backends))}
	for i, s := range b.Compiled.Backends {
		b.Plain.backends[i] = unique.Make(s)
	}
	b.Compiled = nil
}

// rules returns the rules of the binding, without the matches that are in Packed.
func (b *binding) rules() rules {
	if b.Compiled != nil {
		return *b.Compiled
	}
	backends := make([]key.Service, len(b.Plain.backends))
	for i, s := range b.Plain.backends {
		backends[i] = s.Value()
	}
	return rules{Set: httprule.PlainSet(b.Plain.protocol, b.Plain.count, backends), Referenced: backends}
}
