package istio

import (
	"cmp"
	"path"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/slice"
)

// claimName returns the name of a claim, or a JSON Pointer for a nested one.
func claimName(parts []string) (name string) {
	if len(parts) == 1 && !strings.HasPrefix(parts[0], "/") {
		return parts[0]
	}
	for _, part := range parts {
		name += "/" + strings.NewReplacer("~", "~0", "/", "~1").Replace(part)
	}
	return name
}

// tokenMatch converts the values of a condition on the token, or returns nil.
func tokenMatch(cond condition) *configv1.JWTMatch {
	values := distinct(cond.values)
	switch {
	case cond.attribute == subjectAttribute && slices.Contains(values, "*"):
		return &configv1.JWTMatch{RequiredClaims: requireClaim("sub", []string{"*"})}
	case cond.attribute == subjectAttribute:
		return subjectMatch(values)
	case cond.name == "iss" && slices.Contains(values, "*"):
		return &configv1.JWTMatch{}
	case cond.name == "iss" && !slices.ContainsFunc(values, hasWildcard):
		return &configv1.JWTMatch{Issuers: mesh.Strings[configv1.JWTValue](values)}
	}
	return &configv1.JWTMatch{RequiredClaims: requireClaim(cond.name, values)}
}

// requireClaim sets match only if Aether would otherwise compare the claim differently. Istio compares only strings,
// and splits scope and permission into words.
func requireClaim(name string, values []string) []configv1.JWTRequiredClaim {
	out := configv1.JWTRequiredClaim{Claim: configv1.JWTClaimName(name), Values: mesh.Strings[configv1.JWTValue](values)}
	differs := slices.ContainsFunc(values, func(value string) bool { return hasWildcard(value) || value == "true" || value == "false" })
	switch {
	case name == "permission", name == "scope" && differs:
		out.Match = configv1.JWTClaimWords
	case name == "scp", differs:
		out.Match = configv1.JWTClaimText
	}
	return []configv1.JWTRequiredClaim{out}
}

// subjectMatch converts pairs of issuer and subject. It returns nil unless all issuers have the same subjects.
func subjectMatch(pairs []string) *configv1.JWTMatch {
	var issuers, subjects []string
	for _, pair := range pairs {
		issuer, subject := path.Split(pair)
		issuers = distinct(issuers, []string{strings.TrimSuffix(issuer, "/")})
		subjects = distinct(subjects, []string{subject})
	}
	startsAnywhere := func(subject string) bool { return subject != "*" && strings.HasPrefix(subject, "*") } // That asterisk is no wildcard.
	if len(issuers)*len(subjects) != len(pairs) || slices.ContainsFunc(issuers, hasWildcard) || slices.ContainsFunc(subjects, startsAnywhere) {
		return nil
	}
	return &configv1.JWTMatch{Issuers: mesh.Strings[configv1.JWTValue](issuers), RequiredClaims: requireClaim("sub", subjects)}
}

// bothTokens returns the match for the tokens that satisfy two matches, or nil. The first may be nil.
func bothTokens(a, b *configv1.JWTMatch) *configv1.JWTMatch {
	if a == nil {
		return b
	}
	m := &configv1.JWTMatch{Issuers: slices.Concat(a.Issuers, b.Issuers), RequiredClaims: slice.AppendNew(a.RequiredClaims, b.RequiredClaims...)}
	if a.Issuers != nil && b.Issuers != nil {
		m.Issuers = slice.Where(a.Issuers, func(issuer configv1.JWTValue) bool { return slices.Contains(b.Issuers, issuer) })
		if m.Issuers == nil {
			return nil
		}
	}
	return m
}

// narrow limits a match to the verifier's issuers. It returns nil if no token can match.
func (v verifier) narrow(m *configv1.JWTMatch) *configv1.JWTMatch {
	if m == nil || m.Issuers == nil {
		return m
	}
	own := &configv1.JWTMatch{}
	for _, r := range v.rules {
		own.Issuers = append(own.Issuers, r.Issuer)
	}
	return bothTokens(m, own)
}

// tokenTest is a condition on the token in one location. The zero value holds for all requests.
type tokenTest struct {
	verifier
	with, without *configv1.JWTMatch
}

// tokenTests returns alternatives for the token conditions of a clause, or false if they have no equivalent.
func tokenTests(cl clause, verifiers []verifier) (list []tokenTest, converted bool) {
	var with, without *configv1.JWTMatch
	for _, cond := range cl.only(tokenAttributes...).conditions {
		switch m := tokenMatch(cond); {
		case m == nil, cond.negated && without != nil:
			return nil, false
		case cond.negated:
			without = m
		default:
			with = bothTokens(with, m)
			if with == nil {
				return nil, true
			}
		}
	}
	for _, v := range verifiers {
		if v.narrow(cmp.Or(with, without)) != nil && (cl.location == nil || *cl.location == v.location) {
			list = append(list, tokenTest{v, v.narrow(with), v.narrow(without)})
		}
	}
	if with == nil {
		return orZero(list), len(list) <= 1
	}
	return list, true
}

// tokenTestsAt is like [tokenTests] for pods. It resolves an unconverted condition against the caller.
func (c *converter) tokenTestsAt(b *binding, cl clause) []tokenTest {
	if !cl.has(tokenAttributes...) {
		return []tokenTest{{}}
	}
	var sources []*policy
	partial := false
	for _, other := range slice.Where(c.overlapping(b.scope), func(o *binding) bool { return o.tokens != nil && o.service == b.service }) {
		if other.covers(b.scope) {
			sources = append(sources, other.policy)
		} else {
			partial = true
		}
	}
	list, converted := tokenTests(cl, verifiersOf(sources))
	requiresToken := slices.ContainsFunc(cl.only(tokenAttributes...).conditions, func(cond condition) bool { return !cond.negated })
	switch {
	case !converted || b.allows() && !requiresToken:
		converted = false
		b.approximate(cl, "an AccessPolicy cannot express these conditions on the token")
	case partial:
		converted = b.allows() == requiresToken // Missing issuers then count against the caller.
		b.approximate(cl, "a RequestAuthentication selects only some of the pods")
	case len(list) == 0 || len(sources) == 0:
		b.Differs(cl.field, "no RequestAuthentication of the input applies to the same target and issuer, so no request has such a token")
	}
	switch {
	case converted && b.tokens != nil:
		return onlyInvalid(list)
	case converted:
		return list
	case b.allows():
		return nil
	}
	return []tokenTest{{}}
}

// onlyInvalid makes the tests for requests without a valid token spare those without any token.
func onlyInvalid(list []tokenTest) []tokenTest {
	for i, t := range list {
		if t.without != nil {
			list[i].without = &configv1.JWTMatch{Optional: true}
		}
	}
	return list
}
