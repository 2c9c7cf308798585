// Package auth encodes the checks of an AuthPolicy as configuration for Envoy's HTTP filters, and for the auth
// service of aether-proxy, which makes the checks that those filters cannot (ADR 0061). Package stage runs the
// filters. No error contains a credential.
package auth

import (
	"errors"
	"net/netip"
	"slices"

	tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

// Policy holds the checks that a request must pass.
type Policy struct {
	Key     object.Key
	Prefix  string         // starts the names of the policy's resources
	Binding bool           // the checks of another policy may follow
	Allow   []netip.Prefix // empty allows every address that is not denied
	Deny    []netip.Prefix
	Authentication
	External   *External
	SatisfyAny bool // one check is enough
	// SoftDeny lets a client in Deny pass with credentials under SatisfyAny, as in nginx.
	SoftDeny bool
}

// Encode returns the filters of the policy, and the secrets that they need. A policy without checks has none.
func (p Policy) Encode() ([]stage.Chain, []*resource.Resource, error) {
	if p.Basic != nil && (p.Token != nil || p.Login != nil) {
		return nil, nil, errors.New("basic cannot be combined with jwt or oidc")
	}
	if p.APIKey != nil && p.Authentication != (Authentication{APIKey: p.APIKey}) {
		return nil, nil, errors.New("apiKey cannot be combined with basic, jwt or oidc")
	}
	b := &builder{policy: p}
	if p.HasAlternatives() {
		b.addAlternatives()
		return b.chains, b.resources, b.Err()
	}
	var own, fallback filters
	switch {
	case !p.expressible():
		own = b.delegateAuthentication()
		fallback = own
	case p.callsProvider():
		own, fallback = b.delegateAuthentication(), b.builtInAuthentication()
	default:
		own = b.builtInAuthentication()
		fallback = own
	}
	address := p.addressFilters()
	external, externalFallback := b.externalFilters()
	b.add(stage.Address, address, address)
	b.add(stage.Login, own.login, fallback.login)
	b.add(stage.Authenticate, own.authenticate, fallback.authenticate)
	b.add(stage.Authorize, slices.Concat(own.claims, external), slices.Concat(fallback.claims, externalFallback))
	return b.chains, b.resources, b.Err()
}

// externalFilters returns the filters that ask the policy's authorization service, if it has one.
func (b *builder) externalFilters() (own, fallback []wire.Message) {
	switch e := b.policy.External; {
	case e == nil:
	case e.GRPC: // only a gRPC service can add any header to a backend's response
		own = []wire.Message{removeResponseHeader(hcm.FailHealthHeader), b.askGRPC(e)}
	case !e.builtIn():
		own = []wire.Message{b.delegateExternal(e)}
	case len(e.IdentityHeaders) > 0: // Envoy's filter keeps only the last line of a repeated header
		return []wire.Message{b.delegateExternal(e)}, []wire.Message{e.filter()}
	default:
		own = []wire.Message{e.filter()}
	}
	return own, own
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

// SetHeaders returns the names of the request headers in which the policy describes the client to a backend.
func (p Policy) SetHeaders() []string {
	names := p.identityHeaders()
	if p.External != nil {
		names = append(names, p.External.MutableHeaders()...)
	}
	if p.Login != nil && p.Login.ForwardAccessToken {
		names = append(names, Authorization)
	}
	return names
}

// identityHeaders returns the sorted names of the headers that only the policy may set.
func (p Policy) identityHeaders() (names []string) {
	if p.Basic != nil && p.Basic.UserHeader != "" {
		names = append(names, p.Basic.UserHeader)
	}
	if p.APIKey != nil && p.APIKey.ClientHeader != "" {
		names = append(names, p.APIKey.ClientHeader)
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

// filters holds the filters of an authentication method by stage. Those in claims never pause a request.
type filters struct{ login, authenticate, claims []wire.Message }

// builder collects the chains and resources of a policy, and the first error.
type builder struct {
	wire.Packer
	policy    Policy
	chains    []stage.Chain
	resources []*resource.Resource
}

func (b *builder) add(s stage.Stage, own, fallback []wire.Message) {
	if len(own)+len(fallback) > 0 {
		chain, err := stage.NewWithFallback(s, own, fallback)
		b.Check(err)
		b.chains = append(b.chains, chain)
	}
}

// publish adds a value to the resources and returns its name. As an SDS secret, it is handled like a TLS key.
func (b *builder) publish(suffix string, value []byte) string {
	name := b.policy.Prefix + suffix
	r, err := resource.New(name, &tlsv3.Secret{
		Name: name,
		Type: &tlsv3.Secret_GenericSecret{GenericSecret: &tlsv3.GenericSecret{Secret: wire.Bytes(value)}},
	}, b.policy.Key)
	b.Check(err)
	b.resources = append(b.resources, r)
	return name
}
