// Package auth encodes the checks of an AuthPolicy as configuration for Envoy's HTTP filters, and parses
// the credentials that those filters need. Package stage runs the filters. No error contains a credential.
package auth

import (
	"errors"
	"net/netip"
	"slices"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/wire"
)

// Policy holds the checks that a request must pass. At most one of Basic, Token and Login may be set.
type Policy struct {
	Allow    []netip.Prefix // empty allows every address that is not denied
	Deny     []netip.Prefix
	Basic    *Basic
	Token    *Token
	Login    *Login
	External *External
}

// Chains returns the filters of the policy. A policy without checks has none.
func (p Policy) Chains() ([]stage.Chain, error) {
	if p.Basic != nil && p.Token != nil || p.Login != nil && (p.Basic != nil || p.Token != nil) {
		return nil, errors.New("only one authentication method can be used")
	}
	var b builder
	b.add(stage.Address, p.addressFilters()...)
	token := p.Token
	if p.Login != nil {
		b.add(stage.Login, p.Login.filter())
		token = p.Login.idToken()
	}
	if p.Basic != nil {
		b.add(stage.Authenticate, p.Basic.filter())
	}
	// The claims need a later stage than the token, whose filter pauses while it fetches keys.
	var authorize []wire.Message
	var packer wire.Packer
	if token != nil {
		b.add(stage.Authenticate, append(p.tokenGuards(&packer), token.filter())...)
		if len(token.Required) > 0 {
			authorize = append(authorize, token.claimFilter())
		}
	}
	if p.External != nil {
		if p.External.GRPC { // only a gRPC service can add any header to a backend's response
			authorize = append(authorize, removeResponseHeader(hcm.FailHealthHeader))
		}
		authorize = append(authorize, p.External.filter())
	}
	b.add(stage.Authorize, authorize...)
	return b.chains, errors.Join(b.err, packer.Err())
}

// tokenGuards returns the filters that run before the token is verified. The policy must have Token or Login.
func (p Policy) tokenGuards(packer *wire.Packer) []wire.Message {
	switch {
	case p.Login != nil:
		return []wire.Message{p.Login.restartFilter()}
	case p.Token.Cookie != "":
		return []wire.Message{singleCookie(packer, p.Token.Cookie)}
	case p.Token.Header == "":
		return []wire.Message{singleBearer(packer)}
	}
	return nil // the whole value of the header is verified
}

// addressFilters returns the filters that run before any credential is read.
func (p Policy) addressFilters() (filters []wire.Message) {
	if len(p.Allow)+len(p.Deny) > 0 {
		filters = append(filters, addressFilter(p.Allow, p.Deny))
	}
	if names := p.identityHeaders(); len(names) > 0 {
		filters = append(filters, removeHeaders(names))
	}
	return filters
}

// identityHeaders returns the sorted names of the headers that only the policy may set.
func (p Policy) identityHeaders() (names []string) {
	if p.Basic != nil && p.Basic.UserHeader != "" {
		names = append(names, p.Basic.UserHeader)
	}
	if p.Token != nil {
		names = append(names, p.Token.headerNames()...)
	}
	if p.Login != nil {
		names = append(append(names, idTokenHeader), p.Login.headerNames()...)
	}
	if p.External != nil { // the service may replace Authorization, but it needs the client's value first
		names = append(names, slices.DeleteFunc(slices.Clone(p.External.IdentityHeaders), func(name string) bool { return name == Authorization })...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// builder collects chains and the first error.
type builder struct {
	chains []stage.Chain
	err    error
}

func (b *builder) add(s stage.Stage, filters ...wire.Message) {
	if b.err != nil || len(filters) == 0 {
		return
	}
	var chain stage.Chain
	chain, b.err = stage.New(s, filters...)
	b.chains = append(b.chains, chain)
}
