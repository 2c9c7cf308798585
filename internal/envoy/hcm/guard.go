package hcm

import (
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	rbacconfigv3 "github.com/envoyproxy/go-control-plane/envoy/config/rbac/v3"
	matchingv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/common/matching/v3"
	rbacv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/rbac/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

// guardFilter is the name of the filter that rejects invalid requests that Envoy's parser accepts.
const guardFilter = "aether.guard"

// lowerCaseMethod matches a method that has a lower-case letter.
const lowerCaseMethod = `[^a-z]*[a-z]\C*`

// guard rejects requests that a backend could read differently than the proxy:
//
//   - Multiple Host headers (RFC 9112, 3.2). Envoy joins them with a comma, but a server may read only one.
//   - A method with a lower-case letter. Routes and checks tell "delete" from DELETE, but many frameworks do not.
//
// Other requests skip the RBAC filter, because it writes dynamic metadata even if it allows a request.
func guard(p *wire.Packer) *matchingv3.ExtensionWithMatcher {
	severalHosts := pseudoHeader(p, "authority", &matchv3.StringMatcher{MatchPattern: &matchv3.StringMatcher_Contains{Contains: ","}})
	ambiguous := wire.AnyOf(severalHosts, pseudoHeader(p, "method", wire.MatcherRegex(lowerCaseMethod)))
	deny := &rbacv3.RBAC{Rules: &rbacconfigv3.RBAC{
		Action: rbacconfigv3.RBAC_DENY,
		Policies: map[string]*rbacconfigv3.Policy{"ambiguous-request": {
			Permissions: []*rbacconfigv3.Permission{{Rule: &rbacconfigv3.Permission_Any{Any: true}}},
			Principals:  []*rbacconfigv3.Principal{{Identifier: &rbacconfigv3.Principal_Any{Any: true}}},
		}},
	}}
	return onlyIf(p, ambiguous, guardFilter, deny)
}

// gatewayReplies extends [localReplies] with the status for a method that guard rejects. The RBAC filter has only 403.
func gatewayReplies() *hcmv3.LocalReplyConfig {
	replies := localReplies()
	replies.Mappers = append(replies.Mappers, &hcmv3.ResponseMapper{
		Filter:     headerMatches(":method", lowerCaseMethod),
		StatusCode: wrapperspb.UInt32(400),
		Body:       wire.Text("The method must be in upper case."),
	}, dropForbiddenBody())
	return replies
}
