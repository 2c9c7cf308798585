package report

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/gateway"
)

// Gateway holds the inputs for a Gateway's status.
type Gateway struct {
	gateway.Gateway
	Quarantined bool              // the status writer adds the quarantine details
	Client      condition.Problem // problem with the backend client certificate
	Sections    []Section         // the Gateway's own listeners, in spec order
	Sets        int               // number of attached ListenerSets
	Unlisted    []object.Key      // policies whose status.ancestors is too full to list the Gateway
	Served      bool              // at least one listener is published to proxies
}

// Section holds the inputs for a listener's status.
type Section struct {
	gateway.Section
	Rejected condition.Problem // for Accepted=False, including port conflicts and Envoy validation
	Refs     condition.Problem // for ResolvedRefs=False
	Unmapped bool              // the Gateway's Service does not expose the port yet
	Attached int
	Served   bool // the listener is published to proxies
}

// Status returns the Gateway's status.
func (g Gateway) Status() *gatewayv1.GatewayStatus {
	value := &gatewayv1.GatewayStatus{Addresses: addresses(g.Addresses), AttachedListenerSets: new(int32(g.Sets))}
	for _, s := range g.Sections {
		value.Listeners = append(value.Listeners, s.status(g.Generation, g.Quarantined))
	}
	list := []metav1.Condition{g.accepted(), g.programmed(), g.resolved()}
	if g.Insecure() {
		list = append(list, condition.True(gatewayv1.GatewayConditionInsecureFrontendValidationMode, gatewayv1.GatewayReasonConfigurationChanged,
			"clients are accepted even without a valid certificate"))
	}
	if p := g.Ineffective; !p.IsZero() {
		list = append(list, condition.False(condition.Effective, p.Reason, p.Message))
	}
	value.Conditions = condition.WithGeneration(g.Generation, list...)
	return value
}

// maxAddresses is the Gateway API's limit on status.addresses.
const maxAddresses = 16

func addresses(published []string) []gatewayv1.GatewayStatusAddress {
	var list []gatewayv1.GatewayStatusAddress
	for _, a := range published[:min(len(published), maxAddresses)] {
		kind := gatewayv1.HostnameAddressType
		if _, err := netip.ParseAddr(a); err == nil {
			kind = gatewayv1.IPAddressType
		}
		list = append(list, gatewayv1.GatewayStatusAddress{Type: &kind, Value: a})
	}
	return list
}

// accepted returns the Accepted condition. One valid listener suffices, even if it comes from a
// ListenerSet. The message names the invalid listeners.
func (g Gateway) accepted() metav1.Condition {
	var notes []string
	for _, n := range g.notes() {
		notes = append(notes, n.Message)
	}
	kind, invalid := gatewayv1.GatewayConditionAccepted, gatewayv1.GatewayReasonListenersNotValid
	good := named(g.Sections, func(s Section) bool { return s.Rejected.IsZero() })
	bad := named(g.Sections, func(s Section) bool { return !s.Rejected.IsZero() })
	listeners := fmt.Sprintf("invalid listeners: %s; accepted: %s", cmp.Or(bad, "none"), cmp.Or(good, "none"))
	switch {
	case !g.Rejected.IsZero() && g.Rejected.Reason != string(invalid):
		return condition.False(kind, g.Rejected.Reason, g.withLastGoodNote(g.Rejected.Message))
	case bad == "":
		return condition.True(kind, gatewayv1.GatewayReasonAccepted, withNotes("every listener is valid", notes))
	case good == "" && g.Sets == 0:
		return condition.False(kind, invalid, listeners)
	case good == "":
		listeners += fmt.Sprintf("; accepted ListenerSets: %d", g.Sets)
	}
	return condition.True(kind, invalid, withNotes(listeners, notes))
}

// withLastGoodNote extends an error message if the Gateway is served with last known good parameters.
func (g Gateway) withLastGoodNote(message string) string {
	if !g.UsesLastGood {
		return message
	}
	return message + "; the Gateway is still served with its last known good parameters"
}

// maxNamed limits the number of objects or hosts named in one message.
const maxNamed = 8

// Abbreviate joins the first few items of a list and counts the rest.
func Abbreviate(list []string) string { return strings.Join(abridge.List(list, maxNamed), ", ") }

func policies(list []object.Key) string {
	names := make([]string, 0, len(list))
	for _, n := range list {
		names = append(names, n.String())
	}
	return "policies " + Abbreviate(names)
}

