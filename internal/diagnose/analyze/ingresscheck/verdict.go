package ingresscheck

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/ingressnginx"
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

// Ingress holds what decides the verdict for a valid Ingress.
type Ingress struct {
	Causes      []report.Cause // The causes in its status.
	Differences []string       // The paths of its findings that have Differs.
	// AssumedFrom is the controller whose settings its class is assumed to have, if any.
	AssumedFrom *ingressnginx.Controller
}

// Verdict returns the verdict and the fields that decide it.
func (in Ingress) Verdict() (Verdict, string) {
	fields := map[Verdict][]string{Unsupported: in.lostRestrictions()}
	add := func(v Verdict, c report.Cause) {
		if field := shortField(c); !slices.Contains(fields[v], field) {
			fields[v] = append(fields[v], field)
		}
	}
	for _, path := range in.Differences {
		add(Different, report.Cause{Path: path})
	}
	for _, cause := range in.Causes {
		add(verdictOf(cause), cause)
	}
	for _, v := range []Verdict{Unsupported, Different} {
		if len(fields[v]) > 0 {
			return v, report.Abbreviate(fields[v])
		}
	}
	return Identical, ""
}

// lostRestrictions returns the keys that restrict an Ingress behind its controller, and that its assumed class lacks.
func (in Ingress) lostRestrictions() (keys []string) {
	if in.AssumedFrom == nil {
		return nil
	}
	for _, f := range in.AssumedFrom.Findings {
		if f.Effect == ingressnginx.Unsupported {
			keys = append(keys, "the controller's "+f.Field)
		}
	}
	return slices.Compact(keys)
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

// shortField names the field of a cause. It names an annotation without its prefix.
func shortField(c report.Cause) string {
	if c.Type == string(gatewayv1.RouteConditionAccepted) {
		return "not accepted (" + c.Reason + ")"
	}
	if name, isAnnotation := strings.CutPrefix(c.Path, "metadata.annotations["); isAnnotation {
		return strings.TrimSuffix(name[strings.LastIndex(name, "/")+1:], "]")
	}
	return c.Path
}

// ControllerVerdict returns the verdict for a controller, and the number of its findings with each verdict.
func ControllerVerdict(c *ingressnginx.Controller) (verdict Verdict, counts []string) {
	verdicts := map[ingressnginx.Effect]Verdict{ingressnginx.Unsupported: Unsupported, ingressnginx.Unknown: Unknown, ingressnginx.Differs: Different}
	found := map[Verdict]int{}
	for _, f := range c.Findings {
		found[verdicts[f.Effect]]++
	}
	for _, v := range []Verdict{Unsupported, Unknown, Different} {
		if found[v] > 0 {
			verdict = cmp.Or(verdict, v)
			counts = append(counts, fmt.Sprintf("%d %s", found[v], v))
		}
	}
	return cmp.Or(verdict, Identical), counts
}
