package istio

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
)

// scope is the set of pods that have some labels in one namespace.
type scope struct {
	namespace string
	labels    labels.Set
	pods      []*corev1.Pod // The input has these pods of the scope.
}

func selects(selector, set labels.Set) bool {
	return labels.ValidatedSetSelector(selector).Matches(set)
}

func (c *converter) readPods() {
	for _, w := range c.Workloads {
		isGateway := slices.ContainsFunc(c.gateways, func(g *gateway) bool { return g.workload == workloadName(w) })
		if !isGateway && !foreign.IsIstioGatewayPod(c.Objects, w.Pod) {
			c.pods[w.Owner.Namespace] = append(c.pods[w.Owner.Namespace], w.Pod)
		}
	}
}

func (c *converter) scope(namespace string, selector labels.Set) scope {
	return scope{namespace, selector, slice.Where(c.pods[namespace], func(p *corev1.Pod) bool { return selects(selector, p.Labels) })}
}

// covers reports whether s has all pods of another scope. For unrelated labels, the input's pods decide.
func (s scope) covers(o scope) bool {
	outside := func(p *corev1.Pod) bool { return !selects(s.labels, p.Labels) }
	return selects(s.labels, o.labels) || len(o.labels) > 0 && len(o.pods) > 0 && !slices.ContainsFunc(o.pods, outside)
}

// overlaps reports whether a pod may be in both scopes. For unrelated labels, the input's pods decide if both have some.
func (s scope) overlaps(o scope) bool {
	switch {
	case labels.Conflicts(s.labels, o.labels):
		return false
	case len(s.pods) == 0 || len(o.pods) == 0:
		return true
	}
	return slices.ContainsFunc(s.pods, func(p *corev1.Pod) bool { return selects(o.labels, p.Labels) })
}

// missingLabels returns the sorted names of the labels that another scope requires, and s does not.
func (s scope) missingLabels(o scope) []string {
	return slice.Where(key.Sorted(o.labels, strings.Compare), func(name string) bool { return !selects(labels.Set{name: o.labels[name]}, s.labels) })
}

// rarestLabel returns the missing label that the fewest pods of s have, and their number. One must be missing.
func (s scope) rarestLabel(o scope) (name string, pods int) {
	count := func(name string) int {
		return len(slice.Where(s.pods, func(p *corev1.Pod) bool { return p.Labels[name] == o.labels[name] }))
	}
	name = slices.MinFunc(s.missingLabels(o), func(a, b string) int { return count(a) - count(b) })
	return name, count(name)
}

// canExcludeLaterPods reports whether a later pod may be in both scopes, and has a label that today's pods of s lack.
func (s scope) canExcludeLaterPods(o scope) bool {
	for name, value := range o.labels {
		if !slices.ContainsFunc(s.pods, func(p *corev1.Pod) bool { return p.Labels[name] == value }) {
			return !labels.Conflicts(s.labels, o.labels)
		}
	}
	return false
}

func (s scope) selector() configv1.PodSelector {
	out := configv1.PodSelector{MatchLabels: map[string]configv1.LabelValue{}}
	for name, value := range s.labels {
		out.MatchLabels[name] = configv1.LabelValue(value)
	}
	return out
}

// without returns a selector that has no pod of the other scopes, none of which may cover s. A selector cannot negate
// several labels together, so it excludes the rarest label of each scope.
func (s scope) without(others []scope) configv1.PodSelector {
	excluded := map[string][]configv1.LabelValue{}
	for _, o := range others {
		rarest, _ := s.rarestLabel(o)
		excluded[rarest] = append(excluded[rarest], configv1.LabelValue(o.labels[rarest]))
	}
	out := s.selector()
	for _, name := range key.Sorted(excluded, strings.Compare) {
		out.MatchExpressions = append(out.MatchExpressions, configv1.LabelRequirement{Key: name, Operator: metav1.LabelSelectorOpNotIn, Values: distinct(excluded[name])})
	}
	return out
}

func (c *converter) service(n key.Name) *corev1.Service {
	o, _ := c.Objects[n.Object(object.Service)].(*corev1.Service)
	return o
}

// namespace returns an object without labels if the input has none.
func (c *converter) namespace(name string) *corev1.Namespace {
	o, _ := c.Objects[object.Key{Kind: object.Namespace, Name: name}].(*corev1.Namespace)
	return cmp.Or(o, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}})
}

// isLabeled reports whether a namespace has a label of either mesh.
func (c *converter) isLabeled(namespace string) bool {
	own := labels.Set(c.namespace(namespace).Labels)
	return foreign.HasIstioLabel(own) || own.Has(mesh.ManagedLabel)
}

// dataplaneModes returns the mode of each pod of a scope, or that of a new pod if the input has none.
func (c *converter) dataplaneModes(s scope) (modes []foreign.IstioMode) {
	for _, p := range orZero(s.pods) {
		modes = append(modes, foreign.IstioModeOf(c.namespace(s.namespace).Labels, cmp.Or(p, &corev1.Pod{})))
	}
	return modes
}

// isAmbient reports whether ztunnel enforces the policies of some pods of a scope.
func (c *converter) isAmbient(s scope) bool {
	return slices.Contains(c.dataplaneModes(s), foreign.IstioAmbient)
}
