package analyze

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/util/intstr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/analyze/code"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/podpolicy"
)

// lintAccessPolicy checks a policy. The analysis has no pods, so the selector of a Service stands for the
// labels of its pods.
func (a *analysis) lintAccessPolicy(k object.Key, o *configv1.AccessPolicy) {
	if v, is := a.statuses[k].Value.(*configv1.AccessPolicyStatus); is {
		a.condition(k, "spec", *meta.FindStatusCondition(v.Conditions, configv1.AccessPolicyAccepted))
	}
	switch {
	case a.c.Mesh == MeshDisabled:
		a.report(k, code.AccessNoEffect, "", "the mesh is not enabled, so the selected pods accept every caller")
		return
	case a.outsideMesh(k.Namespace):
		a.report(k, code.AccessNoEffect, "", "namespace %s is not in the mesh, so the selected pods accept every caller", k.Namespace)
		return
	}
	services := a.servicesSelectedBy(o)
	for i, rule := range o.Spec.Allow {
		for j, from := range rule.From {
			if a.outsideMesh(from.Namespace) && !a.mayHaveProxies(from.Namespace) {
				a.report(k, code.AccessCallerNoMesh, fmt.Sprintf("spec.allow[%d].from[%d].namespace", i, j), "namespace %s is not in the mesh, so its pods are refused", from.Namespace)
			}
		}
		for j, port := range rule.Ports {
			if service, target := forwardedElsewhere(services, port); service != "" && !slices.Contains(rule.Ports, target) {
				a.report(k, code.AccessServicePort, fmt.Sprintf("spec.allow[%d].ports[%d]", i, j), "Service %s forwards port %d to the pods' port %d; list that port", service, port, target)
			}
		}
	}
	a.lintGatewayCallers(k, services)
}

// outsideMesh reports whether the input has a Namespace that is not in the mesh.
func (a *analysis) outsideMesh(namespace string) bool {
	k := object.Key{Kind: object.Namespace, Name: namespace}
	return a.objects[k] != nil && !a.stubs[k] && mesh.Policy{ReleaseNamespace: a.c.ReleaseNamespace}.ExcludeNamespace(namespace, a.objects[k].GetLabels()) != ""
}

// mayHaveProxies reports whether gateway proxies may run in a namespace. They have an identity outside the mesh too.
func (a *analysis) mayHaveProxies(namespace string) bool {
	for k := range a.objects {
		if k.Kind == object.Gateway && k.Namespace == namespace {
			return true
		}
	}
	return namespace == a.c.ReleaseNamespace
}

// servicesSelectedBy returns the Services whose pods a policy selects, sorted by name.
func (a *analysis) servicesSelectedBy(o *configv1.AccessPolicy) []*corev1.Service {
	policy, found := podpolicy.Compile(o, "", standInDomain), map[object.Key]*corev1.Service{}
	for k, candidate := range a.objects {
		if s, is := candidate.(*corev1.Service); is && k.Namespace == o.Namespace && !a.stubs[k] && len(s.Spec.Selector) > 0 && policy.Selects(s.Spec.Selector) {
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

// lintGatewayCallers reports the routes that send a Gateway's requests to the Services in vain.
func (a *analysis) lintGatewayCallers(k object.Key, services []*corev1.Service) {
	for _, ref := range a.refs {
		if ref.Parent || ref.To.Kind != object.Service || ref.To.Namespace != k.Namespace ||
			!slices.ContainsFunc(services, func(s *corev1.Service) bool { return s.Name == ref.To.Name }) {
			continue
		}
		for _, need := range a.statuses[ref.From].Requirements {
			if proxies, is := a.proxyAccount(need.Scope); is && !a.anyPolicyAllows(k.Namespace, proxies) {
				a.report(ref.From, code.AccessGateway, ref.Path, "no AccessPolicy allows the Gateway's proxies to call Service %s; allow {namespace: %s, serviceAccount: %s}",
					ref.To.Name, proxies.Namespace, proxies.Name)
			}
		}
	}
}

// proxyAccount returns the ServiceAccount of a scope's gateway proxies.
func (a *analysis) proxyAccount(s scope.Scope) (key.Name, bool) {
	namespace, name, _ := s.GatewayName()
	if gw, is := a.objects[object.Key{Kind: object.Gateway, Namespace: namespace, Name: name}].(*gatewayv1.Gateway); is {
		return key.Name{Namespace: namespace, Name: infra.ServiceAccountName(key.Name{Namespace: namespace, Name: name}, string(gw.Spec.GatewayClassName))}, true
	}
	return key.Name{Namespace: a.c.ReleaseNamespace, Name: infra.SharedProxyAccount}, s.IsSharedPool()
}

// anyPolicyAllows ignores selectors and ports, because pods have labels that their Service does not name.
func (a *analysis) anyPolicyAllows(namespace string, account key.Name) bool {
	matches := func(s configv1.AccessSource) bool {
		return s.Namespace == configv1.AnyNamespace || s.Namespace == account.Namespace && (s.ServiceAccount == nil || *s.ServiceAccount == account.Name)
	}
	for k, o := range a.objects {
		if p, is := o.(*configv1.AccessPolicy); is && k.Namespace == namespace &&
			slices.ContainsFunc(p.Spec.Allow, func(r configv1.AccessRule) bool { return slices.ContainsFunc(r.From, matches) }) {
			return true
		}
	}
	return false
}
