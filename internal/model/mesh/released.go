package mesh

import (
	"encoding/json"
	"reflect"
	"slices"

	meshv1 "aether.io/aether/api/mesh/v1"
)

// An extension is a part of a policy that version 0.3.0 does not know. Ignoring a condition of an Allow rule would
// allow more, so the fields of records and files that 0.3.0 reads hold stricter rules (ADR 0053).

// Basic returns the rule without its extensions, which matches at least the same calls. It copies only the fields
// that 0.3.0 knows, so every further field is an extension.
func (r Rule) Basic() Rule {
	basic := Rule{Name: r.Name, Principals: r.Principals, Ports: r.Ports, Requests: slices.Clone(r.Requests)}
	for i, m := range r.Requests {
		basic.Requests[i] = RequestMatch{Methods: m.Methods, Paths: withoutExtensions(m.Paths)}
	}
	if r.Check != nil && len(r.Check.Headers) > 0 { // 0.3.0 would pass on a caller's identity headers
		basic.Requests = nil
	}
	return basic
}

// IsExtended reports whether the rule has a condition that 0.3.0 does not know.
func (r Rule) IsExtended() bool { return !reflect.DeepEqual(r, r.Basic()) }

func (r *Rules) isExtended() bool {
	return r != nil && (slices.ContainsFunc(r.Allow, Rule.IsExtended) || slices.ContainsFunc(r.Deny, Rule.IsExtended))
}

// Basic returns rules without extensions that allow no more than r. It omits extended Allow rules, and widens
// extended Deny rules.
func (r *Rules) Basic() *Rules {
	if r == nil {
		return nil
	}
	basic := &Rules{Grants: r.Grants}
	for _, rule := range r.Allow {
		if !rule.IsExtended() {
			basic.Allow = append(basic.Allow, rule)
		}
	}
	for _, rule := range r.Deny {
		basic.Deny = append(basic.Deny, rule.Basic())
	}
	return basic
}

// Prunable returns the extended Allow rules as the CRD of 0.3.0 would leave them, which drops unknown fields.
func (r *Rules) Prunable() (pruned []Rule) {
	if r == nil {
		return nil
	}
	for _, rule := range r.Allow {
		if rule.IsExtended() {
			pruned = append(pruned, rule.Basic())
		}
	}
	return pruned
}

// WithoutPruned removes the Allow rules and grants that may stem from the result of [Rules.Prunable].
func (r *Rules) WithoutPruned(pruned []Rule) *Rules {
	rest := &Rules{Grants: slices.Clone(r.Grants), Allow: slices.Clone(r.Allow), Deny: r.Deny}
	for _, p := range pruned {
		if len(p.Requests) == 0 || reflect.DeepEqual(p.Requests, []RequestMatch{{}}) { // as for a rule with only jwt
			grants := p.Grants()
			rest.Grants = slices.DeleteFunc(rest.Grants, func(g Grant) bool { return slices.Contains(grants, g) })
		}
		rest.Allow = slices.DeleteFunc(rest.Allow, func(rule Rule) bool { return rule.Name == p.Name })
	}
	return rest
}

// HasAccessExtensions reports whether an agent of 0.3.0 would ignore a part of the record's AccessPolicies.
func HasAccessExtensions(w *meshv1.Workload) bool {
	return w.GetExtendedRules() != nil || w.GetExtendedAudit() != nil || len(w.GetPlaintext())+len(w.GetPlaintextAudit()) > 0
}

// HasEgressExtensions is like [HasAccessExtensions] for EgressPolicies.
func HasEgressExtensions(w *meshv1.Workload) bool {
	extended := func(e *meshv1.Egress) bool {
		return len(e.GetAllowByAddress()) > 0 || e.GetAllPods() || e.GetCheckEndpoints()
	}
	return extended(w.GetEgress()) || extended(w.GetEgressAudit())
}

// accessFields is an Access without its JSON methods.
type accessFields Access

type storedAccess struct {
	accessFields
	Extended *accessFields `json:"extended,omitempty"` // replaces the other fields
}

// MarshalJSON puts an access with extensions in a field of its own, beside that of the basic rules.
func (a *Access) MarshalJSON() ([]byte, error) {
	stored := storedAccess{accessFields: accessFields(*a)}
	if a.Rules.isExtended() || a.Audit.isExtended() {
		stored = storedAccess{accessFields(*newAccess(a.Rules.Basic(), a.Audit.Basic())), (*accessFields)(a)}
	}
	return json.Marshal(stored)
}

// UnmarshalJSON reverses MarshalJSON.
func (a *Access) UnmarshalJSON(data []byte) error {
	var stored storedAccess
	err := json.Unmarshal(data, &stored)
	*a = Access(stored.accessFields)
	if stored.Extended != nil {
		*a = Access(*stored.Extended)
	}
	return err
}

// Unconditional returns the grants that no Deny rule limits. They are all that an agent of 0.2.0 can enforce.
func (r *Rules) Unconditional() (grants []Grant) {
	for _, s := range r.streams() {
		if len(s.Except) == 0 {
			grants = append(grants, s.Grant)
		}
	}
	return grants
}

func withoutExtensions(patterns []PathPattern) []PathPattern {
	wider := slices.Clone(patterns)
	for i, p := range patterns {
		wider[i] = p.withoutExtension()
	}
	return wider
}
