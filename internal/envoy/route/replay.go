package route

import (
	"slices"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"

	"aether.io/aether/internal/envoy/firewall"
	"aether.io/aether/internal/envoy/stage"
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

// preventReplay turns off the retries behind a chain with [stage.Chain.Replays]. Envoy would otherwise send the router's
// copy of the body's start a second time. Only the firewall can tell that a request has ended, and so is safe.
func preventReplay(m *routev3.Route, chains []stage.Chain) {
	const ended = "'" + firewall.Metadata + "' in metadata.filter_metadata && '" + firewall.EndedKey + "' in metadata.filter_metadata['" + firewall.Metadata + "']"
	if !stage.Replays(chains) {
		return
	}
	retries := "%CEL(" + ended + " ? '' : '0')%" // An empty value leaves the header unchanged.
	if slices.ContainsFunc(chains, func(c stage.Chain) bool { return c.Replays && c.Stage != stage.Firewall }) {
		retries = "0"
	}
	m.RequestHeadersToAdd = append(m.RequestHeadersToAdd, header("x-envoy-max-retries", retries, overwrite))
}
