package analyze

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/routepolicy"
)

// translate converts the failed conditions of a status to findings.
func (a *analysis) translate(s routing.Status) {
	k := s.Key
	switch v := s.Value.(type) {
	case *gatewayv1.GatewayClassStatus:
		for _, c := range v.Conditions {
			a.condition(k, "spec.parametersRef", c)
		}
	case *gatewayv1.GatewayStatus:
		a.gateway(k, v)
	case *gatewayv1.ListenerSetStatus:
		listeners := make([]gatewayv1.ListenerStatus, 0, len(v.Listeners))
		for _, l := range v.Listeners {
			listeners = append(listeners, gatewayv1.ListenerStatus(l))
		}
		if a.listeners(k, listeners) {
			return // the listener findings already explain the other conditions
		}
		for _, c := range v.Conditions {
			if c.Type != string(gatewayv1.ListenerSetConditionProgrammed) || isTrue(v.Conditions, string(gatewayv1.ListenerSetConditionAccepted)) {
				a.condition(k, "spec.parentRef", c)
			}
		}
	case *gatewayv1.RouteStatus:
		a.routeStatus(k, v)
	case *report.IngressStatus:
		a.ingressStatus(k, s.Causes)
	case *gatewayv1.PolicyStatus:
		if routing.IsRoutePolicy(k.Kind) {
			a.routePolicy(k, s.Causes)
		} else if len(v.Ancestors) > 0 { // all ancestors have the same conditions
			a.policy(k, v.Ancestors[0].Conditions)
		}
	} // MeshConfig problems are reported while loading, and those of policies that select pods by meshcheck
}

// gateway reports a Gateway's conditions, except those that only summarize listener problems.
func (a *analysis) gateway(k object.Key, v *gatewayv1.GatewayStatus) {
	bad := a.listeners(k, v.Listeners)
	for _, c := range v.Conditions {
		derived := c.Reason == string(gatewayv1.GatewayReasonListenersNotValid) || c.Reason == string(gatewayv1.GatewayReasonListenersNotResolved) ||
			c.Type == string(gatewayv1.GatewayConditionProgrammed) && c.Reason == string(gatewayv1.GatewayReasonInvalid) && (bad || !isTrue(v.Conditions, "Accepted"))
		switch {
		case derived && bad:
		case derived && c.Type == string(gatewayv1.GatewayConditionProgrammed):
		case c.Type == string(gatewayv1.GatewayConditionInsecureFrontendValidationMode):
			a.condition(k, "spec.tls.frontend", c)
		case c.Type == condition.Effective:
			a.report(k, code.GatewayNoEffect, "spec.infrastructure.parametersRef", "%s", c.Message)
		default:
			a.condition(k, cmp.Or(a.fieldOf(k, "", c), "spec"), c)
		}
	}
	for _, cause := range a.statuses[k].Causes {
		if cause.Type == report.NoEffect {
			a.report(k, code.GatewayNoEffect, cause.Path, "%s", cause.Message)
		}
	}
}

func isTrue(list []metav1.Condition, kind string) bool {
	for _, c := range list {
		if c.Type == kind {
			return c.Status == metav1.ConditionTrue
		}
	}
	return false
}

// fieldOf returns the field that causes a condition of an object or of its named listener, or "" if
// no single field does.
func (a *analysis) fieldOf(k object.Key, listener gatewayv1.SectionName, c metav1.Condition) string {
	for _, cause := range a.statuses[k].Causes {
		if cause.Type == c.Type && cause.Listener == string(listener) {
			return cause.Path
		}
	}
	return ""
}

// listeners records findings for an object's listeners and reports whether any is invalid.
func (a *analysis) listeners(k object.Key, list []gatewayv1.ListenerStatus) (bad bool) {
	for i, l := range list {
		path := fmt.Sprintf("spec.listeners[%d]", i)
		conflict := false
		for _, c := range l.Conditions {
			conflict = conflict || c.Type == string(gatewayv1.ListenerConditionConflicted) && c.Status == metav1.ConditionTrue
		}
		for _, c := range l.Conditions {
			kind := gatewayv1.ListenerConditionType(c.Type)
			if kind == gatewayv1.ListenerConditionProgrammed || kind == gatewayv1.ListenerConditionAccepted && conflict { // caused by another condition
				continue
			}
			if a.condition(k, cmp.Or(a.fieldOf(k, l.Name, c), path), c) && kind != gatewayv1.ListenerConditionOverlappingTLSConfig {
				bad = true
			}
		}
	}
	return bad
}

func (a *analysis) policy(k object.Key, list []metav1.Condition) {
	for _, c := range list {
		if c.Type == string(gatewayv1.PolicyConditionAccepted) && c.Reason == string(gatewayv1.BackendTLSPolicyReasonNoValidCACertificate) {
			continue // ResolvedRefs names the invalid reference
		}
		a.condition(k, cmp.Or(a.fieldOf(k, "", c), "spec"), c)
	}
}

