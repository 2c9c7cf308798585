package hcm

import (
	"strings"

	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"

	"aether.io/aether/internal/envoy/wire"
)

// websocket is the only supported upgrade protocol.
const websocket = "websocket"

// otherUpgrades matches unsupported Upgrade header values so that Envoy ignores them (RFC 9110, 7.8).
// By default Envoy would reject the request with 403.
func otherUpgrades() []*matcherv3.StringMatcher {
	return []*matcherv3.StringMatcher{wire.String(otherThan(websocket), true)}
}

// otherThan returns a regex that matches every string except word, ignoring case. word must be in
// lower case. RE2 has no negation, so the regex lists each position at which a string can first
// differ.
func otherThan(word string) string {
	var b strings.Builder
	for _, letter := range word {
		// Match a different character and any suffix, or this letter and the next group, or the end of
		// input.
		b.WriteString("([^" + string(letter) + strings.ToUpper(string(letter)) + "].*|[" + string(letter) + strings.ToUpper(string(letter)) + "]")
	}
	b.WriteString(".+")
	b.WriteString(strings.Repeat(")?", len(word)))
	return b.String()
}
