package reference

import (
	"cmp"
	"crypto/sha1"
	"encoding/base64"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
)

// This file follows docs/reference/authpolicy.md and policy-precedence.md. It models clientIP, basic and public.
// Requests come from 127.0.0.1 and carry no tokens.

// check is one setting of a policy: its address list, or its authentication method.
type check struct {
	policy  *configv1.AuthPolicy
	address bool
}

func checksOf(p *configv1.AuthPolicy) (list []check) {
	if p.Spec.ClientIP != nil {
		list = append(list, check{p, true})
	}
	if p.Spec.Basic != nil || p.Spec.JWT != nil {
		list = append(list, check{p, false})
	}
	return list
}

// checks returns the checks of a rule on a listener, in order. They include all checks of an unusable policy.
func (w *Model) checks(l listener, c candidate) []check {
	var binding, others, specific []check
	merging := true
	for _, attached := range w.policiesOf(l, c) {
		var bound, here []check
		for _, p := range attached {
			for _, own := range checksOf(p) {
				here = append(here, own)
				replaced := slices.ContainsFunc(specific, func(s check) bool { return s.address == own.address })
				switch {
				case !own.address && w.usable(p) && p.Spec.TargetRefs[0].Kind != "HTTPRoute" && redirectsToHTTPS(l, c):
				case p.Spec.Binding:
					bound = append(bound, own)
				case !merging || replaced && w.usable(p):
				case own.address:
					others = slices.Insert(others, 0, own)
				default:
					others = append(others, own)
				}
			}
		}
		binding, specific = append(bound, binding...), append(specific, here...)
		merging = merging && (len(attached) == 0 || slices.ContainsFunc(attached, func(p *configv1.AuthPolicy) bool { return p.Spec.Merge }))
	}
	return append(binding, others...)
}

func redirectsToHTTPS(l listener, c candidate) bool {
	return l.Protocol == gatewayv1.HTTPProtocolType && slices.ContainsFunc(c.route.Spec.Rules[c.rule].Filters, func(f gatewayv1.HTTPRouteFilter) bool {
		return f.RequestRedirect != nil && value(f.RequestRedirect.Scheme, "") == "https" && f.RequestRedirect.Path == nil
	})
}

// policiesOf returns the policies without a conflict for each target of a rule, from the most specific target.
func (w *Model) policiesOf(l listener, c candidate) (byTarget [][]*configv1.AuthPolicy) {
	rule := value(c.route.Spec.Rules[c.rule].Name, "")
	levels := []struct {
		kind, namespace, name string
		section               gatewayv1.SectionName
	}{
		{"HTTPRoute", c.route.Namespace, c.route.Name, rule},
		{"HTTPRoute", c.route.Namespace, c.route.Name, ""},
		{l.kind, l.namespace, l.object, l.Name},
		{l.kind, l.namespace, l.object, ""},
		{"Gateway", l.gateway.Namespace, l.gateway.Name, ""},
	}
	for _, level := range slices.Compact(levels) {
		attached := slices.DeleteFunc(slices.Clone(w.policies), func(p *configv1.AuthPolicy) bool {
			return p.Namespace != level.namespace || !slices.ContainsFunc(p.Spec.TargetRefs, func(t gatewayv1.LocalPolicyTargetReferenceWithSectionName) bool {
				return string(t.Kind) == level.kind && string(t.Name) == level.name && value(t.SectionName, "") == level.section
			})
		})
		slices.SortFunc(attached, func(a, b *configv1.AuthPolicy) int {
			return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), strings.Compare(a.Name, b.Name))
		})
		if i := slices.IndexFunc(attached, func(p *configv1.AuthPolicy) bool { return !p.Spec.Binding }); i >= 0 {
			oldest := attached[i]
			attached = slices.DeleteFunc(attached, func(p *configv1.AuthPolicy) bool { return !p.Spec.Binding && p != oldest })
		}
		byTarget = append(byTarget, attached)
	}
	return byTarget
}

func (w *Model) usable(p *configv1.AuthPolicy) bool {
	return p.Spec.Basic == nil || len(w.users(p)) > 0
}

// users returns the htpasswd lines of a policy that has basic.
func (w *Model) users(p *configv1.AuthPolicy) []string {
	for _, s := range w.secrets {
		if s.Namespace == p.Namespace && s.Name == string(p.Spec.Basic.SecretRef.Name) {
			return strings.Fields(string(s.Data[configv1.BasicAuthKey]))
		}
	}
	return nil
}

