package meshcheck

import (
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/podpolicy"
)

// lintConditions checks the exclusions and the request conditions of a policy's rules.
func (x *checker) lintConditions(k object.Key, o *configv1.AccessPolicy, p podpolicy.Policy) {
	x.lintPruned(k, o, p)
	seen := map[uint32]bool{}
	for _, r := range slices.Concat(p.Allow, p.Deny) {
		x.lintExclusions(k, r)
		for i, port := range r.Ports {
			if !r.ReadsRequests() || seen[port] {
				continue
			}
			seen[port] = true
			if why := x.carriedAsTCP(k.Namespace, p, int32(port)); why != "" {
				x.report(k, code.AccessStartsParsing, fmt.Sprintf("%s.ports[%d]", RulePath(r), i),
					"the rule makes the mesh parse port %d as HTTP even in audit mode, although %s; %s", port, why, mesh.ParsingEffects)
			}
		}
	}
}

func (x *checker) lintExclusions(k object.Key, r mesh.Rule) {
	if every(r.Principals, r.Excludes) {
		x.report(k, code.AccessExcludesAll, RulePath(r)+".notFrom", "the rule matches no call, because notFrom covers all its callers")
	}
	for i, m := range r.Requests { // those of http come first
		entry := fmt.Sprintf("%s.http[%d]", RulePath(r), i)
		if every(orElse(m.Methods, unlistedText), func(method string) bool { return slices.Contains(m.NotMethods, method) }) {
			x.report(k, code.AccessExcludesAll, entry+".notMethods", "notMethods covers all methods of the entry")
		}
		if every(samplePaths(orElse(m.Paths, "/*")), func(path string) bool {
			return slices.ContainsFunc(m.NotPaths, func(p mesh.PathPattern) bool { return p.Matches(path, false) })
		}) {
			x.report(k, code.AccessExcludesAll, entry+".notPaths", "notPaths covers all paths of the entry")
		}
	}
}

func every(list []string, holds func(string) bool) bool {
	return !slices.ContainsFunc(list, func(s string) bool { return !holds(s) })
}

// lintPruned compares a stored policy with kubectl's annotation, which keeps the fields that an older CRD drops.
func (x *checker) lintPruned(k object.Key, o *configv1.AccessPolicy, p podpolicy.Policy) {
	var applied configv1.AccessPolicy
	err := json.Unmarshal([]byte(o.Annotations[corev1.LastAppliedConfigAnnotation]), &applied)
	if err != nil {
		return
	}
	for _, r := range podpolicy.Compile(&applied, "", TrustDomain).Allow {
		if r.IsExtended() && slices.ContainsFunc(p.Allow, func(stored mesh.Rule) bool { return RulePath(stored) == RulePath(r) && !stored.IsExtended() }) {
			x.report(k, code.AccessPruned, RulePath(r), "the rule lacks conditions that it had in the last kubectl apply, so it allows more; upgrade the CRDs, and apply the policy again")
		}
	}
}

// carriedAsTCP returns why a port of a policy's pods would not be parsed without request rules. It returns "" if the
// port would be parsed, if the input does not show it, or if another code reports the port.
func (x *checker) carriedAsTCP(namespace string, p podpolicy.Policy, port int32) string {
	selected := x.servicesSelectedBy(namespace, p)
	for _, s := range selected {
		for i := range s.Spec.Ports {
			switch sp := &s.Spec.Ports[i]; {
			case !mesh.IsTCP(sp) || !x.targets(s, sp, port):
			case mesh.DeclaresOpaque(sp), declaresTLS(sp):
				return ""
			case !x.mayParse(namespace, labels.SelectorFromValidatedSet(s.Spec.Selector), port):
				return "Service " + s.Name + " carries it as TCP"
			}
		}
	}
	mistaken, _ := forwardedElsewhere(selected, port)
	complete := x.Complete && x.Unlisted[object.Service] == ""
	if mistaken == "" && (complete || len(selected) > 0) && !x.mayParse(namespace, p.Selector, port) {
		return "no Service of the pods carries it as HTTP"
	}
	return ""
}

// mayParse reports whether the Services that may select some pods make their node parse a port.
func (x *checker) mayParse(namespace string, pods labels.Selector, port int32) bool {
	services := slices.DeleteFunc(x.servicesSelectedBy(namespace, podpolicy.Policy{Selector: labels.Everything()}), func(s *corev1.Service) bool {
		return !mayOverlap(pods, labels.SelectorFromValidatedSet(s.Spec.Selector))
	})
	targets := func(s *corev1.Service, p *corev1.ServicePort) bool {
		query := PodQuery{Namespace: namespace, Labels: s.Spec.Selector}
		unknown := p.TargetPort.StrVal != "" && !slices.ContainsFunc(x.Templates, func(w Workload) bool { return query.Matches(w.Pod) })
		return x.targets(s, p, port) || unknown && mesh.DeclaresHTTP(p)
	}
	return mesh.ParsesPort(services, targets, x.View.Carriage)
}
