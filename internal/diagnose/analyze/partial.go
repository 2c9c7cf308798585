package analyze

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/meshroute"
	"aether.io/aether/internal/routing/route"
)

// Lists reports whether the objects of a kind could be listed in a namespace.
func (c Config) Lists(kind object.Kind, namespace string) bool {
	_, unlisted := c.Unlisted[kind]
	return !unlisted || c.Partial[kind] && namespace == c.Namespace
}

// IsPartial reports whether the user's RBAC permissions limit some kinds to one namespace.
func (c Config) IsPartial() bool { return len(c.Partial) > 0 }

// Gaps describes the objects that could not be listed, or returns "".
func (c Config) Gaps() string {
	var parts, kinds []string
	if c.IsPartial() {
		parts = append(parts, "objects outside namespace "+c.Namespace+" cannot be listed")
	}
	for _, kind := range slices.Sorted(maps.Keys(c.Unlisted)) {
		if !c.Partial[kind] {
			kinds = append(kinds, string(kind))
		}
	}
	if len(kinds) > 0 {
		parts = append(parts, "these kinds cannot be listed: "+strings.Join(kinds, ", "))
	}
	return strings.Join(parts, ", and ")
}

// reportUnlisted reports each kind that could not be listed. A partial input lacks most kinds, so it gets one finding.
func (a *analysis) reportUnlisted() {
	if a.c.IsPartial() {
		a.findings = append(a.findings, Finding{Code: code.Partial, Severity: code.Info, Message: a.c.Gaps()})
		return
	}
	for _, k := range slices.Sorted(maps.Keys(a.c.Unlisted)) {
		a.findings = append(a.findings, Finding{Code: code.Unlisted, Severity: code.Info, Object: string(k), Message: "cannot be listed: " + a.c.Unlisted[k]})
	}
}

// wouldHave reports whether the input has an object if it exists.
func (a *analysis) wouldHave(k object.Key) bool {
	return a.c.Complete && a.c.Lists(k.Kind, k.Namespace)
}

// hidesIngressClasses reports whether a partial input cannot show which Ingresses Aether serves.
func (a *analysis) hidesIngressClasses() bool {
	return a.c.IsPartial() && !a.hasAll(object.IngressClass, object.IngressParameters)
}

// assumeParents attaches the routes of a partial input to stubs of the Gateways that the user cannot read, so that their
// rules and backends are analyzed. The status that the controller wrote decides whether a route attaches.
func (a *analysis) assumeParents() {
	if !a.c.IsPartial() {
		return
	}
	for _, r := range a.refs {
		if r.Parent && r.To.Kind == object.Gateway && a.objects[r.To] == nil && !a.wouldHave(r.To) {
			a.stubGateway(r.To, Assumption{})
		}
	}
	kinds := routing.RouteKinds()
	for k := range a.routes {
		kind, _ := kinds.Find(k.Kind)
		a.objects[k] = a.objects[k].DeepCopyObject().(object.Object)
		refs := kind.Spec(a.objects[k]).Parents
		for i := range refs {
			a.assumeParent(k, parentPath(i), &refs[i])
		}
	}
}

// assumeParent changes a reference to an unreadable parent so that it fits the stub, or has no effect.
func (a *analysis) assumeParent(k object.Key, path string, ref *gatewayv1.ParentReference) {
	parent, supported := route.ParentOf(k.Namespace, ref)
	to := parent.Object(parent.Kind)
	if !supported || to.Kind == object.Service || a.wouldHave(to) {
		return
	}
	controller, accepted := a.storedAcceptance(k, ref)
	switch {
	case accepted == nil:
		a.detached[k] = fmt.Sprintf("no controller has written a status for its parent %s, which may not exist", to)
		a.report(k, code.Unattached, path, "%s", a.detached[k])
	case controller != a.c.ControllerName:
		a.detached[k] = fmt.Sprintf("its parent %s belongs to the controller %s", to, controller)
	case accepted.Status == metav1.ConditionFalse:
		a.detached[k] = accepted.Message
		a.condition(k, path, *accepted)
	case a.routes[k].Layer4 || to.Kind != object.Gateway:
		a.detached[k] = fmt.Sprintf("the listeners of its parent %s cannot be read", to)
	default:
		ref.SectionName, ref.Port = assumedSection(ref), nil
		return
	}
	ref.Group = new(gatewayv1.Group(standInDomain))
}

// assumedSection returns the listener of a stub Gateway that a reference probably means, or nil for both.
func assumedSection(ref *gatewayv1.ParentReference) *gatewayv1.SectionName {
	name, port := string(ptr.Deref(ref.SectionName, "")), ptr.Deref(ref.Port, 0)
	switch {
	case port == 443 || strings.Contains(name, "https"):
		return new(gatewayv1.SectionName("https"))
	case port == 80 || name == "http":
		return new(gatewayv1.SectionName("http"))
	}
	return nil
}

