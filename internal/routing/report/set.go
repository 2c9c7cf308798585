package report

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/routing/condition"
)

// parentNotProgrammed is a reason that the Gateway API documents without defining a constant.
const parentNotProgrammed = "ParentNotProgrammed"

// ListenerSet holds the inputs for a ListenerSet's status.
type ListenerSet struct {
	Generation  int64
	Quarantined bool              // the status writer adds the quarantine details
	Allowed     bool              // the Gateway allows the ListenerSet
	Parent      condition.Problem // why the Gateway is not accepted
	Unusable    condition.Problem // why the Gateway can never be programmed
	Sections    []Section         // the ListenerSet's listeners, in spec order
}

// Accepted reports whether the ListenerSet counts as attached to its Gateway.
func (s ListenerSet) Accepted() bool {
	return s.Allowed && s.Parent.IsZero() && (s.Quarantined || slices.ContainsFunc(s.Sections, s.good))
}

// good reports whether a listener is usable. A valid listener without a certificate is not.
func (s ListenerSet) good(l Section) bool {
	return l.Rejected.IsZero() && (l.Served || !s.Unusable.IsZero())
}

// Status returns the ListenerSet's status, which covers only its own listeners.
func (s ListenerSet) Status() *gatewayv1.ListenerSetStatus {
	value := &gatewayv1.ListenerSetStatus{Conditions: condition.WithGeneration(s.Generation, s.accepted(), s.programmed())}
	for _, l := range s.Sections {
		value.Listeners = append(value.Listeners, gatewayv1.ListenerEntryStatus(l.status(s.Generation, s.Quarantined)))
	}
	return value
}

func (s ListenerSet) accepted() metav1.Condition {
	kind := gatewayv1.ListenerSetConditionAccepted
	invalid := gatewayv1.ListenerSetReasonListenersNotValid
	bad := named(s.Sections, func(l Section) bool { return !s.good(l) })
	switch {
	case !s.Allowed:
		return condition.False(kind, gatewayv1.ListenerSetReasonNotAllowed, "the Gateway's allowedListeners does not allow this ListenerSet")
	case !s.Parent.IsZero():
		return condition.False(kind, gatewayv1.ListenerSetReasonParentNotAccepted, "the Gateway is not accepted")
	case !s.Accepted():
		return condition.False(kind, invalid, "no listener is valid")
	case bad != "":
		return condition.True(kind, invalid, fmt.Sprintf("invalid listeners: %s; the others are accepted", bad))
	}
	return condition.True(kind, gatewayv1.ListenerSetReasonAccepted, "every listener is valid")
}

// programmed returns the Programmed condition, which is Unknown if it depends on proxies.
func (s ListenerSet) programmed() metav1.Condition {
	kind := gatewayv1.ListenerSetConditionProgrammed
	switch {
	case !s.Allowed:
		return condition.False(kind, gatewayv1.ListenerSetReasonNotAllowed, "the Gateway's allowedListeners does not allow this ListenerSet")
	case !s.Parent.IsZero(), !s.Unusable.IsZero():
		return condition.False(kind, parentNotProgrammed, "the Gateway is not programmed")
	case !s.Accepted():
		return condition.False(kind, gatewayv1.ListenerSetReasonListenersNotValid, "no listener can be programmed")
	}
	return condition.Unknown(kind, gatewayv1.ListenerSetReasonPending)
}
