package analyze

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/route"
)

// routeInfo is a route of any kind.
type routeInfo struct {
	route.Spec
	Backends []backend.Ref
	Layer4   bool
	Rules    httprule.Set // compiled as if every backend were valid; empty for a layer 4 route
}

// readRoutes returns the routes among the analyzed objects, without their rules.
func (a *analysis) readRoutes() map[object.Key]routeInfo {
	kinds, out := routing.RouteKinds(), map[object.Key]routeInfo{}
	for k, o := range a.objects {
		if kind, ok := kinds.Find(k.Kind); ok {
			out[k] = routeInfo{Spec: kind.Spec(o), Backends: kind.Backends(o), Layer4: kind.Layer4()}
		}
	}
	return out
}

// compileRoutes adds the rules to the routes.
func (a *analysis) compileRoutes() {
	valid := func(*gatewayv1.BackendRef, backend.Use) (key.Service, condition.Problem) {
		return key.Service{}, condition.Problem{}
	}
	kinds := routing.RouteKinds()
	for k, r := range a.routes {
		if kind, _ := kinds.Find(k.Kind); !r.Layer4 {
			r.Rules = kind.Compile(a.objects[k], valid)
			a.routes[k] = r
		}
	}
}

func isRoute(k object.Kind) bool {
	d, _ := routing.Describe(k)
	return d.IsRoute()
}

// hasAllRoutes reports whether the input is complete enough to call a listener unused. A required kind
// suffices if the listener allows it, because a cluster may lack the CRDs of the optional kinds.
func (a *analysis) hasAllRoutes(kinds []gatewayv1.RouteGroupKind) bool {
	for _, k := range kinds {
		if d, _ := routing.Describe(object.Kind(k.Kind)); !d.Optional {
			return a.hasAll(d.Kind)
		}
	}
	return a.c.Complete && !slices.ContainsFunc(kinds, func(k gatewayv1.RouteGroupKind) bool { return !a.listed(object.Kind(k.Kind)) })
}

// routeParent is the status of a route for one parent.
type routeParent struct {
	*gatewayv1.RouteParentStatus
	report.Attachment
}

// routeStatus reports attachment problems for each parent of a route, and rule and backend
// problems once.
func (a *analysis) routeStatus(k object.Key, status *gatewayv1.RouteStatus) {
	reported := map[string]bool{} // by condition type
	attachments := map[int]report.Attachment{}
	for _, at := range a.statuses[k].Attachments {
		attachments[at.Parent] = at
	}
	var services []routeParent
	for i := range status.Parents {
		p := routeParent{&status.Parents[i], attachments[i]}
		if _, is := serviceParent(k, &p.ParentRef); is {
			services = append(services, p)
		} else {
			a.parentStatus(k, p, reported)
		}
	}
	first := len(a.findings)
	for _, p := range services {
		a.parentStatus(k, p, reported)
	}
	a.softenUnlessMesh(a.findings[first:])
}

func (a *analysis) parentStatus(k object.Key, p routeParent, reported map[string]bool) {
	for _, c := range p.Conditions {
		aboutRules := c.Reason == string(gatewayv1.RouteReasonUnsupportedValue) || c.Reason == string(gatewayv1.RouteReasonIncompatibleFilters)
		switch {
		case c.Type == string(gatewayv1.RouteConditionAccepted) && !aboutRules:
			a.attachment(k, p, c)
		case good(c), reported[c.Type], c.Reason == string(route.ReasonNoWeight) && !a.routes[k].Layer4: // lintRoute reports zero weights
		default:
			reported[c.Type] = true
			a.reportCauses(k, c, aboutRules)
		}
	}
}

func parentPath(index int) string { return fmt.Sprintf("spec.parentRefs[%d]", index) }

// attachment reports the Accepted condition of one parent.
func (a *analysis) attachment(k object.Key, p routeParent, c metav1.Condition) {
	path := "spec.parentRefs"
	for i, ref := range a.routes[k].Parents {
		if equality.Semantic.DeepEqual(ref, p.ParentRef) {
			path = parentPath(i)
		}
	}
	_, onService := serviceParent(k, &p.ParentRef)
	switch {
	case c.Status == metav1.ConditionTrue:
		if p.Isolated != "" {
			a.report(k, code.Isolated, path, "%s", p.Isolated)
		}
	case onService && c.Reason == string(gatewayv1.RouteReasonNoMatchingParent): // the reason's code is about listeners
		a.report(k, code.NoServicePort, path, "%s", c.Message)
	case p.Rejected.Fault == condition.WrongKind:
		a.condition(k, path, c)
	case c.Reason == string(gatewayv1.RouteReasonNotAllowedByListeners) && a.labelsUnknown(k, p):
		a.reportAs(k, "AET2002", code.Info, path, "%s, unless the namespace's labels match a listener's selector; add the Namespace to the input to check", c.Message)
	case len(a.routes[k].Hostnames) > 0 && (c.Reason == string(gatewayv1.RouteReasonNoMatchingListenerHostname) || c.Reason == string(route.ReasonHostnameConflict)):
		c.Message += " (" + path + ")"
		a.condition(k, "spec.hostnames", c)
	default:
		a.conditionOf(k.Kind, k, c, findingOf(path, p.Rejected))
	}
}

