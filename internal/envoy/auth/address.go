package auth

import (
	"net/netip"

	rbacconfigv3 "github.com/envoyproxy/go-control-plane/envoy/config/rbac/v3"
	rbacv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/rbac/v3"

	"aether.io/aether/internal/envoy/wire"
)

// addressFilter responds with 403 unless the client's address is allowed and not denied. The address is
// the one that the connection manager derives from trusted proxies.
func addressFilter(allow, deny []netip.Prefix) *rbacv3.RBAC {
	var conditions []*rbacconfigv3.Principal
	if len(allow) > 0 {
		conditions = append(conditions, inRanges(allow))
	}
	if len(deny) > 0 {
		conditions = append(conditions, &rbacconfigv3.Principal{Identifier: &rbacconfigv3.Principal_NotId{NotId: inRanges(deny)}})
	}
	return requireAll("client-ip", conditions)
}

// inRanges matches the clients in any of the ranges.
func inRanges(ranges []netip.Prefix) *rbacconfigv3.Principal {
	var list []*rbacconfigv3.Principal
	for _, r := range wire.Ranges(wire.WithMapped(ranges)) {
		list = append(list, &rbacconfigv3.Principal{Identifier: &rbacconfigv3.Principal_RemoteIp{RemoteIp: r}})
	}
	return anyOf(list)
}

func anyOf(list []*rbacconfigv3.Principal) *rbacconfigv3.Principal {
	return &rbacconfigv3.Principal{Identifier: &rbacconfigv3.Principal_OrIds{OrIds: &rbacconfigv3.Principal_Set{Ids: list}}}
}

// requireAll returns a filter that responds with 403 unless a request meets all conditions.
func requireAll(name string, conditions []*rbacconfigv3.Principal) *rbacv3.RBAC {
	return &rbacv3.RBAC{Rules: &rbacconfigv3.RBAC{
		Action: rbacconfigv3.RBAC_ALLOW,
		Policies: map[string]*rbacconfigv3.Policy{name: {
			Permissions: []*rbacconfigv3.Permission{{Rule: &rbacconfigv3.Permission_Any{Any: true}}},
			Principals:  []*rbacconfigv3.Principal{{Identifier: &rbacconfigv3.Principal_AndIds{AndIds: &rbacconfigv3.Principal_Set{Ids: conditions}}}},
		}},
	}}
}
