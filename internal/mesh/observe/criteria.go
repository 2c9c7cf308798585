package observe

import (
	"slices"

	"aether.io/aether/internal/model/mesh"
)

// Criteria holds the rules against which an audit checks a pod's calls. The zero value allows all, so it records none.
type Criteria struct {
	Access    *mesh.Rules    `json:"access,omitempty"`
	Plaintext mesh.Plaintext `json:"plaintext,omitempty"`
	Egress    *mesh.Egress   `json:"egress,omitempty"`
}

// CriteriaOf returns the audited part of a pod's policies.
func CriteriaOf(p mesh.Policies) Criteria {
	return Criteria{Access: p.Audit, Plaintext: p.PlaintextAudit, Egress: p.EgressAudit}
}

// Covers reports whether c allows every call that leaves no Finding under old. It compares single rules, so it can
// return false for an equivalent policy that is written differently.
func (c Criteria) Covers(old Criteria) bool { return c.coversAccess(old) && c.coversEgress(old) }

func (c Criteria) coversAccess(old Criteria) bool {
	if c.Access == nil || old.Access == nil {
		return c.Access == nil
	}
	granted := func(r mesh.Rule) bool { return coversAll(c.Access.Grants, r.Grants(), mesh.Grant.Covers) }
	conditional := slices.DeleteFunc(slices.Clone(old.Access.Allow), granted)
	return coversAll(c.Access.Grants, old.Access.Grants, mesh.Grant.Covers) &&
		coversAll(c.Access.Allow, conditional, coversRule) &&
		coversAll(old.Access.Deny, c.Access.Deny, coversRule) &&
		coversAll(c.Plaintext, old.Plaintext, coversPlaintext)
}

func (c Criteria) coversEgress(old Criteria) bool {
	if c.Egress == nil || old.Egress == nil {
		return c.Egress == nil
	}
	now, before := c.Egress.Boundary, old.Egress.Boundary
	if before.AllPods && !now.AllPods || now.CheckEndpoints && !before.CheckEndpoints {
		return false
	}
	return coversAll(c.Egress.Allow, old.Egress.Allow, coversOutside)
}

// coversAll reports whether each element of narrow has one in wide that covers it.
func coversAll[T any](wide, narrow []T, covers func(wide, narrow T) bool) bool {
	for _, n := range narrow {
		if !slices.ContainsFunc(wide, func(w T) bool { return covers(w, n) }) {
			return false
		}
	}
	return true
}

// coversFilter is coversAll for lists that match everything if they are empty.
func coversFilter[T any](wide, narrow []T, covers func(wide, narrow T) bool) bool {
	return len(wide) == 0 || len(narrow) > 0 && coversAll(wide, narrow, covers)
}

func equal[T comparable](a, b T) bool { return a == b }

// coversRule ignores the names, which change when a rule is inserted.
func coversRule(wide, narrow mesh.Rule) bool {
	return sameCheck(wide.Check, narrow.Check) && coversFilter(wide.Requests, narrow.Requests, coversRequest) &&
		coversAll(narrow.NotPrincipals, wide.NotPrincipals, equal) && coversAll(wide.Grants(), narrow.Grants(), mesh.Grant.Covers)
}

func sameCheck(a, b *mesh.Check) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Kind == b.Kind && a.Spec == b.Spec
}

func coversRequest(wide, narrow mesh.RequestMatch) bool {
	return coversFilter(wide.Methods, narrow.Methods, equal) && coversFilter(wide.Paths, narrow.Paths, equal) &&
		coversAll(narrow.NotMethods, wide.NotMethods, equal) && coversAll(narrow.NotPaths, wide.NotPaths, equal) &&
		coversAll(narrow.Headers, wide.Headers, sameHeader)
}

func sameHeader(a, b mesh.HeaderMatch) bool {
	return a.Name == b.Name && a.Whole == b.Whole && slices.Equal(a.Values, b.Values) && slices.Equal(a.NotValues, b.NotValues)
}

func coversPlaintext(wide, narrow mesh.PlaintextGrant) bool {
	return wide.Port == narrow.Port && (!wide.Source.IsValid() || wide.Source.Overlaps(narrow.Source) && wide.Source.Bits() <= narrow.Source.Bits())
}

// coversOutside lets a match by address cover one by name, under which a call to another address is a Finding.
func coversOutside(wide, narrow mesh.Outside) bool {
	switch {
	case wide.Port != 0 && wide.Port != narrow.Port, wide.IsName() != narrow.IsName():
		return false
	case !wide.IsName():
		w, _ := wide.Range()
		n, _ := narrow.Range()
		return w.Overlaps(n) && w.Bits() <= n.Bits()
	case wide.ByAddress:
		return wide.Matches(narrow.Host, narrow.Port)
	}
	return !narrow.ByAddress && wide.Host == narrow.Host
}
