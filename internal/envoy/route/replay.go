package route

import (
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"

	"aether.io/aether/internal/envoy/firewall"
	"aether.io/aether/internal/envoy/wire"
)

// UnlessNoRetries returns the RetriableRequestHeaders of a Gateway's retry policies. With them, the router keeps no
// copy of a body that it may not resend.
func UnlessNoRetries() []*routev3.HeaderMatcher {
	m := matchHeader("x-envoy-max-retries", wire.String("0", false))
	m.InvertMatch = true
	m.TreatMissingHeaderAsEmpty = true
	return []*routev3.HeaderMatcher{m}
}

// retryOnlyEnded turns off retries unless the firewall has seen the end of the request. Envoy would otherwise send the
// router's copy of the body's start a second time. An empty value leaves the header unchanged.
func retryOnlyEnded(m *routev3.Route) {
	const ended = "'" + firewall.Metadata + "' in metadata.filter_metadata && '" + firewall.EndedKey + "' in metadata.filter_metadata['" + firewall.Metadata + "']"
	m.RequestHeadersToAdd = append(m.RequestHeadersToAdd, header("x-envoy-max-retries", "%CEL("+ended+" ? '' : '0')%", overwrite))
}
