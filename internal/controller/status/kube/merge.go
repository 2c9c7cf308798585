package kube

import (
	"fmt"
	"slices"

	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/report"
)

// Matches reports whether Aether's part of the object's status matches d. It does not modify o.
func (s *Sink) Matches(o object.Object, d status.Document) bool {
	now, ok := o.DeepCopyObject().(object.Object)
	return ok && s.merge(now, d) == nil && object.SemanticEqual(o, now)
}

// HasOurs reports whether Remove would change the object's status. It does not modify o.
func (s *Sink) HasOurs(o object.Object) bool {
	switch o := o.(type) {
	case *gatewayv1.Gateway:
		return clearGateway(o.Status.DeepCopy(), fieldsOf(o, s.managers))
	case *gatewayv1.ListenerSet:
		return clearSet(o.Status.DeepCopy(), fieldsOf(o, s.managers))
	}
	return len(s.ownEntries(o)) > 0
}

// ownEntries returns Aether's parent entries of a route, or its ancestor entries of a policy.
func (s *Sink) ownEntries(o object.Object) []entry {
	var all []entry
	switch kind := s.describe(o); {
	case kind.IsRoute():
		parents := kind.RouteStatus(o).Parents
		for i := range parents {
			all = append(all, parent(&parents[i]))
		}
	case kind.IsPolicy():
		ancestors := kind.PolicyStatus(o).Ancestors
		for i := range ancestors {
			all = append(all, ancestor(&ancestors[i]))
		}
	}
	return slices.DeleteFunc(all, func(e entry) bool { return e.controller != s.controller })
}

// observedGeneration returns the newest generation in Aether's parent or ancestor entries, or 0.
func (s *Sink) observedGeneration(o object.Object) int64 {
	newest := int64(0)
	for _, e := range s.ownEntries(o) {
		for _, c := range *e.conditions {
			newest = max(newest, c.ObservedGeneration)
		}
	}
	return newest
}

// merge replaces Aether's part of the object's status with d.
func (s *Sink) merge(o object.Object, d status.Document) error {
	switch v := d.Status.(type) {
	case *gatewayv1.GatewayClassStatus:
		o := o.(*gatewayv1.GatewayClass)
		o.Status.SupportedFeatures = v.SupportedFeatures
		o.Status.Conditions = mergeConditions(o.Status.Conditions, v.Conditions)
	case *gatewayv1.GatewayStatus:
		o := o.(*gatewayv1.Gateway)
		next := v.DeepCopy()
		next.Conditions = mergeGatewayConditions(o.Status.Conditions, v.Conditions)
		mergeListeners(o.Status.Listeners, next.Listeners, func(l *gatewayv1.ListenerStatus) (gatewayv1.SectionName, *[]metav1.Condition) {
			return l.Name, &l.Conditions
		})
		o.Status = *next
	case *gatewayv1.ListenerSetStatus:
		o := o.(*gatewayv1.ListenerSet)
		next := v.DeepCopy()
		next.Conditions = mergeConditions(o.Status.Conditions, v.Conditions)
		mergeListeners(o.Status.Listeners, next.Listeners, func(l *gatewayv1.ListenerEntryStatus) (gatewayv1.SectionName, *[]metav1.Condition) {
			return l.Name, &l.Conditions
		})
		o.Status = *next
	case *gatewayv1.RouteStatus:
		stored := s.describe(o).RouteStatus(o)
		stored.Parents = mergeEntries(s, stored.Parents, v.Parents, maxParents, parent)
	case *report.IngressStatus:
		mergeIngress(o.(*networkingv1.Ingress), v)
	case *gatewayv1.PolicyStatus:
		stored := s.describe(o).PolicyStatus(o)
		stored.Ancestors = mergeEntries(s, stored.Ancestors, v.Ancestors, maxAncestors, ancestor)
	case *configv1.AccessPolicyStatus:
		stored, next := s.describe(o).PodPolicyStatus(o), v.DeepCopy()
		next.Conditions = mergeConditions(stored.Conditions, v.Conditions)
		*stored = *next
	case *configv1.MeshConfigStatus:
		o := o.(*configv1.MeshConfig)
		next := v.DeepCopy()
		next.Conditions = slices.DeleteFunc(mergeConditions(o.Status.Conditions, v.Conditions), func(c metav1.Condition) bool { return slices.Contains(d.Absent, c.Type) })
		o.Status = *next
	default:
		return fmt.Errorf("unsupported status type %T", d.Status)
	}
	return nil
}