// storedAcceptance returns the Accepted condition that a cluster has for a parent of a route, or nil.
func (a *analysis) storedAcceptance(k object.Key, ref *gatewayv1.ParentReference) (controller string, accepted *metav1.Condition) {
	for _, p := range a.storedParents(k) {
		if equality.Semantic.DeepEqual(p.ParentRef, *ref) {
			return string(p.ControllerName), meta.FindStatusCondition(p.Conditions, string(gatewayv1.RouteConditionAccepted))
		}
	}
	return "", nil
}

// storedParents returns the status that a cluster has for the parents of a route, or the ancestors of a policy.
func (a *analysis) storedParents(k object.Key) (list []gatewayv1.RouteParentStatus) {
	d, _ := routing.Describe(k.Kind)
	switch o := a.c.Stored[k]; {
	case o == nil:
	case d.RouteStatus != nil:
		return d.RouteStatus(o).Parents
	case d.PolicyStatus != nil:
		for _, p := range d.PolicyStatus(o).Ancestors {
			list = append(list, gatewayv1.RouteParentStatus{ParentRef: p.AncestorRef, ControllerName: p.ControllerName, Conditions: p.Conditions})
		}
	}
	return list
}

// storedConditions returns the conditions that a cluster has for the current generation of an object.
func (a *analysis) storedConditions(k object.Key) (list []metav1.Condition) {
	switch o := a.c.Stored[k].(type) {
	case nil:
		return nil
	case *gatewayv1.Gateway:
		list = slices.Clone(o.Status.Conditions)
		for _, l := range o.Status.Listeners {
			list = append(list, l.Conditions...)
		}
	case *gatewayv1.ListenerSet:
		list = slices.Clone(o.Status.Conditions)
		for _, l := range o.Status.Listeners {
			list = append(list, l.Conditions...)
		}
	}
	for _, p := range a.storedParents(k) {
		if string(p.ControllerName) == a.c.ControllerName {
			list = append(list, p.Conditions...)
		}
	}
	return slices.DeleteFunc(list, func(c metav1.Condition) bool { return c.ObservedGeneration != a.c.Stored[k].GetGeneration() })
}

// contradicted reports whether the controller, which reads all objects, found no fault of a condition's type.
func (a *analysis) contradicted(k object.Key, c metav1.Condition) bool {
	stored := a.storedConditions(k)
	return len(stored) > 0 && !slices.ContainsFunc(stored, func(s metav1.Condition) bool { return s.Type == c.Type && !good(s) })
}

// StoredPath is the path of a finding that comes from the status in a cluster.
const StoredPath = "status"

// lintStored reports the faults that the controller found and a partial input hides, such as a missing Secret.
func (a *analysis) lintStored() {
	for k := range a.c.Stored {
		kind := k.Kind
		if isRoute(kind) {
			kind = object.HTTPRoute
		}
		for _, c := range a.storedConditions(k) {
			as, known := code.Of(a.codes, code.Condition{Kind: kind, Type: c.Type, Reason: c.Reason})
			if !known || good(c) || isDerived(c) {
				continue
			}
			if !slices.ContainsFunc(a.findings, func(f Finding) bool { return f.Code == as.ID && f.Object == k.String() }) {
				a.record(k, storedFinding(as, c))
			}
		}
	}
}

var qualifiedName = regexp.MustCompile(`([a-z0-9-]+)/([a-z0-9-]+)`)

// storedFinding converts a condition in a cluster, which has no typed fields. A condition about a backend names that
// before any other object, and has its cause after a colon.
func storedFinding(as code.Code, c metav1.Condition) Finding {
	f := Finding{Code: as.ID, Path: StoredPath, Message: c.Message}
	isAboutBackend := as.ID == code.NoEndpoints || as.ID == code.BackendNotFound
	if name := qualifiedName.FindStringSubmatch(c.Message); isAboutBackend && name != nil {
		f.Ref = object.Key{Kind: object.Service, Namespace: name[1], Name: name[2]}
	}
	switch c.Reason {
	case string(backend.ReasonNoEndpoints):
		f.Effect, _, _ = strings.Cut(c.Message, ": ")
	case string(meshroute.ReasonNamespaceNotManaged):
		f.Fault = condition.OutsideMesh
	}
	return f
}

// isDerived reports whether a condition only repeats the fault of a listener.
func isDerived(c metav1.Condition) bool {
	return c.Reason == string(gatewayv1.GatewayReasonListenersNotValid) || c.Reason == string(gatewayv1.GatewayReasonListenersNotResolved) ||
		c.Type == string(gatewayv1.GatewayConditionProgrammed) && c.Reason == string(gatewayv1.GatewayReasonInvalid)
}
