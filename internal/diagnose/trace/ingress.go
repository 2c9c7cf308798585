package trace

import (
	"fmt"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/failure"
	"aether.io/aether/internal/diagnose/simulate"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/routepolicy"
	"aether.io/aether/internal/routing/table"
)

// ruleName returns the part of an entry's Envoy route name that identifies its rule.
func ruleName(e *table.Entry) string { return e.ParsedName().Rule }

// fieldOf returns the field that an entry comes from. It is empty for a guard.
func fieldOf(e *table.Entry) string {
	switch e.Origin.Kind { //nolint:exhaustive // every other kind is a route
	case "":
		return ""
	case object.Ingress:
		return expansion.FieldOf(ruleName(e))
	case object.IngressParameters:
		return "spec.defaultBackend"
	}
	return matchPath(e.Rule, e.Index)
}

// ingressPath is a path in the spec of an Ingress.
type ingressPath struct {
	*networkingv1.HTTPIngressPath
	field, host string
}

// paths returns the paths of an Ingress.
func (t *tracer) paths(k object.Key) (list []ingressPath) {
	for i, r := range t.in.Objects[k].(*networkingv1.Ingress).Spec.Rules {
		for j := 0; r.HTTP != nil && j < len(r.HTTP.Paths); j++ {
			list = append(list, ingressPath{&r.HTTP.Paths[j], expansion.FieldOf(expansion.PathName(i, j)), expansion.HostName(r.Host)})
		}
	}
	return list
}

// pathOf returns the path that an entry of an Ingress comes from, or false if it has another origin.
func (t *tracer) pathOf(e *table.Entry) (ingressPath, bool) {
	field := fieldOf(e)
	for _, p := range t.paths(e.Origin) {
		if p.field == field {
			return p, true
		}
	}
	return ingressPath{}, false
}

// describeIngressPath describes the path of an entry in the words of the Ingress.
func (t *tracer) describeIngressPath(e *table.Entry) string {
	p, exists := t.pathOf(e)
	switch {
	case ruleName(e) == expansion.DefaultRule:
		return "any other path"
	case ruleName(e) == expansion.AliasRule:
		return "any path"
	case !exists:
		return describePath(e.Path)
	case e.Path.Kind == route.PathRegex:
		return fmt.Sprintf("%s %s as a regular expression", ptr.Deref(p.PathType, ""), p.Path)
	}
	return strings.TrimSpace(fmt.Sprintf("%s %s", ptr.Deref(p.PathType, ""), p.Path))
}

// describeIngressMatch lists the path of an entry, and the conditions that select this variant of it.
func (t *tracer) describeIngressMatch(e *table.Entry) string {
	list := []string{t.describeIngressPath(e)}
	for _, h := range e.Headers {
		text := describeValue("header", h.Name, h.Value, h.Regex)
		switch h.Name {
		case route.Authority, hcm.ClientsHeader:
			continue
		case route.Target: // the pattern is generated, and too long to read
			text = "a further condition on the path or query"
		case route.Method:
			text = "method matching " + h.Value
		}
		if h.Invert {
			text = "not " + text
		}
		list = append(list, text)
	}
	return strings.Join(slices.Compact(list), ", ")
}

// describeIngressMismatch is like describeMismatch for an entry of an Ingress.
func (t *tracer) describeIngressMismatch(e *table.Entry, failed simulate.Mismatch) (field, message string) {
	switch {
	case failed.Name == route.Authority && hostname.IsWildcard(e.Host.Name):
		return fieldHostname, "its wildcard stands for exactly one label"
	case failed.Part == simulate.PartPath:
		return fieldPath, "it needs " + t.describeIngressPath(e)
	case failed.Name == route.Target:
		field = fieldPath
	case failed.Part == simulate.PartMethod:
		field = fieldMethod
	default:
		field = fieldHeaders
	}
	return field, "it needs " + t.describeIngressMatch(e)
}

// ingressField is a field of an Ingress that has matches. Those are variants for conditions, and no rivals.
type ingressField struct {
	ingress object.Key
	field   string
}

