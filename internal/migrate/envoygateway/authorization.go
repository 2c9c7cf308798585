package envoygateway

import (
	"fmt"
	"net/netip"
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/slice"
)

const rulesField = "spec.authorization.rules"

type authorization struct {
	DefaultAction string              `json:"defaultAction"`
	Rules         []authorizationRule `json:"rules"`
}

type authorizationRule struct {
	Name      string `json:"name"`
	Action    string `json:"action"`
	Operation struct {
		Methods []gatewayv1.HTTPMethod `json:"methods"`
		Path    raw                    `json:"path" unsupported:"an AuthPolicy has no conditions on paths; match the path in a named rule of the route, and target that rule"`
	} `json:"operation"`
	Principal struct {
		ClientCIDRs []netip.Prefix `json:"clientCIDRs"`
		JWT         *jwtPrincipal  `json:"jwt"`
		Headers     raw            `json:"headers" unsupported:"an AuthPolicy has no conditions on headers; match them in the route"`
	} `json:"principal"`
}

type jwtPrincipal struct {
	Provider string              `json:"provider"`
	Scopes   []configv1.JWTValue `json:"scopes"`
	Claims   []struct {
		Name      string              `json:"name"`
		ValueType string              `json:"valueType"`
		Values    []configv1.JWTValue `json:"values"`
	} `json:"claims"`
}

func (r authorizationRule) allows() bool { return r.Action == "Allow" }

func (a *authorization) checksClaims() bool {
	return a != nil && slices.ContainsFunc(a.Rules, func(r authorizationRule) bool { return r.Principal.JWT != nil })
}

// decisive returns the rules without the last ones, which only repeat the default.
func (a *authorization) decisive() []authorizationRule {
	rules := a.Rules
	for len(rules) > 0 && rules[len(rules)-1].allows() == (a.DefaultAction == "Allow") {
		rules = rules[:len(rules)-1]
	}
	return rules
}

func (a *authorization) restricts() bool {
	return a != nil && (a.DefaultAction != "Allow" || len(a.decisive()) > 0)
}

// convertAuthorization turns rules, of which the first match decides, into lists in which a denial always wins. It
// returns the claims that a token needs, or nil.
func (b *authBuilder) convertAuthorization(spec securitySpec) *jwtPrincipal {
	in := spec.Authorization
	b.checkMethods(in)
	if !in.restricts() {
		return nil
	}
	rules := in.decisive()
	var allowed, denied []netip.Prefix
	for i, r := range rules {
		if len(r.Principal.ClientCIDRs) == 0 && r.Principal.JWT == nil {
			b.fail(fmt.Sprintf("spec.authorization.rules[%d].principal", i), "has neither clientCIDRs nor jwt")
		}
		for _, p := range r.Principal.ClientCIDRs {
			if r.allows() {
				allowed = append(allowed, p.Masked())
			} else {
				denied = append(denied, migrate.Subtract(p.Masked(), allowed)...)
			}
		}
	}
	filter := configv1.ClientIPFilter{Deny: cidrs(denied)}
	switch {
	case len(rules) == 0:
		filter.Deny = migrate.AllAddresses()
	case in.DefaultAction != "Allow":
		filter.Allow = cidrs(allowed)
	}
	b.out.ClientIP = unlessZero(filter)

	return b.convertClaimRules(spec, rules)
}

func (b *authBuilder) convertClaimRules(spec securitySpec, rules []authorizationRule) *jwtPrincipal {
	first := slices.IndexFunc(rules, func(r authorizationRule) bool { return r.Principal.JWT != nil })
	if first < 0 {
		return nil
	}
	required := unite(rules[first:])
	allowsAddresses := slices.ContainsFunc(rules[:first], authorizationRule.allows)
	deniesAddresses := b.out.ClientIP != nil && b.out.ClientIP.Deny != nil
	onlyOptionalToken := spec.JWT != nil && spec.JWT.Optional && spec.OIDC == nil && spec.External == nil
	switch {
	case required == nil:
		b.fail(rulesField, "an AuthPolicy cannot deny by a claim, and its alternatives are the values of one claim; put rules for addresses first")
	case !allowsAddresses:
	case onlyOptionalToken && !deniesAddresses && len(rules[first].Principal.ClientCIDRs) == 0:
		b.out.Satisfy = configv1.AuthSatisfyAny
		b.Unsupported(rulesField, "Aether would admit an invalid token from an allowed address, so the targets deny all requests; backends would get neither its header nor its claims, and if that suffices, leave the denying AuthPolicy out")
		deny(b.effective, b.at)
	default:
		b.fail(rulesField, "an address can be an alternative to a token only with jwt.optional, and without further checks")
	}
	return required
}

// unite returns one principal for Allow rules that differ only in the values of their last claim, and otherwise nil.
func unite(rules []authorizationRule) *jwtPrincipal {
	split := func(p jwtPrincipal) (rest jwtPrincipal, values []configv1.JWTValue) {
		p.Claims = slices.Clone(p.Claims)
		if last := len(p.Claims) - 1; last >= 0 {
			values = p.Claims[last].Values
			p.Claims[last].Values = nil
		}
		return p, values
	}
	common, all := split(*rules[0].Principal.JWT)
	for _, r := range rules {
		if !r.allows() || r.Principal.JWT == nil || !slices.Equal(r.Principal.ClientCIDRs, rules[0].Principal.ClientCIDRs) {
			return nil
		}
		rest, values := split(*r.Principal.JWT)
		if !equal(rest, common) {
			return nil
		}
		all = slice.AppendNew(all, values...)
	}
	if last := len(common.Claims) - 1; last >= 0 {
		common.Claims[last].Values = all
	}
	return &common
}

func cidrs(prefixes []netip.Prefix) (out []configv1.CIDR) {
	for _, p := range prefixes {
		out = slice.AppendNew(out, configv1.CIDR(p.String()))
	}
	return out
}
