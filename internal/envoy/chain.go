package envoy

import (
	"fmt"
	"math"
	"slices"
	"strings"

	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	tlsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/transport_sockets/tls/v3"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
)

// Chain is a filter chain. It serves one route table on the connections that it matches.
type Chain struct {
	Name      string   // the route table's name: <ns>/<gateway>/<port> for HTTP, <ns>/<gateway>/<section> for HTTPS
	SNI       []string // server names, exact or "*.x"; empty matches all; requires Secrets
	Secrets   []string // SDS names of the certificates; empty means plain HTTP
	PerHost   bool     // expect one scope per host plus a fallback scope, instead of a single scope
	AccessLog string   // path of the JSON Lines access log; empty disables it
	Collector bool     // export access logs and traces to the Collector

	TrustedHops uint32 // number of proxies in front whose X-Forwarded-* headers are trusted
	Port        uint32 // port that clients connect to, used for X-Forwarded-Port
	HTTP        hcm.Settings
	AltSvc      bool // advertise HTTP/3; requires a [QUICListener] with the same chain

	MinTLS13 bool // require TLS 1.3; otherwise the minimum is TLS 1.2
	Clients  ClientCertificates
	Groups   []CertificateGroup
	Verified []hcm.VerifiedHost // the hosts whose requests need a connection with their own Clients

	// FollowsLayout takes the mode of the scopes from the table's [Layout] instead of PerHost, so that the chain stays
	// the same when the mode changes.
	FollowsLayout bool
	// OneOfMany means that a listener can have thousands of such chains. That is always true of the copy for a group with Own.
	OneOfMany bool
	Managers  Managers // optional; the result of [Chain.EncodeManagers]
}

// CertificateGroup assigns certificates to some of a chain's server names. Envoy ignores the case of
// SNI when it selects a filter chain, but not when it selects a certificate: a name with capitals gets
// the chain's first one. Each group therefore becomes a copy of the chain with its own certificates.
type CertificateGroup struct {
	SNI     []string
	Secrets []string           // the first covers every name in SNI, and is not the first of another group without Clients
	Clients ClientCertificates // replaces the chain's, unless it is zero

	// Own names the copy after its server name, so that several groups can have the same Secrets.
	Own     bool
	Headers []hcm.CertificateHeader // set in addition to those of the chain
}

// ownMark is in the name of the filter chain for a group with Own.
const ownMark = "|host|"

// OnlyAddsCertificate reports whether the host of an encoded filter chain has the same routes without that chain.
func OnlyAddsCertificate(encoded []byte) bool {
	var chain listenerv3.FilterChain
	err := proto.Unmarshal(encoded, &chain)
	if err != nil || !strings.Contains(chain.GetName(), ownMark) {
		return false
	}
	var tls tlsv3.DownstreamTlsContext
	err = chain.GetTransportSocket().GetTypedConfig().UnmarshalTo(&tls) // fails for QUIC, whose clients also have TCP
	return err != nil || tls.GetRequireClientCertificate() == nil
}

// chainVariant is a chain, or its copy for one certificate group.
type chainVariant struct {
	Chain
	suffix string // appended to the chain's name
}

// variants returns the chain, followed by a copy for each of its certificate groups.
func (c Chain) variants() []chainVariant {
	list := append(make([]chainVariant, 0, 1+len(c.Groups)), chainVariant{Chain: c})
	for _, g := range c.Groups {
		v := chainVariant{c, "|" + strings.Join(g.Secrets, ",")}
		v.SNI, v.Secrets = g.SNI, g.Secrets
		if g.Clients != (ClientCertificates{}) {
			v.Clients, v.suffix = g.Clients, "|clients|"+g.SNI[0]
		}
		if g.Own {
			v.suffix, v.OneOfMany = ownMark+g.SNI[0], true
			v.HTTP.CertificateHeaders = slices.Concat(c.HTTP.CertificateHeaders, g.Headers)
		}
		list = append(list, v)
	}
	return list
}

func (c Chain) check() error {
	if err := check.Table(c.Name); err != nil {
		return within("name", err)
	}
	if len(c.SNI) > 0 && len(c.Secrets) == 0 {
		return invalid("server names", "a certificate is required")
	}
	for _, name := range c.SNI {
		if name == anyHost {
			return invalid("server names", "use an empty list instead of * to match all names")
		}
		if err := check.Host(name); err != nil {
			return within(fmt.Sprintf("server name %q", name), err)
		}
	}
	for _, name := range c.Secrets {
		if err := check.Name(name); err != nil {
			return within("secret", err)
		}
	}
	if len(c.Secrets) == 0 && (c.Clients != ClientCertificates{} || c.MinTLS13) {
		return invalid("TLS", "a certificate is required")
	}
	if c.Clients.Trust != "" {
		if err := check.Name(c.Clients.Trust); err != nil {
			return within("trust", err)
		}
	} else if c.Clients.Optional {
		return invalid("trust", "CA certificates are required for optional client verification")
	}
	for _, h := range c.Verified {
		if err := check.Host(h.Host); err != nil {
			return within(fmt.Sprintf("GatewayParameters clients.tls.clientCertificates: hostname %q", h.Host), err)
		}
	}
	if c.Port > math.MaxUint16 {
		return invalid("port", "%d is not a valid port", c.Port)
	}
	if strings.ContainsAny(c.AccessLog, "\x00\r\n") {
		return invalid("access log", "path must not contain a line break or NUL")
	}
	return within("HTTP settings", c.HTTP.Validate())
}

// The results of matches for chains without server names.
const (
	plainConnections = "plain connections"
	everyServerName  = "every server name"
)

// matches describes the connections that the chain matches. Each entry must be unique within a listener.
func (c Chain) matches() []string {
	switch {
	case len(c.Secrets) == 0:
		return []string{plainConnections}
	case len(c.SNI) == 0:
		return []string{everyServerName}
	}
	return c.SNI
}

// encode builds the filter chain for one group of peers. inspected means that the listener has a TLS
// inspector, so a plaintext chain can match on the transport protocol.
func (c chainVariant) encode(inspected bool, peers peerGroup) (*listenerv3.FilterChain, error) {
	filters, err := c.filters(peers)
	if err != nil {
		return nil, err
	}
	m := &listenerv3.FilterChain{Name: c.Name + c.suffix + peers.suffix, Filters: filters}
	match := &listenerv3.FilterChainMatch{DirectSourcePrefixRanges: wire.Ranges(peers.cidrs), SourcePrefixRanges: wire.Ranges(peers.sources)}
	switch {
	case len(c.Secrets) > 0:
		match.TransportProtocol, match.ServerNames = "tls", c.SNI
		m.TransportSocketConnectTimeout = durationpb.New(handshakeTimeout)
		m.TransportSocket, err = c.transportSocket("h2", "http/1.1")
	case inspected:
		match.TransportProtocol = "raw_buffer"
	}
	if !proto.Equal(match, &listenerv3.FilterChainMatch{}) {
		m.FilterChainMatch = match
	}
	return m, err
}
