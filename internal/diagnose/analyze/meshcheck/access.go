package meshcheck

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/podpolicy"
)

// lintPodPolicy checks what AccessPolicies and EgressPolicies have in common. unprotected describes the pods if the
// policy has no effect. The result is false in that case, and for an invalid policy.
func (x *checker) lintPodPolicy(k object.Key, unprotected string) (podpolicy.Policy, bool) {
	p := podpolicy.Compile(x.Written[k], "", TrustDomain)
	if p.Problem != "" {
		x.report(k, code.AccessInvalid, p.ProblemField, "%s; %s", p.ProblemDetail, InvalidEffect(k.Kind, p))
	}
	switch {
	case x.Disabled:
		x.report(k, code.AccessNoEffect, "", "the mesh is not enabled, so the selected pods %s", unprotected)
	case x.OutsideMesh(k.Namespace):
		x.reportOutsideMesh(k, code.AccessNoEffect, "", "namespace %s is not in the mesh, so the selected pods %s", k.Namespace, unprotected)
	default:
		return p, p.Problem == ""
	}
	return p, false
}

// lintAccessPolicy checks a policy. The analysis has no pods, so the selector of a Service stands for the
// labels of its pods.
func (x *checker) lintAccessPolicy(k object.Key, o *configv1.AccessPolicy) {
	p, effective := x.lintPodPolicy(k, "accept every caller")
	if !effective {
		return
	}
	x.lintCheckServers(k, p, o.Spec)
	services := x.servicesSelectedBy(k.Namespace, p)
	for i, r := range o.Spec.Allow {
		x.lintAccessRule(k, fmt.Sprintf("spec.allow[%d]", i), configv1.AccessPolicyRule{Action: configv1.AccessAllow, From: r.From, Ports: r.Ports}, services)
	}
	for i, r := range o.Spec.Rules {
		x.lintAccessRule(k, fmt.Sprintf("spec.rules[%d]", i), r, services)
	}
	for i, e := range o.Spec.PlaintextPorts {
		service, target := forwardedElsewhere(services, e.Port)
		if service != "" {
			x.report(k, code.AccessServicePort, fmt.Sprintf("spec.plaintextPorts[%d].port", i), "Service %s forwards port %d to the pods' port %d; list that port", service, e.Port, target)
		}
	}
	x.lintConditions(k, o, p)
	if len(p.Deny) > 0 && !p.Audit {
		x.lintShadowedRules(k, p)
		x.lintRollback(k, p)
	}
}

func (x *checker) lintAccessRule(k object.Key, path string, rule configv1.AccessPolicyRule, services []*corev1.Service) {
	for i, from := range rule.From {
		if rule.Action == configv1.AccessAllow && x.OutsideMesh(from.Namespace) && !x.mayHaveProxies(from.Namespace) {
			x.report(k, code.AccessCallerNoMesh, fmt.Sprintf("%s.from[%d].namespace", path, i), "namespace %s is not in the mesh, so its pods have no identity that the rule could allow", from.Namespace)
		}
	}
	for i, port := range rule.Ports {
		field := fmt.Sprintf("%s.ports[%d]", path, i)
		if service, target := forwardedElsewhere(services, port); service != "" && !slices.Contains(rule.Ports, target) {
			x.report(k, code.AccessServicePort, field, "Service %s forwards port %d to the pods' port %d; list that port", service, port, target)
		}
		if readsRequests(rule) {
			x.lintRequestPort(k, field, port, services)
		}
	}
}

// lintRequestPort reports a port of a rule with http or grpc that a Service declares as another protocol.
func (x *checker) lintRequestPort(k object.Key, path string, port int32, services []*corev1.Service) {
	const fix = "use a rule without http and grpc for this port"
	for _, s := range services {
		for i := range s.Spec.Ports {
			switch p := &s.Spec.Ports[i]; {
			case !mesh.IsTCP(p) || !x.targets(s, p, port):
			case mesh.DeclaresOpaque(p):
				x.report(k, code.AccessNotHTTP, path, "Service %s declares that port %d is not HTTP, but the rule makes the mesh parse it, which breaks other protocols even in audit mode; %s", s.Name, port, fix)
			case declaresTLS(p):
				x.report(k, code.AccessNotHTTP, path, "Service %s declares port %d as TLS, whose requests the mesh cannot read, so an Allow rule matches no connection and a Deny rule matches all; %s", s.Name, port, fix)
			}
		}
	}
}

// targets reports whether a Service port leads to a port of its pods. A named target needs a workload in the input.
func (x *checker) targets(s *corev1.Service, p *corev1.ServicePort, port int32) bool {
	selected := PodQuery{Namespace: s.Namespace, Labels: s.Spec.Selector}
	return TargetPort(&corev1.Pod{}, p) == port ||
		slices.ContainsFunc(x.Templates, func(w Workload) bool { return selected.Matches(w.Pod) && TargetPort(w.Pod, p) == port })
}

func declaresTLS(p *corev1.ServicePort) bool {
	protocol, _, _ := strings.Cut(p.Name, "-")
	if p.AppProtocol != nil && *p.AppProtocol != "" {
		protocol = *p.AppProtocol
	}
	explicit := corev1.ServicePort{AppProtocol: &protocol} // an explicit protocol is HTTP, opaque or TLS
	return protocol != "" && !mesh.DeclaresHTTP(&explicit) && !mesh.DeclaresOpaque(&explicit)
}

// mayHaveProxies reports whether gateway proxies may run in a namespace. They have an identity outside the mesh too.
func (x *checker) mayHaveProxies(namespace string) bool {
	for k := range x.Objects {
		if k.Kind == object.Gateway && k.Namespace == namespace {
			return true
		}
	}
	return namespace == x.ReleaseNamespace
}

// servicesSelectedBy returns the Services whose pods a policy of a namespace selects, sorted by name.
func (x *checker) servicesSelectedBy(namespace string, policy podpolicy.Policy) []*corev1.Service {
	found := map[object.Key]*corev1.Service{}
	for k, candidate := range x.Objects {
		if s, is := candidate.(*corev1.Service); is && k.Namespace == namespace && !x.Stubs[k] && len(s.Spec.Selector) > 0 && policy.Selects(s.Spec.Selector) {
			found[k] = s
		}
	}
	var services []*corev1.Service
	for _, k := range key.Sorted(found, object.Key.Compare) {
		services = append(services, found[k])
	}
	return services
}

// forwardedElsewhere returns a Service that has the port with another target, unless the port is also a target.
func forwardedElsewhere(services []*corev1.Service, port int32) (service string, target int32) {
	for _, s := range services {
		for _, p := range s.Spec.Ports {
			switch to := p.TargetPort; {
			case to.Type != intstr.Int:
			case to.IntVal == port, to.IntVal == 0 && p.Port == port:
				return "", 0
			case p.Port == port:
				service, target = s.Name, to.IntVal
			}
		}
	}
	return service, target
}
