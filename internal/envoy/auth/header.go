package auth

import (
	"regexp"
	"strings"

	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	headersv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_mutation/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"

	"aether.io/aether/internal/envoy/wire"
)

// Authorization is the header in which clients send credentials. Like all header names in this package, it
// is in lower case.
const Authorization = "authorization"

// removeHeaders removes the named headers and trailers from requests. It also removes their spellings
// with underscores, which many backends cannot tell apart.
func removeHeaders(names []string) *headersv3.HeaderMutation {
	remove := []*mutationv3.HeaderMutation{{Action: &mutationv3.HeaderMutation_RemoveOnMatch_{
		RemoveOnMatch: &mutationv3.HeaderMutation_RemoveOnMatch{KeyMatcher: wire.String(strings.ReplaceAll(alternatives(names), "-", "[-_]"), true)},
	}}}
	return &headersv3.HeaderMutation{Mutations: &headersv3.Mutations{RequestMutations: remove, RequestTrailersMutations: remove}}
}

// removeResponseHeader removes a header that a later filter adds to responses.
func removeResponseHeader(name string) *headersv3.HeaderMutation {
	remove := []*mutationv3.HeaderMutation{{Action: &mutationv3.HeaderMutation_Remove{Remove: name}}}
	return &headersv3.HeaderMutation{Mutations: &headersv3.Mutations{ResponseMutations: remove}}
}

// alternatives returns a regex that matches exactly the given names.
func alternatives(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = regexp.QuoteMeta(name)
	}
	return strings.Join(quoted, "|")
}

// headerList matches the named headers. It returns nil if there are none.
func headerList(names ...string) *matcherv3.ListStringMatcher {
	if len(names) == 0 {
		return nil
	}
	list := &matcherv3.ListStringMatcher{}
	for _, name := range names {
		list.Patterns = append(list.Patterns, wire.String(name, false))
	}
	return list
}

// SentFrom is the value of X-Sent-From in the checks of ingress-nginx. Some services select their behavior by it.
const SentFrom = "nginx-ingress-controller"