// addIngressCandidates records one candidate for each field of an Ingress other than the selected one. The variant that
// comes closest stands for the field. Among equals, that is the last one, which has the fewest conditions.
func (a *attempt) addIngressCandidates(variants []Candidate) {
	at := map[[2]string]int{}
	for _, c := range variants {
		id := [2]string{c.Object, c.Path}
		switch i, known := at[id]; {
		case a.Rule != nil && id == [2]string{a.Rule.Route, a.Rule.Path}:
		case !known:
			at[id] = len(a.Candidates)
			a.add(c)
		case c.distance() <= a.Candidates[i].distance():
			a.Candidates[i] = c
		}
	}
}

// isImplicit reports whether an entry is a default rule that its Ingress does not spell out.
func (t *tracer) isImplicit(e *table.Entry) bool {
	return ruleName(e) == expansion.DefaultRule && t.in.Objects[e.Origin].(*networkingv1.Ingress).Spec.DefaultBackend == nil
}

// ingressAdvantage explains why best precedes other if their ranks differ, and one of them belongs to an Ingress.
func ingressAdvantage(best, other *table.Entry) string {
	switch {
	case other.Rank[0] == expansion.DefaultClass && best.Rank[0] != expansion.DefaultClass:
		return "a default backend receives only the requests that no path matches"
	case best.Origin.Kind == object.Ingress && ruleName(best) == expansion.ServerRule:
		return "the selected match comes from an annotation for the whole host"
	case best.Rank[0] != other.Rank[0] && best.Rank[0] == expansion.ExactClass:
		return "the selected match has an exact path"
	case best.Rank[0] != other.Rank[0]:
		return "the selected match has a regular expression, which precedes a prefix"
	case best.Rank[0] != expansion.DefaultClass && best.Rank[1] != other.Rank[1]:
		return "the selected match has a longer path"
	case best.Origin.Kind != object.Ingress:
		return "the selected match has an equally long path, and precedes that of an Ingress"
	}
	return "the selected match is equally long, and comes first in the order of the Ingress's dialect"
}

// useIngressRule describes the selected entry of an Ingress.
func (a *attempt) useIngressRule(e *table.Entry) {
	a.Rule.Match = a.describeIngressMatch(e)
	if a.isUnreadable() && len(a.in.Objects[e.Origin].(*networkingv1.Ingress).Status.LoadBalancer.Ingress) == 0 {
		a.addCause(failure.Explanation{
			Cause: failure.NoRoute, Guess: true, Fix: "check its spec.ingressClassName",
			Message: e.Origin.String() + " has no address in its status, so it may have no class that a controller serves",
		})
	}
	var isPath bool
	if a.selectedPath, isPath = a.pathOf(e); !isPath {
		a.Rule.Name = ruleName(e)
	}
	a.locateRule(e.Origin, a.Rule.Path)
}

// ingressResponse explains why an entry of an Ingress responds without a backend or a redirect.
func (a *attempt) ingressResponse(rule selectedRule, status uint32) string {
	var own, general []condition.Problem
	field := fieldOf(rule.Entry)
	for _, c := range a.view.Status(rule.Origin).Causes {
		unsupported := c.Reason == report.ReasonUnsupportedSetting
		p := condition.Problemf(c.Reason, "%s: %s", c.Path, c.Message)
		switch {
		case !unsupported && c.Type != string(gatewayv1.RouteConditionResolvedRefs):
		case c.Path == field || strings.HasPrefix(c.Path, field+"."):
			own = append(own, p)
		case unsupported && !strings.Contains(c.Path, ".http.paths[") && !strings.HasPrefix(c.Path, expansion.FieldOf(expansion.DefaultRule)):
			general = append(general, p)
		}
	}
	switch problems := slices.Concat(general, own); {
	case status == 503 && len(problems) > 0:
		return condition.Combine(problems).Message
	case slices.ContainsFunc(rule.Policies, func(p route.AppliedPolicy) bool { return p.Denies }):
		return a.failure(rule)
	case rule.Direct == nil:
		return "the path has no usable backend"
	case status == 404 && a.isImplicit(rule.Entry):
		return "no path matches the request, and the host has no default backend"
	case status == 200 && rule.Path == (route.PathMatch{Value: hcm.HealthPath}):
		return "the dialect answers the health checks of unknown hosts"
	case status == 421:
		return "the TLS server name does not select the client certificate settings of the host"
	}
	return "annotations for the path or its host set this response"
}

