package envoygateway

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

type targetRef = gatewayv1.LocalPolicyTargetReferenceWithSectionName

// attachment holds the fields with which a policy selects its targets.
type attachment struct {
	TargetRef       *policyTarget    `json:"targetRef"`
	TargetRefs      []policyTarget   `json:"targetRefs"`
	TargetSelectors []targetSelector `json:"targetSelectors"`
	MergeType       string           `json:"mergeType"`
}

type policyTarget struct {
	Group       string      `json:"group"`
	Kind        object.Kind `json:"kind"`
	Name        string      `json:"name"`
	SectionName string      `json:"sectionName"`
	Namespace   raw         `json:"namespace" ignored:"a target is always in the policy's namespace"`
}

type targetSelector struct {
	metav1.LabelSelector `json:",inline"`

	Group      string      `json:"group"`
	Kind       object.Kind `json:"kind"`
	Namespaces struct {
		From     string                `json:"from"`
		Selector *metav1.LabelSelector `json:"selector"`
	} `json:"namespaces"`
}

// target is an object, or one of its listeners or rules.
type target struct {
	object.Key
	section string
}

func (t target) ref() targetRef {
	ref := targetRef{SectionName: unlessZero(gatewayv1.SectionName(t.section))}
	ref.Group, ref.Kind, ref.Name = gatewayv1.GroupName, gatewayv1.Kind(t.Kind), gatewayv1.ObjectName(t.Name)
	return ref
}

func (t target) String() string {
	if t.section == "" {
		return t.Key.String()
	}
	return fmt.Sprintf("section %s of %s", t.section, t.Key)
}

// policies holds the policies of one kind. Each target has the oldest policy that selects it.
type policies struct {
	targets  []target
	byTarget map[target]*source
	reached  map[target]bool // A converted Gateway or route has looked the target up.
}

func (c *converter) attach(sources []*source) *policies {
	p := &policies{byTarget: map[target]*source{}, reached: map[target]bool{}}
	for _, s := range sources {
		targets := c.targets(s)
		if len(targets) == 0 && c.Config.Analysis.Complete {
			s.Differs("spec", "selects no object, so nothing is converted")
		} else if len(targets) == 0 {
			s.Unsupported("spec", "selects no object of the input; add its targets")
		}
		for _, t := range targets {
			if older := p.byTarget[t]; older != nil {
				reportConflict(s, older, t)
				continue
			}
			p.byTarget[t] = s
			p.targets = append(p.targets, t)
		}
	}
	return p
}

func reportConflict(s, older *source, t target) {
	if !older.Meta.CreationTimestamp.IsZero() {
		s.Info("spec", "has no effect on %s, where the older %s applies", t, older.Key)
		return
	}
	older.valid = false
	older.Close("spec", "%s also selects %s, and the input does not show which policy is older; remove one, or read a cluster", s.Key, t)
	s.Unsupported("spec", "is not converted for %s, which %s also selects", t, older.Key)
}

func (c *converter) targets(s *source) (out []target) {
	spec := specOf[attachment](effective{source: s})
	if spec.TargetRef != nil {
		spec.TargetRefs = append(spec.TargetRefs, *spec.TargetRef)
	}
	for _, ref := range spec.TargetRefs {
		out = slice.AppendNew(out, target{object.Key{Kind: ref.Kind, Namespace: s.Key.Namespace, Name: ref.Name}, ref.SectionName})
	}
	for _, selector := range spec.TargetSelectors {
		s.Differs("spec.targetSelectors", "the result names the objects that match now; add later ones to it yourself")
		for _, k := range key.Sorted(c.Objects, object.Key.Compare) {
			if k.Kind == selector.Kind && matches(&selector.LabelSelector, c.Objects[k].GetLabels()) && c.selectsNamespace(s, selector, k) {
				out = slice.AppendNew(out, target{Key: k})
			}
		}
	}
	return out
}

func (c *converter) selectsNamespace(s *source, selector targetSelector, k object.Key) bool {
	switch selector.Namespaces.From {
	case "All":
		return c.granted(s.Key, k)
	case "Selector":
		return c.granted(s.Key, k) && matches(selector.Namespaces.Selector, c.namespaceLabels(k.Namespace))
	}
	return k.Namespace == s.Key.Namespace
}

func (c *converter) namespaceLabels(name string) map[string]string {
	all := map[string]string{corev1.LabelMetadataName: name}
	if namespace := c.Objects[object.Key{Kind: object.Namespace, Name: name}]; namespace != nil {
		maps.Copy(all, namespace.GetLabels())
	}
	return all
}

func matches(selector *metav1.LabelSelector, set labels.Set) bool {
	parsed, err := metav1.LabelSelectorAsSelector(selector)
	return err == nil && parsed.Matches(set)
}

// first returns the policy of the first target that has one.
func (p *policies) first(targets ...target) (e effective) {
	for _, t := range targets {
		p.reached[t] = true
		e.source = cmp.Or(e.source, p.byTarget[t])
	}
	return e
}

func (p *policies) ofParent(of *parent) effective {
	return p.first(target{Key: of.old}, target{Key: of.oldGateway})
}

func (p *policies) ofListener(l *listener) effective {
	return p.first(target{l.parent.old, string(l.Name)}, target{Key: l.parent.old}, target{Key: l.parent.oldGateway})
}

// ofRoute returns the policy that targets a route or rule itself. Envoy Gateway merges it with the closest policy of
// the listener, and never merges a rule's policy with that of its route.
func (p *policies) ofRoute(t target, l *listener) effective {
	e := p.first(t)
	if e.exists() && e.merges {
		e.base = p.ofListener(l).source
	}
	return e
}

// inForce returns the policy that applies to the requests of a rule.
func (p *policies) inForce(rule target, l *listener) effective {
	return cmp.Or(p.ofRoute(rule, l), p.ofRoute(target{Key: rule.Key}, l), p.ofListener(l))
}

// detached returns the targets that belong to no converted Gateway.
func (p *policies) detached() []target {
	return slices.DeleteFunc(slices.Clone(p.targets), func(t target) bool { return p.reached[t] })
}
