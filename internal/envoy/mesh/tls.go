package mesh

import (
	"errors"
	"regexp"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	mapperv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/cert_mappers/filter_state_override/v3"
	selectorv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/cert_selectors/on_demand_secret/v3"
	tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/resource"
)

const (
	rootsSecret = "aether-mesh-roots" //nolint:gosec // the name of a secret
	// noSecret does not exist, so a connection that belongs to no pod cannot complete its handshake.
	noSecret = "aether-none"
	// noIdentity is not a URI, so no certificate has it. An empty list of names would accept any peer.
	noIdentity = "no identity"

	secretWait = 5 * time.Second // how long a missing secret delays a listener or cluster

	tlsSocket = "envoy.transport_sockets.tls"
)

// An SVID is published under two names, because handshakes hang if the on-demand selector and ordinary
// SDS subscribe to the same one.
func clientSecret(identity string) string { return "client/" + identity }
func serverSecret(identity string) string { return "server/" + identity }

// spiffeID matches a SPIFFE ID with a path, and captures the part before the path.
var spiffeID = regexp.MustCompile(`^(spiffe://[a-z0-9._-]+)(?:/[A-Za-z0-9._-]+)+$`)

// trustDomain returns the SPIFFE ID of an identity's trust domain.
func trustDomain(identity string) (string, error) {
	m := spiffeID.FindStringSubmatch(identity)
	if m == nil {
		return "", errors.New("must be a SPIFFE ID with a path")
	}
	return m[1], nil
}

// SVID is the X.509 identity of the pods of one ServiceAccount.
type SVID struct {
	Identity   string
	Chain, Key []byte // PEM
}

// Resources validates the SVID and returns its secrets. Envoy aborts if its on-demand selector gets an
// invalid one.
func (s SVID) Resources() ([]*resource.Resource, error) {
	if _, err := trustDomain(s.Identity); err != nil {
		return nil, field("identity", s.Identity, err)
	}
	var b builder
	for _, name := range []string{clientSecret(s.Identity), serverSecret(s.Identity)} {
		if b.keep(envoy.Secret{Name: name, Chain: s.Chain, Key: s.Key}.Resource()); b.Err() != nil {
			break
		}
	}
	return b.result()
}

// Roots validates the PEM CA certificates that verify peers, and returns their secret. Replacing it
// closes no connection.
func Roots(pem []byte) (*resource.Resource, error) {
	return envoy.Trust{Name: rootsSecret, CACerts: pem}.Resource()
}

// commonTLS accepts a peer whose certificate chains to the roots and has a URI that one of peers matches.
func commonTLS(alpn []string, peers ...*matcherv3.StringMatcher) *tlsv3.CommonTlsContext {
	validation := &tlsv3.CertificateValidationContext{}
	for _, m := range peers {
		validation.MatchTypedSubjectAltNames = append(validation.MatchTypedSubjectAltNames,
			&tlsv3.SubjectAltNameMatcher{SanType: tlsv3.SubjectAltNameMatcher_URI, Matcher: m})
	}
	return &tlsv3.CommonTlsContext{
		TlsParams: &tlsv3.TlsParameters{
			TlsMinimumProtocolVersion: tlsv3.TlsParameters_TLSv1_3, TlsMaximumProtocolVersion: tlsv3.TlsParameters_TLSv1_3,
		},
		AlpnProtocols: alpn,
		ValidationContextType: &tlsv3.CommonTlsContext_CombinedValidationContext{
			CombinedValidationContext: &tlsv3.CommonTlsContext_CombinedCertificateValidationContext{
				DefaultValidationContext:         validation,
				ValidationContextSdsSecretConfig: &tlsv3.SdsSecretConfig{Name: rootsSecret, SdsConfig: wire.ADS(secretWait)},
			},
		},
	}
}

// serverTLS accepts the identities that callers matches. Sessions are never resumed, so every connection
// verifies its peer against the current roots.
func serverTLS(b *builder, identity string, callers *matcherv3.StringMatcher, alpn []string) *corev3.TransportSocket {
	common := commonTLS(alpn, callers)
	common.TlsCertificateSdsSecretConfigs = []*tlsv3.SdsSecretConfig{{Name: serverSecret(identity), SdsConfig: wire.ADS(secretWait)}}
	return b.TransportSocket(tlsSocket, &tlsv3.DownstreamTlsContext{
		CommonTlsContext:                 common,
		RequireClientCertificate:         wrapperspb.Bool(true),
		DisableStatefulSessionResumption: true,
		SessionTicketKeysType:            &tlsv3.DownstreamTlsContext_DisableStatelessSessionResumption{DisableStatelessSessionResumption: true},
	})
}

// clientTLS describes the TLS connections of a cluster. The calling pod selects the client certificate.
type clientTLS struct {
	peers    []string // the identities to accept; none accepts no peer
	alpn     []string // none offers the HTTP version of the request
	hostSNI  bool     // the SNI is the endpoint's hostname; otherwise it comes from filter state
	prefetch []string // identities whose client secrets are loaded in advance
}

func (c clientTLS) transportSocket(b *builder) *corev3.TransportSocket {
	var peers []*matcherv3.StringMatcher
	for _, identity := range c.peers {
		peers = append(peers, wire.String(identity, false))
	}
	if len(peers) == 0 {
		peers = append(peers, wire.String(noIdentity, false))
	}
	selector := &selectorv3.Config{
		ConfigSource:      wire.ADS(secretWait),
		CertificateMapper: b.Extension("envoy.tls.upstream_certificate_mappers.filter_state_override", &mapperv3.Config{DefaultValue: noSecret}),
	}
	for _, identity := range c.prefetch {
		selector.PrefetchSecretNames = append(selector.PrefetchSecretNames, clientSecret(identity))
	}
	common := commonTLS(c.alpn, peers...)
	common.CustomTlsCertificateSelector = b.Extension("envoy.tls.certificate_selectors.on_demand_secret", selector)
	return b.TransportSocket(tlsSocket, &tlsv3.UpstreamTlsContext{
		CommonTlsContext: common, AutoHostSni: c.hostSNI, MaxSessionKeys: wrapperspb.UInt32(0),
	})
}