// denial returns the status with which a request is denied and the name of that policy, or "" if it passes.
func (w *Model) denial(checks []check, r Request) (status, policy string) {
	if i := slices.IndexFunc(checks, func(c check) bool { return !w.usable(c.policy) }); i >= 0 {
		return "500", checks[i].policy.Name
	}
	for _, c := range checks {
		switch ranges := c.policy.Spec.ClientIP; {
		case c.address && (hasClient(ranges.Deny) || len(ranges.Allow) > 0 && !hasClient(ranges.Allow)):
			return "403", c.policy.Name
		case !c.address && (c.policy.Spec.JWT != nil || !slices.Contains(w.users(c.policy), r.htpasswdLine())):
			return "401", c.policy.Name
		}
	}
	return "", ""
}

func hasClient(ranges []configv1.CIDR) bool {
	return slices.ContainsFunc(ranges, func(r configv1.CIDR) bool {
		return netip.MustParsePrefix(string(r)).Contains(netip.MustParseAddr("127.0.0.1"))
	})
}

// htpasswdLine returns the line of an htpasswd file that accepts the request's credentials.
func (r Request) htpasswdLine() string {
	text, _ := base64.StdEncoding.DecodeString(strings.TrimPrefix(strings.Join(r.header("Authorization"), ""), "Basic "))
	user, password, _ := strings.Cut(string(text), ":")
	sum := sha1.Sum([]byte(password))
	return user + ":{SHA}" + base64.StdEncoding.EncodeToString(sum[:])
}

// authorize returns the answer after the policy of the best match. all holds every match of the listener's
// routes for the host, whether or not the request satisfies it.
//
// A request must get 404 if a lenient backend would read its path as that of a rule with a higher
// precedence and other checks. It may get 404 whenever it resembles a protected path.
func (w *Model) authorize(l listener, r Request, best candidate, all []candidate, answer Answer) Answer {
	if len(w.policies) == 0 {
		return answer
	}
	checks := w.checks(l, best)
	if status, policy := w.denial(checks, r); status != "" {
		answer = only(status, answer.Why+", denied by AuthPolicy "+policy)
	}
	segments := lenientSegments(r.path())
	traverses := slices.Contains(segments, ".") || slices.Contains(segments, "..")
	for _, c := range all {
		if !traverses && !resembles(r, c) {
			continue
		}
		other := w.checks(l, c)
		if len(other) == 0 {
			continue
		}
		bypass := precedence(c, best) < 0 && !sameRank(c, best)
		if traverses {
			bypass = c.host == best.host
		}
		if bypass && !slices.Equal(other, checks) {
			return only("404", "another spelling of a path that AuthPolicy "+other[0].policy.Name+" protects")
		}
		if !slices.Contains(answer.Outcomes, "404") {
			answer.Outcomes = slices.Sorted(slices.Values(append(answer.Outcomes, "404")))
		}
	}
	return answer
}

// resembles reports whether only the spelling of its path keeps a request from satisfying a match.
func resembles(r Request, c candidate) bool {
	path, kind := pathOf(c.HTTPRouteMatch)
	rest := c.HTTPRouteMatch
	rest.Path = nil
	if kind == gatewayv1.PathMatchRegularExpression {
		return false
	}
	got, want := lenientSegments(r.path()), lenientSegments(path)
	if kind == gatewayv1.PathMatchPathPrefix {
		got = got[:min(len(got), len(want))]
	}
	return slices.Equal(got, want) && satisfies(r, rest) && !satisfies(r, c.HTTPRouteMatch)
}

// sameRank reports whether two matches are exact, or are prefixes of the same length.
func sameRank(a, b candidate) bool {
	x, kind := pathOf(a.HTTPRouteMatch)
	y, otherKind := pathOf(b.HTTPRouteMatch)
	return kind == otherKind && (kind == gatewayv1.PathMatchExact || len(strings.TrimSuffix(x, "/")) == len(strings.TrimSuffix(y, "/")))
}

// lenientSegments reads a path like a backend that decodes all escapes, and ignores case, parameters and
// empty segments.
func lenientSegments(path string) (segments []string) {
	if decoded, err := url.PathUnescape(path); err == nil {
		path = decoded
	}
	for _, segment := range strings.FieldsFunc(strings.ToLower(path), func(c rune) bool { return c == '/' || c == '\\' }) {
		if name, _, _ := strings.Cut(segment, ";"); name != "" {
			segments = append(segments, name)
		}
	}
	return segments
}
