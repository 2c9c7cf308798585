package auth

import (
	"errors"

	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/wire"
)

// HasAlternatives reports whether the policy has several checks, of which one is enough.
func (p Policy) HasAlternatives() bool {
	checks := 0
	for _, has := range []bool{len(p.Allow)+len(p.Deny) > 0, p.Authentication != Authentication{}, p.External != nil} {
		if has {
			checks++
		}
	}
	return p.SatisfyAny && checks > 1
}

// addAlternatives leaves all checks to one call of the auth service. No filter is skipped, so the result cannot
// affect the checks of another policy.
func (b *builder) addAlternatives() {
	p := b.policy
	if p.Token != nil || p.Login != nil || p.External != nil && p.External.GRPC {
		b.Check(errors.New("satisfy: Any supports only clientIP, basic, and external with protocol HTTP"))
		return
	}
	mutable, timeout := p.identityHeaders(), authenticationTimeout
	if len(mutable) > 0 {
		remove := []wire.Message{removeHeaders(mutable)}
		b.add(stage.Address, remove, remove)
	}
	if p.Basic != nil {
		mutable = append(mutable, Authorization)
	}
	if p.External != nil {
		mutable = append(mutable, p.External.MutableHeaders()...)
		timeout += p.External.Timeout
	}
	check := Check{Authentication: p.Authentication, External: p.External, Alternatives: &Alternatives{Allow: p.Allow, Deny: p.Deny}}
	ask := []wire.Message{b.ask(check, timeout, mutable)}
	b.add(stage.Authorize, ask, ask)
}
