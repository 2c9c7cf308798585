package hcm

import (
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	rbacconfigv3 "github.com/envoyproxy/go-control-plane/envoy/config/rbac/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	matchingv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/common/matching/v3"
	rbacv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/rbac/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"

	"aether.io/aether/internal/envoy/wire"
)

// guardFilter is the name of the filter that rejects invalid requests that Envoy's parser accepts.
const guardFilter = "aether.guard"

// guard rejects requests with multiple Host headers (RFC 9112, 3.2). Envoy joins them with a comma, so
// a server that reads only one of them would see a different host than the proxy did.
//
// Other requests skip the RBAC filter, because it writes dynamic metadata even if it allows a request.
func guard(p *wire.Packer) *matchingv3.ExtensionWithMatcher {
	const joiner = ","
	deny := &rbacv3.RBAC{Rules: &rbacconfigv3.RBAC{
		Action: rbacconfigv3.RBAC_DENY,
		Policies: map[string]*rbacconfigv3.Policy{"several-hosts": {
			Permissions: []*rbacconfigv3.Permission{{Rule: &rbacconfigv3.Permission_Header{Header: &routev3.HeaderMatcher{
				Name: ":authority",
				HeaderMatchSpecifier: &routev3.HeaderMatcher_StringMatch{StringMatch: &matcherv3.StringMatcher{
					MatchPattern: &matcherv3.StringMatcher_Contains{Contains: joiner},
				}},
			}}}},
			Principals: []*rbacconfigv3.Principal{{Identifier: &rbacconfigv3.Principal_Any{Any: true}}},
		}},
	}}
	joined := pseudoHeader(p, "authority", &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Contains{Contains: joiner}})
	return onlyIf(p, joined, guardFilter, deny)
}
