package istio

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

// If two selectors have unrelated labels, the input's pods decide whether they overlap, or whether one covers the
// other. A later pod can contradict that result and lose a check, so policies deny such pods.

// dependsOnOthers reports whether the result for a binding is correct only with certain other policies on its pods.
func (b *binding) dependsOnOthers() bool {
	return !b.atPod() || b.closesOtherPorts() || slices.ContainsFunc(b.clauses, func(cl clause) bool { return cl.has(tokenAttributes...) })
}

// denyLaterPods denies the pods that would change the relation between a scope and that of any other policy.
func (c *converter) denyLaterPods(subject *migrate.Subject, s scope) {
	grants := func(b *binding) bool { return b.allows() && b.atPod() }
	isGrant := slices.ContainsFunc(c.bindings[s.namespace], func(b *binding) bool { return b.Subject == subject && grants(b) })
	var apart []scope
	var selectors []configv1.PodSelector
	relate := func(o scope, mayOverlap bool) {
		selectors = slice.AppendNew(selectors, slices.Concat(s.escapesFrom(o), o.escapesFrom(s))...)
		if !mayOverlap && !labels.Conflicts(s.labels, o.labels) && !s.overlaps(o) {
			apart = append(apart, o)
		}
	}
	for _, b := range c.bindings[s.namespace] {
		relate(b.scope, isGrant && grants(b)) // ALLOW policies add up in both products.
	}
	for _, p := range slice.Where(c.peers, func(p *peerPolicy) bool { return p.namespace == s.namespace }) {
		relate(p.scope, false)
	}
	selectors = append(selectors, s.withAnyOf(apart)...)
	for _, selector := range selectors {
		o := c.denialOfPods(subject, s.namespace, selector)
		subject.Share(o)
		subject.Differs("spec", "AccessPolicy %s denies later pods that combine the labels of several policies in a new way; convert again with such a pod in the input", o.Name)
	}
}

// denialOfPods returns the one policy that denies the pods of a selector.
func (c *converter) denialOfPods(subject *migrate.Subject, namespace string, selector configv1.PodSelector) *configv1.AccessPolicy {
	id := fmt.Sprint(namespace, selector)
	if c.laterPods[id] == nil {
		c.laterPods[id] = migrate.DenyCalls(namespace, selector)
		subject.Add(object.AccessPolicy, key.Name{Namespace: namespace, Name: subject.Key.Name + "-later-pods"}, c.laterPods[id])
	}
	return c.laterPods[id]
}

// withAnyOf returns selectors for the pods of s that are also in one of the others. They match no pod of the input,
// which has none in both.
func (s scope) withAnyOf(others []scope) (list []configv1.PodSelector) {
	values := map[string][]configv1.LabelValue{}
	for _, o := range others {
		name, count := s.rarestLabel(o)
		if count > 0 {
			list = slice.AppendNew(list, scope{labels: labels.Merge(s.labels, o.labels)}.selector())
			continue
		}
		values[name] = append(values[name], configv1.LabelValue(o.labels[name]))
	}
	for _, name := range key.Sorted(values, strings.Compare) {
		list = append(list, s.selectorWith(name, metav1.LabelSelectorOpIn, distinct(values[name])...))
	}
	return list
}

// escapesFrom returns selectors for the pods of s outside another scope, if only the input's pods say that there are none.
func (s scope) escapesFrom(o scope) (list []configv1.PodSelector) {
	if !o.covers(s) {
		return nil
	}
	for _, name := range s.missingLabels(o) {
		list = append(list, s.selectorWith(name, metav1.LabelSelectorOpNotIn, configv1.LabelValue(o.labels[name])))
	}
	return list
}

func (s scope) selectorWith(name string, operator metav1.LabelSelectorOperator, values ...configv1.LabelValue) configv1.PodSelector {
	out := s.selector()
	out.MatchExpressions = []configv1.LabelRequirement{{Key: name, Operator: operator, Values: values}}
	return out
}
