package hcm

import headermutationv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_mutation/v3"

// trailerFilter is the name of the filter that removes unsafe request trailers.
const trailerFilter = "aether.trailers"

// Framing returns the headers that control message framing and connection handling. Modifying them
// could allow request smuggling.
func Framing() []string {
	return []string{"connection", "content-length", "keep-alive", "proxy-connection", "te", "trailer", "transfer-encoding", "upgrade"}
}

// trailers removes framing, routing and forwarding fields from request trailers (RFC 9110, 6.5.1).
// Some backends merge trailers into headers, which would let a client override headers that the proxy
// set or removed. Other trailers are forwarded.
func (c Config) trailers() *headermutationv3.HeaderMutation {
	list := append(c.removeForwardingHeaders(), removePrefix(envoyHeaders), remove(ScopeHeader), remove("host"))
	list = append(list, c.removeAliases()...)
	list = append(list, c.removeCertificateHeaders()...)
	for _, name := range Framing() {
		list = append(list, remove(name))
	}
	m := &headermutationv3.Mutations{RequestTrailersMutations: list}
	if !c.QUIC {
		m.ResponseMutations = append(m.ResponseMutations, markEarly())
	}
	if c.Collector {
		m.RequestMutations = restoreTrace()
	}
	return &headermutationv3.HeaderMutation{Mutations: m}
}
