package auth

import (
	"regexp"

	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	rbacconfigv3 "github.com/envoyproxy/go-control-plane/envoy/config/rbac/v3"
	rbacv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/rbac/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"

	"aether.io/aether/internal/envoy/wire"
)

// The JWT filter verifies only the first token that it finds, but the backend receives the whole header and might
// read another. The filters of this file respond with 403 to such requests. Those without a token still get 401.

// anyBytes differs from ".*" in that it also matches invalid UTF-8.
const anyBytes = `\C*`

// singleBearer denies an Authorization header that has anything besides one bearer token.
func singleBearer(p *wire.Packer) *rbacv3.RBAC {
	return firstMatch(p,
		headerRule(p, Authorization, `(?i:bearer) +[-A-Za-z0-9._~+/=]*`, rbacconfigv3.RBAC_ALLOW),
		headerRule(p, Authorization, anyBytes+"(?i:bearer) "+anyBytes, rbacconfigv3.RBAC_DENY))
}

// singleCookie denies a request that has the named cookie more than once.
func singleCookie(p *wire.Packer, name string) *rbacv3.RBAC {
	const separator = anyBytes + `[;,\s]`
	cookie := regexp.QuoteMeta(name) + `\s*=`
	return firstMatch(p, headerRule(p, "cookie", "(?:"+separator+")?"+cookie+separator+cookie+anyBytes, rbacconfigv3.RBAC_DENY))
}

// firstMatch returns a filter that applies the first matching rule, and allows all other requests. Unlike the
// header conditions of an RBAC policy, its rules see the lines of a repeated header joined by commas.
func firstMatch(p *wire.Packer, rules ...*matchv3.Matcher_MatcherList_FieldMatcher) *rbacv3.RBAC {
	return &rbacv3.RBAC{Matcher: &matchv3.Matcher{
		MatcherType: &matchv3.Matcher_MatcherList_{MatcherList: &matchv3.Matcher_MatcherList{Matchers: rules}},
		OnNoMatch:   decision(p, rbacconfigv3.RBAC_ALLOW),
	}}
}

func headerRule(p *wire.Packer, header, regex string, action rbacconfigv3.RBAC_Action) *matchv3.Matcher_MatcherList_FieldMatcher {
	value := wire.MatcherRegex(regex)
	return &matchv3.Matcher_MatcherList_FieldMatcher{
		Predicate: &matchv3.Matcher_MatcherList_Predicate{MatchType: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_{
			SinglePredicate: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate{
				Input:   p.MatcherExtension(header, &matcherv3.HttpRequestHeaderMatchInput{HeaderName: header}),
				Matcher: &matchv3.Matcher_MatcherList_Predicate_SinglePredicate_ValueMatch{ValueMatch: value},
			},
		}},
		OnMatch: decision(p, action),
	}
}

func decision(p *wire.Packer, action rbacconfigv3.RBAC_Action) *matchv3.Matcher_OnMatch {
	const name = "single-token"
	return &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{
		Action: p.MatcherExtension(name, &rbacconfigv3.Action{Name: name, Action: action}),
	}}
}
