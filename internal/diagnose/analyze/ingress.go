package analyze

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/routing/report"
)

// Verdict compares how Aether serves an Ingress with how the controller of its dialect does.
type Verdict string

// Values of Verdict. They appear in JSON output and must not change.
const (
	Identical   Verdict = "identical"
	Different   Verdict = "different"
	Unsupported Verdict = "unsupported"
	Unknown     Verdict = "unknown" // only for a controller
)

// VerdictCounts holds the number of Ingresses with each verdict.
type VerdictCounts struct {
	Identical   int `json:"identical"`
	Different   int `json:"different"`
	Unsupported int `json:"unsupported"`
}

// CountVerdicts converts the number of objects for each verdict.
func CountVerdicts(counts map[Verdict]int) VerdictCounts {
	return VerdictCounts{Identical: counts[Identical], Different: counts[Different], Unsupported: counts[Unsupported]}
}

func (c VerdictCounts) String() string {
	return fmt.Sprintf("%d %s, %d %s, %d %s", c.Identical, Identical, c.Different, Different, c.Unsupported, Unsupported)
}

// ingressStatus reports the causes in the status of an Ingress.
func (a *analysis) ingressStatus(k object.Key, causes []report.Cause) {
	for _, cause := range causes {
		if cause.Type == string(gatewayv1.RouteConditionAccepted) && cause.Reason == string(gatewayv1.RouteReasonUnsupportedValue) { // an annotation is too risky
			cause.Type, cause.Reason = string(gatewayv1.RouteConditionPartiallyInvalid), report.ReasonUnsupportedSetting
		}
		if as, own := code.Of(a.codes, code.Condition{Kind: object.Ingress, Type: cause.Type, Reason: cause.Reason}); own {
			f := findingOf(cause.Path, cause.Problem)
			f.Code = as.ID
			a.record(k, f)
		} else { // the reasons for backends and quotas are those of routes
			a.cause(object.HTTPRoute, k, cause.Path, cause)
		}
	}
}

// lintExternalNames reports the settings that work only because the assumed Gateways allow external names. It
// withdraws the permission, and compares the statuses.
func (a *analysis) lintExternalNames() {
	var deny, restore []object.Change
	for _, k := range a.assumedParameters {
		o := a.objects[k].(*configv1.GatewayParameters).DeepCopy()
		o.Spec.Backends.AllowExternalNames = new(false)
		deny, restore = append(deny, object.Change{Key: k, Object: o}), append(restore, object.Change{Key: k, Object: a.objects[k]})
	}
	if len(deny) == 0 || a.c.IsPartial() || !a.mayUseExternalNames { // the comparison compiles every Ingress twice more
		return
	}
	allowed := maps.Clone(a.statuses)
	for _, s := range a.apply(deny).Statuses {
		for _, cause := range s.Causes {
			matters := verdictOf(cause) == Unsupported || cause.Reason == report.ReasonBehaviorDiffers // a mirror gives the latter
			if s.Key.Kind == object.Ingress && matters && !slices.Contains(allowed[s.Key].Causes, cause) {
				a.reportDifference(s.Key, code.IngressExternalName, cause.Path, "the proxy must connect to an external name; set spec.backends.allowExternalNames to true in the GatewayParameters")
			}
		}
	}
	a.apply(restore)
}

// reportDifference records a finding that keeps an Ingress from being identical.
func (a *analysis) reportDifference(k object.Key, id code.ID, path, message string) {
	a.report(k, id, path, "%s", message)
	if field := shortField(report.Cause{Path: path}); !slices.Contains(a.differences[k], field) {
		a.differences[k] = append(a.differences[k], field)
	}
}

// verdictOf returns the verdict for an Ingress that has only one cause.
func verdictOf(c report.Cause) Verdict {
	switch {
	case c.Type == string(gatewayv1.RouteConditionAccepted), c.Reason == report.ReasonUnsupportedSetting:
		return Unsupported
	case c.Reason == report.ReasonBehaviorDiffers:
		return Different
	case c.Reason == string(gatewayv1.RouteReasonBackendNotFound), c.Reason == report.ReasonInvalidCertificate: // any controller has these faults
	case c.Type == string(gatewayv1.RouteConditionResolvedRefs): // Aether rejects a backend that exists
		return Unsupported
	}
	return Identical
}

// verdict returns the verdict for an Ingress and the fields that decide it.
func (a *analysis) verdict(k object.Key) (Verdict, string) {
	if a.rejected[k] {
		return Unsupported, "the manifest is invalid"
	}
	beyondStatus := map[Verdict][]string{Unsupported: a.lostRestrictions(k), Different: a.differences[k]}
	for _, v := range []Verdict{Unsupported, Different} {
		fields := beyondStatus[v]
		for _, cause := range a.statuses[k].Causes {
			if field := shortField(cause); verdictOf(cause) == v && !slices.Contains(fields, field) {
				fields = append(fields, field)
			}
		}
		if len(fields) > 0 {
			return v, report.Abbreviate(fields)
		}
	}
	return Identical, ""
}

// shortField names the field of a cause. It names an annotation without its prefix.
func shortField(c report.Cause) string {
	if c.Type == string(gatewayv1.RouteConditionAccepted) {
		return "not accepted (" + c.Reason + ")"
	}
	if name, isAnnotation := strings.CutPrefix(c.Path, annotationsPath+"["); isAnnotation {
		return strings.TrimSuffix(name[strings.LastIndex(name, "/")+1:], "]")
	}
	return c.Path
}

// verdicts returns the entries of [Translation.Verdicts] for the Ingresses of a namespace, or of all if it is "".
func (a *analysis) verdicts(namespace string) (list []Finding) {
	if a.hidesIngressClasses() {
		return nil
	}
	counts := map[Verdict]int{}
	for k, d := range a.documents {
		if k.Kind != object.Ingress || !a.rejected[k] && !a.hasStatus(k) || namespace != "" && k.Namespace != namespace {
			continue
		}
		v, why := a.verdict(k)
		counts[v]++
		list = append(list, d.locate(Finding{Code: code.IngressVerdict, Severity: code.Info, Verdict: v, Message: strings.TrimSuffix(string(v)+": "+why, ": ")}))
	}
	if len(list) == 0 {
		return nil
	}
	c := CountVerdicts(counts)
	return append(sortFindings(list), Finding{
		Code: code.IngressSummary, Severity: code.Info, Ingresses: &c, GeneralDifferences: a.generalDifferences(),
		Message: "Ingresses: " + c.String(),
	})
}

// generalDifferences returns nil unless a class has the dialect IngressNginx, or is assumed to.
func (a *analysis) generalDifferences() []nginx.Difference {
	for _, o := range a.objects {
		if p, is := o.(*configv1.IngressParameters); is && p.Spec.Dialect == configv1.IngressDialectNginx {
			return nginx.GeneralDifferences()
		}
	}
	return nil
}
