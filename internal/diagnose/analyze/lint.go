package analyze

import (
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// lint reports the problems that do not appear in any status.
func (a *analysis) lint() {
	responding := a.respondingTargets()
	for _, k := range slices.SortedFunc(maps.Keys(a.documents), object.Key.Compare) {
		switch o := a.objects[k].(type) {
		case *gatewayv1.GatewayClass:
			a.lintClass(k, o)
		case *gatewayv1.Gateway:
			a.lintGateway(k, o)
		case *gatewayv1.ReferenceGrant:
			a.lintGrant(k, o)
		case *corev1.Service:
			a.lintTargetPorts(k, o)
		case *configv1.AuthPolicy:
			a.lintPrunedChecks(k, o)
		case *trafficv1.TrafficPolicy:
			a.lintTrafficSettings(k, &o.Spec)
		}
		switch {
		case a.objects[k] == nil:
		case isRoute(k.Kind):
			a.lintRoute(k, a.routes[k], responding)
		case k.Kind == object.BackendTLSPolicy && !a.hasStatus(k) && len(a.storedConditions(k)) == 0:
			a.report(k, code.PolicyUnused, "spec.targetRefs", "no attached route sends requests to the policy's target")
		case k.Kind == object.GatewayParameters && a.hasAll(object.Gateway, object.GatewayClass) && !a.used(k):
			a.report(k, code.ParametersUnused, "", "no Gateway or GatewayClass references these parameters")
		case k.Kind == object.MeshConfig:
			a.lintMeshConfig(k)
		}
	}
	a.lintCertificates()
	a.lintRetryCodes()
	if !a.c.Partial[object.Gateway] { // Routes can share an assumed listener without sharing a real one.
		a.shadows()
		a.lintSharedHosts()
	}
}

// hasAll reports whether the input includes every object of the given kinds.
func (a *analysis) hasAll(kinds ...object.Kind) bool {
	return a.c.Complete && !slices.ContainsFunc(kinds, func(k object.Kind) bool { return !a.listed(k) })
}

// hasStatus reports whether the graph produced a status for an object.
func (a *analysis) hasStatus(k object.Key) bool { return a.statuses[k].Value != nil }

func (a *analysis) used(k object.Key) bool {
	return slices.ContainsFunc(a.refs, func(r reference) bool { return r.To == k })
}

// exists reports whether an object is in the input or has a stub.
func (a *analysis) exists(k object.Key) bool { return a.objects[k] != nil || a.rejected[k] }

func (a *analysis) lintClass(k object.Key, o *gatewayv1.GatewayClass) {
	if string(o.Spec.ControllerName) != a.c.ControllerName {
		return
	}
	users := 0
	for _, r := range a.refs {
		if r.To == k {
			users++
		}
	}
	switch {
	case users > 0 && o.DeletionTimestamp != nil:
		a.report(k, code.ClassDeleting, "metadata.deletionTimestamp", "deletion has been pending since %s; Gateways that still use this class: %d", o.DeletionTimestamp.UTC().Format("2006-01-02 15:04:05"), users)
	case users == 0 && a.hasAll(object.Gateway):
		a.report(k, code.ClassUnused, "", "no Gateway uses this class")
	}
}

func (a *analysis) lintGateway(k object.Key, o *gatewayv1.Gateway) {
	class := object.Key{Kind: object.GatewayClass, Name: string(o.Spec.GatewayClassName)}
	if !a.exists(class) {
		a.report(k, code.ClassMissing, "spec.gatewayClassName", "%s does not exist", class)
	}
	v, is := a.statuses[k].Value.(*gatewayv1.GatewayStatus)
	if !is {
		return
	}
	for i, l := range v.Listeners {
		if l.AttachedRoutes == 0 && a.hasAllRoutes(l.SupportedKinds) && isTrue(l.Conditions, string(gatewayv1.ListenerConditionAccepted)) && !conflicts(l.Conditions) {
			a.report(k, code.NoRoutes, fmt.Sprintf("spec.listeners[%d]", i), "no route is attached to listener %s: %s%s",
				l.Name, withoutRoutes(o.Spec.Listeners[i].Protocol), a.invalidRouteCaveat())
		}
	}
}

// invalidRouteCaveat qualifies a statement about a listener's traffic if the analysis has left out a route.
func (a *analysis) invalidRouteCaveat() string {
	for k := range a.rejected {
		if isRoute(k.Kind) {
			return ", unless the last known good version of an invalid route is still in effect"
		}
	}
	return ""
}

// withoutRoutes describes what happens to the traffic of a listener without routes.
func withoutRoutes(p gatewayv1.ProtocolType) string {
	if p == gatewayv1.HTTPProtocolType || p == gatewayv1.HTTPSProtocolType {
		return "requests get 404"
	}
	return "its traffic is rejected"
}

func conflicts(list []metav1.Condition) bool {
	return isTrue(list, string(gatewayv1.ListenerConditionConflicted))
}

// lintGrant reports a ReferenceGrant that no reference uses.
func (a *analysis) lintGrant(k object.Key, o *gatewayv1.ReferenceGrant) {
	for _, f := range o.Spec.From {
		from := object.Kind(f.Kind)
		if f.Group != gatewayv1.GroupName || from != object.Gateway && from != object.ListenerSet && !isRoute(from) || !a.hasAll(from) {
			return // objects outside the analysis may use the grant
		}
	}
	for _, r := range a.refs {
		if (r.needsGrant() || r.Open && a.c.Mesh == MeshUnknown) && r.To.Namespace == k.Namespace && store.GrantAllows(o, r.From.Kind, r.From.Namespace, r.To.Kind, key.NameOf(r.To)) {
			return
		}
	}
	a.report(k, code.GrantUnused, "", "no reference uses this grant")
}
