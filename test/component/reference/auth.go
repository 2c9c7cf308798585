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

// This file follows docs/reference/authpolicy.md. It models clientIP, basic and public. Requests come
// from 127.0.0.1 and carry no tokens.

// policy returns the AuthPolicy that applies to a rule on a listener, or nil.
func (w *Model) policy(l listener, c candidate) *configv1.AuthPolicy {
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
	for _, level := range levels {
		attached := slices.DeleteFunc(slices.Clone(w.policies), func(p *configv1.AuthPolicy) bool {
			return p.Namespace != level.namespace || !slices.ContainsFunc(p.Spec.TargetRefs, func(t gatewayv1.LocalPolicyTargetReferenceWithSectionName) bool {
				return string(t.Kind) == level.kind && string(t.Name) == level.name && value(t.SectionName, "") == level.section
			})
		})
		if len(attached) > 0 {
			return slices.MinFunc(attached, func(a, b *configv1.AuthPolicy) int {
				return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), strings.Compare(a.Name, b.Name))
			})
		}
	}
	return nil
}

// denial returns the status with which a policy denies a request, or "" if the request passes.
func (w *Model) denial(p *configv1.AuthPolicy, r Request) string {
	if p == nil {
		return ""
	}
	var users []string
	if p.Spec.Basic != nil {
		for _, s := range w.secrets {
			if s.Namespace == p.Namespace && s.Name == string(p.Spec.Basic.SecretRef.Name) {
				users = strings.Fields(string(s.Data[configv1.BasicAuthKey]))
			}
		}
		if len(users) == 0 {
			return "500"
		}
	}
	ranges := value(p.Spec.ClientIP, configv1.ClientIPFilter{})
	switch {
	case hasClient(ranges.Deny), len(ranges.Allow) > 0 && !hasClient(ranges.Allow):
		return "403"
	case p.Spec.JWT != nil, p.Spec.Basic != nil && !slices.Contains(users, r.htpasswdLine()):
		return "401"
	}
	return ""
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
// precedence and another policy. It may get 404 whenever it resembles a protected path.
func (w *Model) authorize(l listener, r Request, best candidate, all []candidate, answer Answer) Answer {
	if len(w.policies) == 0 {
		return answer
	}
	policy := w.policy(l, best)
	if status := w.denial(policy, r); status != "" {
		answer = only(status, answer.Why+", denied by AuthPolicy "+policy.Name)
	}
	segments := lenientSegments(r.path())
	traverses := slices.Contains(segments, ".") || slices.Contains(segments, "..")
	for _, c := range all {
		if !traverses && !resembles(r, c) {
			continue
		}
		other := w.policy(l, c)
		if other == nil || other.Spec.Public {
			continue
		}
		bypass := precedence(c, best) < 0 && !sameRank(c, best)
		if traverses {
			bypass = c.host == best.host
		}
		if bypass && other != policy {
			return only("404", "another spelling of a path that AuthPolicy "+other.Name+" protects")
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
