// Package printer formats object statuses and their problems as text for a terminal. It queries nothing.
package printer

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/routing/report"
)

// Gateway is a Gateway status that can be printed on one line.
type Gateway struct {
	Namespace, Name string
	Status          gatewayv1.GatewayStatus
	Raw             json.RawMessage // the status as the controller sent it
}

// Gateways returns the Gateways among docs.
func Gateways(docs []inspect.StatusDocument) []Gateway {
	var out []Gateway
	for _, d := range docs {
		if d.Kind != "Gateway" {
			continue
		}
		g := Gateway{Namespace: d.Namespace, Name: d.Name, Raw: d.Status}
		if json.Unmarshal(d.Status, &g.Status) == nil {
			out = append(out, g)
		}
	}
	return out
}

// Pending reports whether the Programmed condition is missing or still has the reason Pending.
func (g Gateway) Pending() bool {
	for _, c := range g.Status.Conditions {
		if c.Type == string(gatewayv1.GatewayConditionProgrammed) {
			return c.Reason == string(gatewayv1.GatewayReasonPending)
		}
	}
	return true
}

// PortUnavailable reports whether a listener could not bind its port.
func (g Gateway) PortUnavailable() bool {
	return slices.ContainsFunc(g.Status.Listeners, func(l gatewayv1.ListenerStatus) bool {
		return slices.ContainsFunc(l.Conditions, func(c metav1.Condition) bool {
			return c.Type == string(gatewayv1.ListenerConditionProgrammed) && c.Reason == string(gatewayv1.ListenerReasonPortUnavailable)
		})
	})
}

// String formats the Gateway's addresses, conditions and listeners on one line.
func (g Gateway) String() string {
	var addresses, listeners []string
	for _, a := range g.Status.Addresses {
		addresses = append(addresses, a.Value)
	}
	for _, l := range g.Status.Listeners {
		listeners = append(listeners, string(l.Name)+" ("+plural.Count(int(l.AttachedRoutes), "route")+")")
	}
	return strings.Join([]string{
		"Gateway/" + g.Namespace + "/" + g.Name,
		"addresses " + cmp.Or(strings.Join(addresses, ","), "none"),
		Conditions(g.Status.Conditions),
		"listeners " + cmp.Or(strings.Join(listeners, ", "), "none"),
	}, "  ")
}

// healthyStatus returns the status that a condition type has when nothing is wrong.
func healthyStatus(kind string) metav1.ConditionStatus {
	switch kind {
	case string(gatewayv1.ListenerConditionConflicted), string(gatewayv1.ListenerConditionOverlappingTLSConfig),
		string(gatewayv1.RouteConditionPartiallyInvalid), configv1.MeshConfigUnknownFields:
		return metav1.ConditionFalse
	}
	return metav1.ConditionTrue
}

// IsHealthy reports whether a condition has the status that it has when nothing is wrong.
func IsHealthy(c metav1.Condition) bool { return c.Status == healthyStatus(c.Type) }

// Conditions formats conditions on one line, with the reason of each unhealthy one. It omits
// conditions that are False and healthy, such as Conflicted=False.
func Conditions(list []metav1.Condition) string {
	var part []string
	for _, c := range list {
		s := c.Type + "=" + string(c.Status)
		if c.Status != healthyStatus(c.Type) {
			s += "(" + c.Reason + ")"
		} else if c.Status == metav1.ConditionFalse {
			continue
		}
		part = append(part, s)
	}
	return strings.Join(part, " ")
}

// PartKind says what a group of conditions describes.
type PartKind string

// Values of PartKind.
const (
	WholeObject  PartKind = ""
	ListenerPart PartKind = "listener"
	ParentPart   PartKind = "parent"
	AncestorPart PartKind = "for"
)

// Part is a listener, parent or ancestor in a status. The zero value is the object itself.
type Part struct {
	Kind PartKind
	Name string
}

// String returns a text such as "listener http" or "parent web/http", or "" for the object itself.
func (p Part) String() string { return join(" ", string(p.Kind), p.Name) }

// ConditionGroup holds the conditions of an object or of one of its listeners, parents or ancestors.
type ConditionGroup struct {
	Part       Part
	Conditions []metav1.Condition
}

// Parts returns the condition groups of a status, starting with the object's own.
func Parts(d inspect.StatusDocument) ([]ConditionGroup, error) {
	type ref struct{ Kind, Name, SectionName string }
	var s struct {
		Conditions []metav1.Condition
		Listeners  []struct {
			Name       string
			Conditions []metav1.Condition
		}
		Parents []struct {
			ParentRef  ref
			Conditions []metav1.Condition
		}
		Ancestors []struct {
			AncestorRef ref
			Conditions  []metav1.Condition
		}
	}
	if err := json.Unmarshal(d.Status, &s); err != nil {
		return nil, err
	}
	name := func(r ref) string {
		if r.Kind == "Service" { // a Gateway may have the same name
			r.Name = "Service/" + r.Name
		}
		return strings.TrimSuffix(r.Name+"/"+r.SectionName, "/")
	}
	var out []ConditionGroup
	if len(s.Conditions) > 0 {
		out = append(out, ConditionGroup{Conditions: s.Conditions})
	}
	for _, l := range s.Listeners {
		out = append(out, ConditionGroup{Part{ListenerPart, l.Name}, l.Conditions})
	}
	for _, p := range s.Parents {
		out = append(out, ConditionGroup{Part{ParentPart, name(p.ParentRef)}, p.Conditions})
	}
	for _, a := range s.Ancestors {
		out = append(out, ConditionGroup{Part{AncestorPart, name(a.AncestorRef)}, a.Conditions})
	}
	return out, nil
}

