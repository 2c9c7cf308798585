package stage

import (
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy/wire"
)

// Replays reports whether one of the chains has [Chain.Replays].
func Replays(chains []Chain) bool {
	return slices.ContainsFunc(chains, func(c Chain) bool { return c.Replays })
}

// guardBuffer limits a buffer behind a replaying chain to the bodies that have a length. For other bodies, it would
// count some bytes twice and announce a wrong length.
func guardBuffer(chains []Chain) ([]Chain, error) {
	at := slices.IndexFunc(chains, func(c Chain) bool { return c.Stage == Buffer })
	if at < 0 || !Replays(chains) {
		return chains, nil
	}
	var p wire.Packer
	condition := p.HasHeader("length", "content-length", wire.MatcherRegex(`\d+`))
	if chains[at].condition != nil {
		own := &wire.Predicate{}
		p.Check(proto.Unmarshal(chains[at].condition, own))
		condition = wire.AllOf(condition, own)
	}
	guarded, err := chains[at].onlyIf(condition)
	guarded.Name += "/length"
	return slices.Replace(slices.Clone(chains), at, at+1, guarded), errors.Join(err, p.Err())
}