// withNotes appends notes to a message.
func withNotes(message string, notes []string) string {
	return strings.Join(slices.Concat([]string{message}, notes), "; ")
}

// programmed returns the Programmed condition, which is Unknown if it depends on proxies.
func (g Gateway) programmed() metav1.Condition {
	kind := gatewayv1.GatewayConditionProgrammed
	switch {
	case !g.Rejected.IsZero():
		return condition.False(kind, gatewayv1.GatewayReasonInvalid, g.withLastGoodNote("the Gateway is not accepted"))
	case !g.Unusable.IsZero():
		return condition.False(kind, g.Unusable.Reason, g.Unusable.Message)
	case !g.Unreachable.IsZero():
		return condition.False(kind, g.Unreachable.Reason, g.Unreachable.Message)
	case !g.Quarantined && !g.Served:
		return condition.False(kind, gatewayv1.GatewayReasonInvalid, "no listener can be programmed")
	}
	return condition.Unknown(kind, gatewayv1.GatewayReasonPending)
}

func (g Gateway) resolved() metav1.Condition {
	kind := gatewayv1.GatewayConditionResolvedRefs
	if !g.Client.IsZero() { // checked first, because no listener condition reports it
		return condition.False(kind, g.Client.Reason, g.Client.Message)
	}
	if bad := named(g.Sections, func(s Section) bool { return !s.Refs.IsZero() }); bad != "" {
		return condition.False(kind, gatewayv1.GatewayReasonListenersNotResolved, "listeners with unresolved references: "+bad)
	}
	return condition.True(kind, gatewayv1.GatewayReasonResolvedRefs, "every reference is resolved")
}

// named returns the comma-separated names of the listeners that satisfy the predicate.
func named(sections []Section, is func(Section) bool) string {
	var list []string
	for _, s := range sections {
		if is(s) {
			list = append(list, s.Name)
		}
	}
	return strings.Join(list, ", ")
}

func (s Section) status(generation int64, held bool) gatewayv1.ListenerStatus {
	valid := "the listener is valid"
	if s.OverMisdirectionLimit {
		valid += fmt.Sprintf("; its port has more than %d HTTPS listeners, so a request for another listener's hostname gets 404 instead of 421", gateway.MisdirectionLimit)
	}
	list := []metav1.Condition{
		condition.TrueUnless(s.Rejected, gatewayv1.ListenerConditionAccepted, gatewayv1.ListenerReasonAccepted, valid),
		s.programmed(held),
		condition.TrueUnless(s.Refs, gatewayv1.ListenerConditionResolvedRefs, gatewayv1.ListenerReasonResolvedRefs, "every reference is resolved"),
	}
	if s.Conflict {
		list = append(list, condition.True(gatewayv1.ListenerConditionConflicted, s.Rejected.Reason, s.Rejected.Message))
	} else {
		list = append(list, condition.False(gatewayv1.ListenerConditionConflicted, gatewayv1.ListenerReasonNoConflicts, "the listener does not conflict with any other"))
	}
	if len(s.Overlap) > 0 {
		list = append(list, condition.True(gatewayv1.ListenerConditionOverlappingTLSConfig, gatewayv1.ListenerReasonOverlappingHostnames, "hostnames overlap with those of "+strings.Join(s.Overlap, ", ")))
	}
	return gatewayv1.ListenerStatus{
		Name:           gatewayv1.SectionName(s.Name),
		SupportedKinds: s.Kinds,
		AttachedRoutes: int32(s.Attached),
		Conditions:     condition.WithGeneration(generation, list...),
	}
}

func (s Section) programmed(held bool) metav1.Condition {
	kind := gatewayv1.ListenerConditionProgrammed
	switch {
	case s.Rejected.Reason == string(gatewayv1.ListenerReasonPortUnavailable), s.Conflict && s.Parent().Kind == object.ListenerSet:
		return condition.False(kind, s.Rejected.Reason, s.Rejected.Message)
	case s.Unmapped:
		return condition.False(kind, gatewayv1.ListenerReasonPending, "the Gateway's Service does not expose this port yet")
	case !s.Served && !held:
		return condition.False(kind, gatewayv1.ListenerReasonInvalid, "the listener or its Gateway is not valid")
	}
	return condition.Unknown(kind, gatewayv1.ListenerReasonPending)
}
