package mesh

import (
	"fmt"
	"slices"
)

// Envoy reports the caller, port, method and path of an open request, but not its other headers. After a change of
// rules, all that is known about those is that the earlier rules have allowed them.

// HeaderConditions returns the header conditions of each entry of a rule that otherwise matches a call. An empty
// element means that the rule matches with any headers. It ignores the rule's [Check].
func (r Rule) HeaderConditions(c Call, deny bool) (alternatives [][]HeaderMatch) {
	r, possible := r.Reduce(c.Visibility(), deny)
	if !possible || r.Excludes(c.Identity) || !anyCovers(r.Grants(), Grant{Principal: c.Identity, Port: c.Port}) {
		return nil
	}
	if len(r.Requests) == 0 {
		return [][]HeaderMatch{nil}
	}
	for _, m := range r.Requests {
		headers := m.Headers
		m.Headers = nil
		if m.matches(c, deny) {
			alternatives = append(alternatives, headers)
		}
	}
	return alternatives
}

// always is the result of [Rules.undecided] for a rule that matches with any headers.
const always = ""

// undecided returns the conditions under which an Allow rule or a grant matches an open request, and those under
// which a Deny rule does. Equal conditions have the same text.
func (r *Rules) undecided(c Call) (allow, deny []string) {
	if r == nil {
		return []string{always}, nil
	}
	conditions := func(rules []Rule, deny bool) (list []string) {
		for _, rule := range rules {
			for _, headers := range rule.HeaderConditions(c, deny) {
				text := r.describeCheck(rule)
				if len(headers) > 0 {
					text += fmt.Sprintf("%#v", headers)
				}
				list = append(list, text)
			}
		}
		return list
	}
	allow = conditions(r.Allow, false)
	if anyCovers(r.Grants, Grant{Principal: c.Identity, Port: c.Port}) {
		allow = append(allow, always)
	}
	return allow, conditions(r.Deny, true)
}

// describeCheck returns the text for a rule's [Check], with the settings of its policy.
func (r *Rules) describeCheck(rule Rule) string {
	if !rule.Check.IsCondition() {
		return always
	}
	parts := []string{string(rule.Check.Kind), rule.Check.Spec}
	for _, other := range r.Checked() {
		if other.Check.Kind == SettingsCheck && other.Policy() == rule.Policy() {
			parts = append(parts, other.Check.Spec)
		}
	}
	return fmt.Sprintf("%q", parts)
}

// StillAllows reports whether the rules certainly allow an open request that earlier rules have allowed.
func (r *Rules) StillAllows(c Call, earlier *Rules) bool {
	allow, deny := r.undecided(c)
	if len(allow) == 0 || slices.Contains(deny, always) {
		return false
	}
	if len(deny) == 0 && slices.Contains(allow, always) {
		return true
	}
	oneHeld, noneHeld := earlier.undecided(c)
	return isSubset(deny, noneHeld) && (slices.Contains(allow, always) || isSubset(oneHeld, allow))
}

func isSubset(part, all []string) bool {
	return !slices.ContainsFunc(part, func(s string) bool { return !slices.Contains(all, s) })
}