// clear removes Aether's part of a status that other controllers may also write. That includes a
// Gateway that moved to another GatewayClass.
func (s *Sink) clear(o object.Object) {
	switch o := o.(type) {
	case *gatewayv1.Gateway:
		clearGateway(&o.Status, fieldsOf(o, s.managers))
	case *gatewayv1.ListenerSet:
		clearSet(&o.Status, fieldsOf(o, s.managers))
	}
	switch kind := s.describe(o); {
	case kind.IsRoute():
		stored := kind.RouteStatus(o)
		stored.Parents = mergeEntries(s, stored.Parents, nil, maxParents, parent)
	case kind.IsPolicy():
		stored := kind.PolicyStatus(o)
		stored.Ancestors = mergeEntries(s, stored.Ancestors, nil, maxAncestors, ancestor)
	}
}

// entry is a common view of a route's parent status and a policy's ancestor status.
type entry struct {
	controller gatewayv1.GatewayController
	ref        *gatewayv1.ParentReference
	conditions *[]metav1.Condition
}

func parent(p *gatewayv1.RouteParentStatus) entry {
	return entry{p.ControllerName, &p.ParentRef, &p.Conditions}
}

func ancestor(p *gatewayv1.PolicyAncestorStatus) entry {
	return entry{p.ControllerName, &p.AncestorRef, &p.Conditions}
}

// List size limits of the Gateway API.
const (
	maxParents    = 32
	maxAncestors  = 16
	maxConditions = 8
)

// mergeEntries returns the entries of other controllers unchanged, followed by as many wanted entries
// as fit within limit.
func mergeEntries[T any](s *Sink, now, wanted []T, limit int, of func(*T) entry) []T {
	out := make([]T, 0, len(now)+len(wanted)) // never nil: the field is required
	for i := range now {
		if of(&now[i]).controller != s.controller {
			out = append(out, now[i])
		}
	}
	for i := range wanted[:min(len(wanted), max(0, limit-len(out)))] {
		next := wanted[i]
		e := of(&next)
		*e.conditions = append([]metav1.Condition(nil), *e.conditions...)
		if e.ref.Group == nil { // apply the API server's defaults, or the entry would never compare equal
			e.ref.Group = ptr.To(gatewayv1.Group(gatewayv1.GroupName))
		}
		if e.ref.Kind == nil {
			e.ref.Kind = ptr.To(gatewayv1.Kind("Gateway"))
		}
		for j := range now {
			if old := of(&now[j]); old.controller == s.controller && object.SemanticEqual(old.ref, e.ref) {
				keepTransitions(*old.conditions, *e.conditions)
			}
		}
		out = append(out, next)
	}
	return out
}

// mergeConditions sets the wanted conditions in a copy of now, preserving other types.
func mergeConditions(now, wanted []metav1.Condition) []metav1.Condition {
	wanted = slices.Clone(wanted)
	keepTransitions(now, wanted)
	out := slices.Clone(now)
	for _, w := range wanted {
		if i := slices.IndexFunc(out, func(c metav1.Condition) bool { return c.Type == w.Type }); i >= 0 {
			out[i] = w
		} else {
			out = append(out, w)
		}
	}
	return out
}

// mergeGatewayConditions is like mergeConditions, but removes Aether's optional conditions once they
// no longer apply.
func mergeGatewayConditions(now, wanted []metav1.Condition) []metav1.Condition {
	return slices.DeleteFunc(mergeConditions(now, wanted), func(c metav1.Condition) bool {
		optional := c.Type == condition.Effective || c.Type == string(gatewayv1.GatewayConditionInsecureFrontendValidationMode)
		return optional && meta.FindStatusCondition(wanted, c.Type) == nil
	})
}

// keepTransitions copies the stored transition time of each condition whose status is unchanged,
// because another process or replica may have set it. A transition time never moves backward.
func keepTransitions(now, next []metav1.Condition) {
	for i := range next {
		for _, old := range now {
			if old.Type == next[i].Type && (old.Status == next[i].Status || next[i].LastTransitionTime.Before(&old.LastTransitionTime)) {
				next[i].LastTransitionTime = old.LastTransitionTime
			}
		}
	}
}

// mergeListeners applies mergeListenerConditions to the listeners in next that have a stored status.
func mergeListeners[T any](now, next []T, of func(*T) (gatewayv1.SectionName, *[]metav1.Condition)) {
	for i := range next {
		name, wanted := of(&next[i])
		for j := range now {
			if oldName, old := of(&now[j]); oldName == name {
				*wanted = mergeListenerConditions(*old, *wanted)
			}
		}
	}
}

// mergeListenerConditions is like mergeGatewayConditions for a listener. If the list gets too long for the API
// server, it drops the last conditions of other writers.
func mergeListenerConditions(now, wanted []metav1.Condition) (out []metav1.Condition) {
	spare := maxConditions - len(wanted)
	for _, c := range mergeConditions(now, wanted) {
		switch {
		case meta.FindStatusCondition(wanted, c.Type) != nil:
			out = append(out, c)
		case spare > 0 && c.Type != string(gatewayv1.ListenerConditionOverlappingTLSConfig):
			out = append(out, c)
			spare--
		}
	}
	return out
}