// routePolicy reports the problems of a policy on Gateways or routes, whose ancestors can differ.
func (a *analysis) routePolicy(k object.Key, causes []report.Cause) {
	for i, cause := range causes {
		unresolved := func(c report.Cause) bool {
			return c.Type == string(gatewayv1.BackendTLSPolicyConditionResolvedRefs) && c.Path == cause.Path
		}
		assumed := func(r reference) bool { // the target is invalid, or may exist outside the input
			return r.From == k && r.Path == cause.Path && (a.stubs[r.To] || a.objects[r.To] == nil && (a.rejected[r.To] || !a.wouldHave(r.To)))
		}
		switch {
		case cause.Reason == routepolicy.ReasonLimitNotShared && a.c.LimitStore != nil:
			a.reportAs(k, code.LimitNotShared, code.Warning, cause.Path, "%s", cause.Message)
		case cause.Type == report.NoEffect:
			a.report(k, remarkCode(cause.Reason), cause.Path, "%s", cause.Message)
		case slices.Contains(causes[:i], cause), slices.ContainsFunc(a.refs, assumed):
		case cause.Type == string(gatewayv1.PolicyConditionAccepted) && slices.ContainsFunc(causes, unresolved): // ResolvedRefs explains it
		case cause.Type == condition.Endpoints: // its reasons are those of routes
			a.cause(object.HTTPRoute, k, "spec", cause)
		default:
			a.cause(k.Kind, k, cmp.Or(cause.Path, "spec"), cause)
		}
	}
}

// remarkCode returns the code for a remark in the status of a policy.
func remarkCode(reason string) code.ID {
	switch reason {
	case routepolicy.ReasonDropsChecks:
		return code.PolicyDropsChecks
	case routepolicy.ReasonReplaces:
		return code.PolicyReplaces
	case routepolicy.ReasonOverridden:
		return code.PolicyOverridden
	case routepolicy.ReasonNeedsHTTP, routepolicy.ReasonNeedsRetry:
		return code.TrafficSettingUnused
	case routepolicy.ReasonLimitNotShared, routepolicy.ReasonAnswersNotShared:
		return code.LimitNotShared
	case routepolicy.ReasonExcludesScoring:
		return code.FirewallExcludesScoring
	case routepolicy.ReasonSkippedKeys:
		return code.AuthPolicySkippedKeys
	}
	return code.AuthPolicyGap
}

// condition records a finding for a failed condition and reports whether it did.
func (a *analysis) condition(k object.Key, path string, c metav1.Condition) bool {
	return a.conditionOf(k.Kind, k, c, Finding{Path: path})
}

// cause records a finding for the cause of a False condition, with the codes of the given kind.
func (a *analysis) cause(kind object.Kind, k object.Key, path string, c report.Cause) {
	a.conditionOf(kind, k, condition.False(c.Type, c.Reason, c.Message), findingOf(path, c.Problem))
}

// findingOf returns a finding without a code.
func findingOf(path string, p condition.Problem) Finding {
	return Finding{Path: path, Message: p.Message, Ref: p.Ref, Fault: p.Fault, Effect: p.Effect}
}

// conditionOf is like condition, but uses the codes of the given kind. It sets the code and message of f.
func (a *analysis) conditionOf(kind object.Kind, k object.Key, c metav1.Condition, f Finding) bool {
	if good(c) || a.contradicted(k, c) {
		return false
	}
	if isRoute(kind) { // all route kinds share the codes of HTTPRoute
		kind = object.HTTPRoute
	}
	if as, known := code.Of(a.codes, code.Condition{Kind: kind, Type: c.Type, Reason: c.Reason}); known {
		f.Code = as.ID
		f.Message = condition.WithoutField(c.Message, f.Path, f.Path[strings.LastIndex(f.Path, ".")+1:])
	} else {
		f.Code = code.Uncoded
		f.Message = fmt.Sprintf("%s=%s %s: %s", c.Type, c.Status, c.Reason, c.Message)
	}
	a.record(k, f)
	return true
}

// good reports whether a condition is healthy or still depends on proxies.
func good(c metav1.Condition) bool {
	if c.Status == metav1.ConditionUnknown {
		return true
	}
	switch c.Type {
	case string(gatewayv1.ListenerConditionConflicted), string(gatewayv1.ListenerConditionOverlappingTLSConfig),
		string(gatewayv1.RouteConditionPartiallyInvalid), string(gatewayv1.GatewayConditionInsecureFrontendValidationMode):
		return c.Status == metav1.ConditionFalse
	case string(gatewayv1.GatewayConditionAccepted):
		return c.Status == metav1.ConditionTrue // invalid listeners are reported separately
	}
	return c.Status == metav1.ConditionTrue
}
