package routepolicy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// Reasons of the remarks about precedence. They select the code of a finding, and appear in no condition.
const (
	ReasonDropsChecks = "DropsChecks" // the policy removes inherited checks, and does not say so
	ReasonReplaces    = "Replaces"    // the policy replaces inherited settings
	ReasonOverridden  = "Overridden"  // a binding policy takes precedence
)

// outcome is the way in which one policy takes precedence over another.
type outcome uint8

const (
	droppedSetting  outcome = iota // the more specific winner lacks the setting, and does not merge
	replacedSetting                // the more specific winner has the setting too
	boundSetting                   // the binding winner has the setting too
	vainExemption                  // the loser has no settings, and only binding policies are above it
)

// relation is the precedence between a policy and another of its kind.
type relation struct {
	Outcome outcome
	Won     bool
	Other   key.Name
}

func (r relation) compare(o relation) int {
	return cmp.Or(cmp.Compare(r.Outcome, o.Outcome), r.Other.Compare(o.Other))
}

// override is a relation on one route.
type override struct {
	relation
	Fields fieldSet
	Route  object.Key
}

// record notes for the status of two policies that one takes precedence for some settings.
func (r resolver) record(how outcome, winner, loser effective, fields fieldSet) {
	if fields == 0 || !winner.usable() || !loser.usable() {
		return
	}
	put := func(k, other object.Key, won bool) {
		r.overrides.Put(r.node, k, override{relation{how, won, key.NameOf(other)}, fields, r.at.Route}, none{})
	}
	if !loser.Inline {
		put(loser.Policy, winner.Policy, false)
	}
	if !winner.Inline && (how == droppedSetting || how == replacedSetting) {
		put(winner.Policy, loser.Policy, true)
	}
}

// Limits on the length of a status message.
const (
	maxRemarks  = 8
	maxPolicies = 3
)

// precedence describes the settings that a policy replaces or cannot apply. The note names its own settings
// that more specific policies replace.
func (p *Policies) precedence(c *incremental.Node, k object.Key, o object.Object) (remarks []condition.Problem, note string) {
	kind, s := p.config.Kinds.Find(k.Kind), p.schemas[k.Kind]
	relations := map[relation]fieldSet{}
	var lost fieldSet
	var winners []string
	for v := range p.overrides.Each(c, k) {
		if v.Won || v.Outcome == boundSetting || v.Outcome == vainExemption {
			relations[v.relation] |= v.Fields
		} else {
			lost, winners = lost|v.Fields, append(winners, v.Other.String())
		}
	}
	for _, r := range key.Sorted(relations, relation.compare)[:min(len(relations), maxRemarks)] {
		remarks = append(remarks, r.remark(kind, s.names(relations[r]), s.read(o).Fields == 0).At("spec"))
	}
	if lost != 0 {
		slices.Sort(winners)
		note = fmt.Sprintf("; more specific policies (%s) replace its %s on their targets",
			abridge.Names(slices.Compact(winners), maxPolicies), strings.Join(s.names(lost), ", "))
	}
	return remarks, note
}

// remark describes the relation. exempts means that the policy has no settings.
func (r relation) remark(kind Kind, fields []string, exempts bool) condition.Problem {
	names, other := strings.Join(fields, ", "), fmt.Sprintf("%s %s", kind.Kind, r.Other)
	switch {
	case r.Outcome == boundSetting:
		return condition.Problemf(ReasonOverridden, "the binding %s overrides this policy's %s", other, names).At("%s", fields[0])
	case r.Outcome == vainExemption:
		return condition.Problemf(ReasonOverridden, "the policy cannot exempt its targets from %s of the binding %s", names, other)
	case r.Outcome == replacedSetting:
		return condition.Problemf(ReasonReplaces, "the policy replaces %s of %s", names, other)
	case exempts:
		return condition.Problemf(ReasonReplaces, "the policy exempts its targets from %s of %s", names, other)
	}
	reason := ReasonReplaces
	if kind.FailClosed {
		reason = ReasonDropsChecks
	}
	return condition.Problemf(reason, "the policy turns off %s of %s on its targets, because it does not set merge: true", names, other)
}
