package httprule

import (
	"fmt"
	"slices"
	"strings"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/key"
)

// Set holds the compiled rules of one route.
type Set struct {
	Protocol   Protocol
	Matches    []Match             // in the order of the spec
	Backends   []key.Service       // the clusters that the valid rules use
	Weighted   []key.Service       // the Backends with a weight above zero
	Refs       condition.Problem   // the invalid references, with the reason of the first
	Unresolved []condition.Problem // the problems that Refs combines
	ZeroWeight []RuleID            // the valid rules whose backends all have weight zero
	Invalid    []InvalidRule
	Warnings   []condition.Problem // the parts that have no effect, each with its full field path
	Sections   []string            // the name field of each rule; nil if no rule has one
	rules      int
	pinned     []key.Service // the Backends of rules with session persistence
}

// Section returns the name by which a policy selects the rule with the given index, or "".
func (s Set) Section(rule int) string {
	if rule < len(s.Sections) {
		return s.Sections[rule]
	}
	return ""
}

// Reasons of [Set.Warnings].
const (
	ReasonUnreachableMatch    = "UnreachableMatch"
	ReasonHeaderChangeIgnored = "HeaderChangeIgnored"
	ReasonFieldIgnored        = "FieldIgnored"
)

// RuleID identifies a rule within its route.
type RuleID struct {
	Index int
	Name  string // as it appears in logs and status
}

// InvalidRule is a rule that cannot be served.
type InvalidRule struct {
	RuleID
	condition.Problem
	failing bool // it has a valid match, which returns an error status
	omitted bool // it has an invalid match, which is omitted
}

// Rejected reports whether the route has rules and all of them are invalid.
func (s Set) Rejected() bool { return s.rules > 0 && len(s.Invalid) == s.rules }

// Incomplete reports whether an invalid match is missing from Matches.
func (s Set) Incomplete() bool {
	return slices.ContainsFunc(s.Invalid, func(r InvalidRule) bool { return r.omitted })
}

// Problem summarizes the invalid rules, with the reason of the first. It is zero if all are valid.
func (s Set) Problem() condition.Problem {
	if len(s.Invalid) == 0 {
		return condition.Problem{}
	}
	var list []string
	for _, r := range s.Invalid {
		list = append(list, fmt.Sprintf("%s (%s)", r.Name, r.Message))
	}
	return condition.Problem{Reason: s.Invalid[0].Reason, Message: strings.Join(list, ", ") + ": " + s.Effect(s.Invalid...)}
}

// Effect describes what happens to the requests of the given invalid rules.
func (s Set) Effect(rules ...InvalidRule) string {
	var effects []string
	if slices.ContainsFunc(rules, func(r InvalidRule) bool { return r.failing }) {
		effects = append(effects, "requests for valid matches get "+s.Protocol.InvalidStatus())
	}
	if slices.ContainsFunc(rules, func(r InvalidRule) bool { return r.omitted }) {
		effects = append(effects, "invalid matches are ignored, so their requests go to the next matching rule or get "+s.Protocol.NotFoundStatus())
	}
	return strings.Join(effects, "; ")
}
