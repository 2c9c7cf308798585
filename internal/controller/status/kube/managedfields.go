package kube

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
	"sigs.k8s.io/structured-merge-diff/v6/value"

	"aether.io/aether/internal/model/object"
)

// The status of a Gateway or ListenerSet has no controller name, so ownership comes from
// managedFields: Aether owns a field if it is the field's only manager.

// fields holds the status fields managed by Aether and by other writers.
type fields struct {
	ours, others *fieldpath.Set
}

// fieldsOf splits an object's managed status fields into those of managers and the rest. It ignores
// entries that it cannot parse.
func fieldsOf(o object.Object, managers []string) fields {
	f := fields{&fieldpath.Set{}, &fieldpath.Set{}}
	for _, m := range o.GetManagedFields() {
		set := &fieldpath.Set{}
		if m.FieldsV1 == nil || set.FromJSON(m.FieldsV1.GetRawReader()) != nil {
			continue
		}
		set = set.WithPrefix(field("status"))
		if slices.Contains(managers, m.Manager) && m.Subresource == "status" {
			f.ours = f.ours.Union(set)
		} else {
			f.others = f.others.Union(set)
		}
	}
	return f
}

func (f fields) below(e fieldpath.PathElement) fields {
	return fields{f.ours.WithPrefix(e), f.others.WithPrefix(e)}
}

// onlyOurs reports whether Aether manages part of a field and no other writer does.
func (f fields) onlyOurs(e fieldpath.PathElement) bool {
	return touches(f.ours, e) && !touches(f.others, e)
}

func touches(s *fieldpath.Set, e fieldpath.PathElement) bool {
	return s.Members.Has(e) || !s.WithPrefix(e).Empty()
}

func field(name string) fieldpath.PathElement { return fieldpath.PathElement{FieldName: &name} }

// keyed returns the path element of the list item with the given key value.
func keyed(key, is string) fieldpath.PathElement {
	return fieldpath.PathElement{Key: &value.FieldList{{Name: key, Value: value.NewValueInterface(is)}}}
}

// clearGateway removes Aether's fields from a Gateway status and reports whether there were any.
func clearGateway(s *gatewayv1.GatewayStatus, f fields) bool {
	cleared := clearConditions(&s.Conditions, f)
	cleared = clearListeners(&s.Listeners, f, func(l *gatewayv1.ListenerStatus) (gatewayv1.SectionName, *[]metav1.Condition) {
		return l.Name, &l.Conditions
	}) || cleared
	if s.Addresses != nil && f.onlyOurs(field("addresses")) {
		s.Addresses, cleared = nil, true
	}
	if s.AttachedListenerSets != nil && f.onlyOurs(field("attachedListenerSets")) {
		s.AttachedListenerSets, cleared = nil, true
	}
	return cleared
}

// clearSet removes Aether's fields from a ListenerSet status and reports whether there were any.
func clearSet(s *gatewayv1.ListenerSetStatus, f fields) bool {
	cleared := clearConditions(&s.Conditions, f)
	return clearListeners(&s.Listeners, f, func(l *gatewayv1.ListenerEntryStatus) (gatewayv1.SectionName, *[]metav1.Condition) {
		return l.Name, &l.Conditions
	}) || cleared
}

func clearListeners[T any](list *[]T, f fields, of func(*T) (gatewayv1.SectionName, *[]metav1.Condition)) bool {
	f = f.below(field("listeners"))
	before := len(*list)
	*list = slices.DeleteFunc(*list, func(l T) bool {
		name, _ := of(&l)
		return f.onlyOurs(keyed("name", string(name)))
	})
	cleared := len(*list) != before
	for i := range *list {
		name, conditions := of(&(*list)[i])
		cleared = clearConditions(conditions, f.below(keyed("name", string(name)))) || cleared
	}
	return cleared
}

// clearConditions removes Aether's conditions, except the "Waiting for controller" defaults. The API
// server adds those to an empty list and attributes them to the writer that emptied it.
func clearConditions(list *[]metav1.Condition, f fields) bool {
	f = f.below(field("conditions"))
	before := len(*list)
	*list = slices.DeleteFunc(*list, func(c metav1.Condition) bool {
		isDefault := c.Status == metav1.ConditionUnknown && c.Reason == string(gatewayv1.GatewayReasonPending) && c.LastTransitionTime.Unix() == 0
		return !isDefault && f.onlyOurs(keyed("type", c.Type))
	})
	return len(*list) != before
}
