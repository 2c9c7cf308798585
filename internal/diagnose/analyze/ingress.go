package analyze

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/diagnose/analyze/ingresscheck"
	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/routing/report"
)

// Verdict compares how Aether serves an Ingress with how the controller of its dialect does.
type Verdict = ingresscheck.Verdict

// Values of Verdict.
const (
	Identical   = ingresscheck.Identical
	Different   = ingresscheck.Different
	Unsupported = ingresscheck.Unsupported
	Unknown     = ingresscheck.Unknown // only for a controller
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
		if s.Key.Kind == object.Ingress {
			a.addIngressFindings(ingresscheck.ExternalNames(s.Key, allowed[s.Key].Causes, s.Causes))
		}
	}
	a.apply(restore)
}

// addIngressFindings records findings of package ingresscheck.
func (a *analysis) addIngressFindings(list []ingresscheck.Finding) {
	for _, f := range list {
		a.findings = append(a.findings, a.locate(f.Object, Finding{Code: f.Code, Severity: a.severity(f.Code), Path: f.Path, Message: f.Message}))
		if f.Differs {
			a.differences[f.Object] = append(a.differences[f.Object], f.Path)
		}
	}
}

// lintIngresses reports the problems of classes and controllers. It must precede the creation of stubs.
func (a *analysis) lintIngresses() {
	a.addIngressFindings(ingresscheck.Find(ingresscheck.Input{
		Objects: a.objects, Rejected: a.rejected, Ingresses: a.keysOf(object.Ingress), Parameters: a.keysOf(object.IngressParameters),
		Controllers: a.controllers, Live: a.c.Live, ClassesListed: a.listed(object.IngressClass),
	}))
}

// verdict returns the verdict for an Ingress and the fields that decide it.
func (a *analysis) verdict(k object.Key) (Verdict, string) {
	if a.rejected[k] {
		return Unsupported, "the manifest is invalid"
	}
	in := ingresscheck.Ingress{Causes: a.statuses[k].Causes, Differences: a.differences[k]}
	class := ingress.ClassName(a.objects[k].(*networkingv1.Ingress))
	if slices.Contains(a.assumedClasses, class) {
		in.AssumedFrom = ingressnginx.Owner(a.controllers, class)
	}
	return in.Verdict()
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
