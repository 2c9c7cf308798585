package route

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/store"
)

// ReasonNoWeight is the reason of a route's Endpoints condition if all weights of a rule are zero.
const ReasonNoWeight gatewayv1.RouteConditionReason = "NoWeight"

// Reasons of Accepted=False that the Gateway API does not define.
const (
	// ReasonQuotaExceeded means that the route exceeds its namespace's quota on shared proxies, or
	// on the mesh's proxies.
	ReasonQuotaExceeded gatewayv1.RouteConditionReason = "TooMuchForSharedProxies"
	// ReasonHostnameConflict is set only by releases up to 0.3, if a route of another kind has an overlapping hostname.
	ReasonHostnameConflict gatewayv1.RouteConditionReason = "HostnameConflict"
	// ReasonConflicted means that a route of another kind has the same Service port. GEP-1294 names it.
	ReasonConflicted gatewayv1.RouteConditionReason = "Conflicted"
)

// Status returns the status of a route, or false if this controller manages none of its parents.
func (r *Routes) Status(c *incremental.Node, k object.Key) (report.Status, bool) {
	o, entry, exists := store.Lookup[object.Object](r.config.Entries, c, k)
	admitted := r.admitted.Get(c, k)
	if !exists || len(admitted.Parents) == 0 {
		return report.Status{}, false
	}
	value := &gatewayv1.RouteStatus{}
	s := report.Status{Key: k, Generation: entry.Generation, UID: entry.UID, Value: value}
	for i := range admitted.Parents {
		b := &admitted.Parents[i]
		own := b.rules()
		unreachable := r.unreachable(c, b, &own)
		value.Parents = append(value.Parents, gatewayv1.RouteParentStatus{
			ParentRef:      *b.Ref,
			ControllerName: gatewayv1.GatewayController(r.config.ControllerName),
			Conditions:     condition.WithGeneration(admitted.Generation, b.conditions(&own, unreachable)...),
		})
		if required := r.parentKind(b).requiredResources(c, b); len(required) > 0 {
			s.Requirements = append(s.Requirements, report.Requirement{Scope: b.Scopes[0], Parent: i, Resources: resource.SortNames(required)})
		}
		if !b.Rejected.IsZero() || len(b.Isolated) > 0 {
			s.Attachments = append(s.Attachments, report.Attachment{Parent: i, Rejected: b.Rejected, Isolated: b.isolation()})
		}
		if !own.Refs.IsZero() || !unreachable.IsZero() {
			s.Causes = r.appendBackendCauses(c, s.Causes, k, o, b)
		}
		for _, w := range own.Warnings {
			cause := report.Cause{Path: w.Field, Type: condition.Effective, Problem: w}
			if b.Rejected.IsZero() && !slices.Contains(s.Causes, cause) {
				s.Causes = append(s.Causes, cause)
			}
		}
	}
	return s, true
}

func (b *binding) conditions(own *rules, unreachable condition.Problem) []metav1.Condition {
	attached := "the route is attached"
	if len(b.Isolated) > 0 {
		attached += "; " + b.isolation()
	}
	list := []metav1.Condition{
		condition.TrueUnless(b.Rejected, gatewayv1.RouteConditionAccepted, gatewayv1.RouteReasonAccepted, attached),
		condition.TrueUnless(own.Refs, gatewayv1.RouteConditionResolvedRefs, gatewayv1.RouteReasonResolvedRefs, "every reference is resolved"),
	}
	if !b.Rejected.IsZero() {
		return list
	}
	if p := own.Problem(); !p.IsZero() { // the Gateway API prescribes the message prefix
		list = append(list, condition.True(gatewayv1.RouteConditionPartiallyInvalid, p.Reason, "Dropped Rule "+p.Message))
	}
	if !unreachable.IsZero() {
		list = append(list, condition.False(condition.Endpoints, unreachable.Reason, unreachable.Message))
	}
	var warnings []condition.Problem
	for _, w := range own.Warnings {
		warnings = append(warnings, condition.Problemf(w.Reason, "%s: %s", w.Field, w.Message))
	}
	if p := condition.Combine(warnings); !p.IsZero() {
		list = append(list, condition.False(condition.Effective, p.Reason, p.Message))
	}
	return list
}

// unreachable returns the problem for [condition.Endpoints], if there is one.
func (r *Routes) unreachable(c *incremental.Node, b *binding, own *rules) condition.Problem {
	if !b.served() {
		return condition.Problem{}
	}
	var list []condition.Problem
	for _, service := range own.Weighted {
		if p := r.noEndpoints(c, b, service); !p.IsZero() {
			list = append(list, p)
		}
	}
	for _, service := range own.Backends {
		if slices.Contains(own.Weighted, service) {
			continue
		}
		if p := r.parentKind(b).missing(c, service).DroppedFrom(service); !p.IsZero() { // such as a mirror
			list = append(list, p)
		}
	}
	if b.Layer4 != nil && b.Layer4.NoWeight {
		list = append(list, condition.Problemf(ReasonNoWeight, "no backend has a weight above 0, so all traffic is rejected"))
	}
	for _, rule := range own.ZeroWeight {
		list = append(list, condition.Problemf(ReasonNoWeight, "every backend of rule %s has weight 0, so matching requests get %s", rule.Name, own.Protocol.InvalidStatus()))
	}
	return condition.Combine(list)
}

func (r *Routes) noEndpoints(c *incremental.Node, b *binding, k key.Service) condition.Problem {
	missing := r.parentKind(b).missing(c, k)
	why := missing.EmptyReason
	if why == "" && b.Parent.Kind != object.Service {
		return r.config.Clusters.Get(c, k).Refused.And(missing.DroppedFrom(k))
	}
	if why == "" {
		return missing.DroppedFrom(k)
	}
	if b.Layer4 != nil {
		return backend.NoEndpoints(k, "its share of the traffic is rejected", why)
	}
	return backend.NoEndpoints(k, "requests to it get "+b.rules().Protocol.UnavailableStatus(), why)
}

// appendBackendCauses attributes backend problems to the fields that cause them. The first parent
// that has a problem with a field supplies the message.
func (r *Routes) appendBackendCauses(c *incremental.Node, causes []report.Cause, k object.Key, o object.Object, b *binding) []report.Cause {
	kind, _ := r.config.Kinds.Find(k.Kind)
	for _, ref := range kind.Backends(o) {
		service, problem := r.parentKind(b).resolve(c, k, b, &gatewayv1.BackendRef{BackendObjectReference: ref.To}, ref.Use)
		cause := report.Cause{Path: ref.Path, Type: string(gatewayv1.RouteConditionResolvedRefs), Problem: problem}
		if problem.IsZero() {
			cause.Type, cause.Problem = condition.Endpoints, r.noEndpoints(c, b, service)
		}
		same := func(other report.Cause) bool { return other.Path == cause.Path && other.Type == cause.Type }
		if !cause.IsZero() && !slices.ContainsFunc(causes, same) {
			causes = append(causes, cause)
		}
	}
	return causes
}

// isolation describes the hostnames that another listener takes, or returns "". That listener is not named: it may
// belong to another tenant.
func (b *binding) isolation() string {
	if len(b.Isolated) == 0 {
		return ""
	}
	return "a more specific listener on the same port receives the requests for these hostnames: " + report.Abbreviate(b.Isolated)
}