// describeCanary names the canary Ingress that adds a backend to an entry. It returns "" for any other backend.
func (a *attempt) describeCanary(e *table.Entry, s key.Service) string {
	own, isPath := a.pathOf(e)
	uses := func(p ingressPath) bool {
		return p.host == own.host && p.Path == own.Path && p.Backend.Service != nil && p.Backend.Service.Name == s.Service.Name
	}
	if !isPath || uses(own) && e.Origin.Namespace == s.Service.Namespace {
		return ""
	}
	for _, k := range a.keys {
		if k.Kind == object.Ingress && k.Namespace == s.Service.Namespace && a.isCanary(k) && slices.ContainsFunc(a.paths(k), uses) {
			a.used = append(a.used, k)
			return "the canary " + k.String()
		}
	}
	return ""
}

// isCanary reports whether the Gateway accepts an Ingress that has no host of its own.
func (a *attempt) isCanary(k object.Key) bool {
	b := a.view.Bindings(k, a.gateway.Name)
	return len(b) > 0 && b[0].Rejected.IsZero() && len(b[0].Hosts) == 0
}

// inlinePolicy describes the settings that an Ingress has in place of a policy.
func (a *attempt) inlinePolicy(rule selectedRule, p route.AppliedPolicy) Policy {
	out := Policy{Object: policyName(p), Detail: "settings of an " + string(p.Policy.Kind)}
	if p.Policy.Kind != object.AuthPolicy && p.Policy.Kind != object.InspectionPolicy {
		out.Detail = "settings of a " + string(p.Policy.Kind)
	}
	if rule.Origin.Kind == object.IngressParameters {
		out.Object = rule.Origin.String()
		return out
	}
	if out.Object != p.Target.String() {
		out.Target = p.Target.String()
	}
	inline, of := a.findInline(p, rule)
	if inline.Policy == nil {
		return out
	}
	if of.Options.Pages != nil {
		a.note("if the status is in custom-http-errors, the client gets the status of the error page instead")
	}
	out.Detail += ": " + describeSettings(without(specFields(inline.Policy), p.Omitted), of.Fields)
	return out
}

// findInline returns an inline policy and the variant of the rule that has it, or zero values.
func (a *attempt) findInline(p route.AppliedPolicy, rule selectedRule) (routepolicy.Inline, expansion.Rule) {
	for _, r := range a.expandedRules(rule.Entry) {
		for _, inline := range ingress.Inline(r.Policies) {
			if inline.Key == p.Policy {
				return inline, r
			}
		}
	}
	return routepolicy.Inline{}, expansion.Rule{}
}

// expandedRules returns the variants of an entry's rule on the listener. Those with the same kind of action come first.
func (a *attempt) expandedRules(e *table.Entry) []expansion.Rule {
	var alike, others []expansion.Rule
	expanded, _ := a.view.Ingress(key.NameOf(e.Origin))
	for _, site := range expanded.Sites {
		for _, r := range site.Rules {
			switch {
			case site.VirtualHost != key.Host{Table: a.listener.Table, Host: e.Host.Name} || r.Name != ruleName(e):
			case (len(r.Backends) > 0) == (len(e.Backends) > 0):
				alike = append(alike, r)
			default:
				others = append(others, r)
			}
		}
	}
	return append(alike, others...)
}

// describeSettings lists settings, each with its annotation if fields has one.
func describeSettings(names []string, fields map[string]string) string {
	for i, name := range names {
		if _, annotation, has := strings.Cut(fields[name], "/"); has {
			names[i] += " (" + strings.TrimSuffix(annotation, "]") + ")"
		}
	}
	return strings.Join(names, ", ")
}

// policyName returns the name of a policy, or that of its Ingress if it is inline.
func policyName(p route.AppliedPolicy) string {
	if owner, inline := ingress.OwnerOf(p.Policy); inline {
		return owner.Object(object.Ingress).String()
	}
	return p.Policy.String()
}