// reportCauses reports a failed condition at each rule or backend that causes it, or at
// spec.rules if no single field does.
func (a *analysis) reportCauses(k object.Key, c metav1.Condition, aboutRules bool) {
	found := false
	if rules := a.routes[k].Rules; aboutRules {
		for _, r := range rules.Invalid {
			found = true
			a.condition(k, r.At("spec.rules[%d]", r.Index).Field, condition.False(gatewayv1.RouteConditionAccepted, r.Reason, r.Message+"; "+rules.Effect(r)))
		}
	}
	if p := a.routes[k].Rules.Refs; !p.IsZero() && c.Type == string(gatewayv1.RouteConditionResolvedRefs) { // a filter's reference
		found = true
		a.condition(k, cmp.Or(p.Field, "spec.rules"), condition.False(c.Type, p.Reason, p.Message))
	}
	for _, cause := range a.statuses[k].Causes {
		if cause.Type == c.Type {
			found = true
			a.cause(k.Kind, k, cause.Path, cause)
		}
	}
	if !found {
		a.condition(k, "spec.rules", c)
	}
}

// labelsUnknown reports whether the parent has a listener with a namespace selector while the route's
// Namespace is missing from the input.
func (a *analysis) labelsUnknown(k object.Key, p routeParent) bool {
	if a.c.Complete || a.documents[object.Key{Kind: object.Namespace, Name: k.Namespace}] != nil {
		return false
	}
	of := object.Key{Kind: object.Gateway, Namespace: string(ptr.Deref(p.ParentRef.Namespace, gatewayv1.Namespace(k.Namespace))), Name: string(p.ParentRef.Name)}
	gw, is := a.objects[of].(*gatewayv1.Gateway)
	if !is {
		return false
	}
	for _, l := range gw.Spec.Listeners {
		if r := l.AllowedRoutes; r != nil && r.Namespaces != nil && ptr.Deref(r.Namespaces.From, "") == gatewayv1.NamespacesFromSelector {
			return true
		}
	}
	return false
}

// lintRoute reports missing parents and rules that can send requests nowhere.
func (a *analysis) lintRoute(k object.Key, r routeInfo, responding map[policy.Target]bool) {
	if len(r.Parents) == 0 {
		a.report(k, code.Unattached, "spec.parentRefs", "the route has no parentRefs")
	}
	for i, ref := range r.Parents {
		path := parentPath(i)
		parent, supported := route.ParentOf(k.Namespace, &ref)
		switch to := parent.Object(parent.Kind); {
		case !supported && to.Kind == object.Service:
			a.report(k, code.Unattached, path, `Aether does not support parents of kind Service in group %q; for a Kubernetes Service, set group: ""`, ptr.Deref(ref.Group, gatewayv1.GroupName))
		case !supported:
			a.report(k, code.Unattached, path, "Aether does not support parents of kind %s in group %q", to.Kind, ptr.Deref(ref.Group, gatewayv1.GroupName))
		case to.Kind == object.Service:
			a.lintServiceParent(k, i, to)
		case a.wouldHave(to) && !a.exists(to):
			a.reportAs(k, code.Unattached, code.Error, path, "%s does not exist", to)
		}
	}
	for _, m := range r.Rules.Matches {
		if r.unanswered(m) && !a.ofAnotherController(k) && !r.answeredByPolicy(k, m.Rule, responding) {
			a.report(k, code.NoBackends, fmt.Sprintf("spec.rules[%d]", m.Rule), "the rule has no backendRefs and no filter that responds: requests get %s", r.Rules.Protocol.InvalidStatus())
		}
	}
	for _, rule := range r.Rules.ZeroWeight {
		a.report(k, code.NoWeight, fmt.Sprintf("spec.rules[%d].backendRefs", rule.Index), "every backend has weight 0: requests get %s", r.Rules.Protocol.InvalidStatus())
	}
}

// unanswered reports whether a match has neither backends nor a filter that responds. Invalid rules
// and unresolved filters also compile to no backends, but have findings of their own.
func (r routeInfo) unanswered(m httprule.Match) bool {
	responds := m.Redirect != nil || m.CORS != nil && m.Method == string(gatewayv1.HTTPMethodOptions)
	invalid := slices.ContainsFunc(r.Rules.Invalid, func(rule httprule.InvalidRule) bool { return rule.Index == m.Rule })
	return len(m.Backends) == 0 && !responds && !invalid && r.Rules.Refs.IsZero()
}

// ofAnotherController reports whether the input shows that Aether does not manage a route.
func (a *analysis) ofAnotherController(k object.Key) bool {
	return a.hasAll(object.Gateway) && !a.hasStatus(k)
}