// UnknownFields returns the messages of an object's UnknownFields conditions. Use it for clusters. In
// standalone mode, unknown fields are already reported as file problems.
func UnknownFields(d inspect.StatusDocument) []string {
	parts, err := Parts(d)
	if err != nil {
		return nil // Problems reports this error
	}
	var out []string
	for _, p := range parts {
		for _, c := range p.Conditions {
			if c.Type == configv1.MeshConfigUnknownFields && c.Status == metav1.ConditionTrue {
				out = append(out, c.Type+": "+c.Message)
			}
		}
	}
	return out
}

// isNote reports whether a condition only says that settings of an Ingress have no effect, or another effect than
// with the dialect's own controller. The Ingress is served, so that is not a problem.
func isNote(c metav1.Condition) bool {
	return c.Reason == report.ReasonSettingIgnored || c.Reason == report.ReasonBehaviorDiffers
}

// Notes returns one line for each condition of an Ingress that is worth knowing but is not among its [Problems].
func Notes(d inspect.StatusDocument) []string {
	if d.Kind != "Ingress" {
		return nil
	}
	parts, _ := Parts(d) // Problems reports the error
	var out []string
	for _, p := range parts {
		for _, c := range p.Conditions {
			if isNote(c) {
				out = append(out, c.Reason+": "+c.Message)
			}
		}
	}
	return out
}

// Problems returns one line for each unhealthy condition in a status. It omits duplicates and
// conditions that only result from a more specific one, but notes when a listener is not served. It
// also omits [Notes], UnknownFields and TelemetryDelivered, which are reported separately.
func Problems(d inspect.StatusDocument) []string {
	parts, err := Parts(d)
	if err != nil {
		return []string{"cannot parse the status: " + err.Error()}
	}
	var lines []string
	for _, f := range Faults(parts) {
		lines = append(lines, f.String())
	}
	return lines
}

// Fault is an unhealthy condition.
type Fault struct {
	Part      Part
	NotServed bool // the part is a listener that the fault disables
	metav1.Condition
}

// Subject describes the part that has the fault.
func (f Fault) Subject() string {
	if f.NotServed {
		return f.Part.String() + " is not served"
	}
	return f.Part.String()
}

// String formats the fault on one line.
func (f Fault) String() string {
	return join(": ", f.Subject(), f.Type+"="+string(f.Status)+" "+f.Reason+": "+f.Message)
}

// Faults returns the conditions that [Problems] lists.
func Faults(parts []ConditionGroup) []Fault {
	bad := func(p ConditionGroup) []metav1.Condition {
		return slices.DeleteFunc(slices.Clone(p.Conditions), func(c metav1.Condition) bool {
			return c.Status == healthyStatus(c.Type) || isNote(c) || c.Type == configv1.MeshConfigUnknownFields || c.Type == configv1.MeshConfigTelemetryDelivered
		})
	}
	inListeners := map[string]bool{} // condition types that a listener reports in more detail than its Gateway
	for _, p := range parts {
		if p.Part.Kind == ListenerPart {
			for _, c := range bad(p) {
				inListeners[c.Type] = true
			}
		}
	}
	var out []Fault
	for _, p := range parts {
		list := bad(p)
		isConsequence := func(c metav1.Condition) bool {
			return c.Type == string(gatewayv1.ListenerConditionProgrammed) && c.Reason == string(gatewayv1.ListenerReasonInvalid) && len(list) > 1
		}
		notServed := p.Part.Kind == ListenerPart && slices.ContainsFunc(list, isConsequence)
		seen := map[string]bool{}
		for _, c := range list {
			repeatsListener := p.Part.Kind == WholeObject && inListeners[c.Type]
			if isConsequence(c) || repeatsListener || seen[c.Reason+" "+c.Message] {
				continue
			}
			seen[c.Reason+" "+c.Message] = true
			out = append(out, Fault{p.Part, notServed, c})
		}
	}
	return out
}

// ObjectName returns Kind/namespace/name, or Kind/name for a cluster-scoped object.
func ObjectName(d inspect.StatusDocument) string {
	if d.Namespace == "" {
		return d.Kind + "/" + d.Name
	}
	return d.Kind + "/" + d.Namespace + "/" + d.Name
}

// NoEffectReason explains why an existing object has no status. It names a route's parents, if known.
func NoEffectReason(object string, parents []string) string {
	if strings.HasPrefix(object, "Gateway/") {
		return "has no effect: its gatewayClassName does not refer to a GatewayClass managed by Aether"
	}
	if strings.HasPrefix(object, "ListenerSet/") {
		return "has no effect: its parentRef does not refer to a Gateway managed by Aether"
	}
	if strings.HasPrefix(object, "Ingress/") {
		return "has no effect: no IngressClass with the controller " + configv1.IngressControllerName + " serves its class"
	}
	reason := "has no effect: none of its parentRefs refers to a Gateway managed by Aether"
	if len(parents) > 0 {
		reason += "; it refers to " + strings.Join(parents, ", ")
	}
	if slices.ContainsFunc(parents, func(p string) bool { return strings.HasPrefix(p, "Service/") }) {
		reason += `; a Service parent needs group "" and a cluster with mesh.enabled=true, and standalone mode has no mesh`
	}
	return reason
}
