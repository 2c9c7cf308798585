package meshcheck

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/podpolicy"
)

// lintGatewayCallers reports the routes that send a Gateway's requests to Services whose pods deny them.
func (x *checker) lintGatewayCallers() {
	if x.Disabled || x.isUnlisted(object.AccessPolicy) {
		return
	}
	policies := map[string][]podpolicy.Policy{}
	for k := range x.Written {
		if k.Kind == object.AccessPolicy && policies[k.Namespace] == nil {
			policies[k.Namespace] = x.Policies(k.Kind, k.Namespace)
		}
	}
	for _, ref := range x.Backends {
		s, is := x.Objects[ref.To].(*corev1.Service)
		if !is || x.Stubs[ref.To] || len(s.Spec.Selector) == 0 || x.OutsideMesh(s.Namespace) {
			continue
		}
		for _, proxies := range ref.Proxies {
			x.lintGatewayCaller(ref, s, proxies, policies[s.Namespace])
		}
	}
}

func (x *checker) lintGatewayCaller(ref Backend, s *corev1.Service, proxies key.Name, policies []podpolicy.Policy) {
	byDefault := x.DefaultAccess
	if o := x.Objects[object.Key{Kind: object.Namespace, Name: s.Namespace}]; o != nil {
		byDefault = cmp.Or(mesh.DefaultAccessOf(o.GetLabels()), byDefault)
	}
	pods := labels.SelectorFromValidatedSet(s.Spec.Selector)
	if slices.ContainsFunc(policies, func(p podpolicy.Policy) bool { return p.Audit && p.Isolates && mayOverlap(p.Selector, pods) }) {
		byDefault = mesh.DefaultAllow // such a policy replaces the default
	}
	enforced := slices.DeleteFunc(slices.Clone(policies), func(p podpolicy.Policy) bool { return p.Audit })
	if why := gatewayDenial(s, proxies, enforced, byDefault == mesh.DefaultDeny); why != "" {
		x.report(ref.From, code.AccessGateway, ref.Path, "%s", why)
	} else if why := gatewayDenial(s, proxies, policies, byDefault == mesh.DefaultAudit); why != "" {
		x.reportAs(ref.From, code.AccessGateway, code.Info, ref.Path, "the requests pass only because of audit mode: %s", why)
	}
}

// gatewayDenial returns why policies deny all calls from proxies to a Service, or "". For Allow rules it ignores
// selectors and ports, because pods have labels that their Service does not name.
func gatewayDenial(s *corev1.Service, proxies key.Name, policies []podpolicy.Policy, isolated bool) string {
	identity, allowed := mesh.AccountIdentity(TrustDomain, proxies.Namespace, proxies.Name), false
	for _, p := range policies {
		allowed = allowed || slices.ContainsFunc(p.Allow, func(r mesh.Rule) bool {
			return mesh.Rule{Principals: r.Principals, NotPrincipals: r.NotPrincipals}.Matches(mesh.Call{Identity: identity}, false)
		})
		allowed = allowed || opensTargetPort(p, s)
		if !p.Selects(s.Spec.Selector) {
			continue
		}
		if p.Problem != "" { // it has its own finding
			return ""
		}
		if i := slices.IndexFunc(p.Deny, func(r mesh.Rule) bool { return deniesAll(r, identity) }); i >= 0 {
			return fmt.Sprintf("%s of AccessPolicy %s denies all calls of the Gateway's proxies to Service %s; narrow that rule", RulePath(p.Deny[i]), p.Name, s.Name)
		}
		isolated = isolated || p.Isolates
	}
	if allowed || !isolated {
		return ""
	}
	return fmt.Sprintf("no AccessPolicy allows the Gateway's proxies to call Service %s; allow {namespace: %s, serviceAccount: %s}", s.Name, proxies.Namespace, proxies.Name)
}

// opensTargetPort reports whether a policy's plaintextPorts may open all ports of a Service to every caller.
func opensTargetPort(p podpolicy.Policy, s *corev1.Service) bool {
	for i := range s.Spec.Ports {
		target := TargetPort(&corev1.Pod{}, &s.Spec.Ports[i]) // 0 for a name
		opens := func(e podpolicy.PlaintextPort) bool {
			return !e.HasCIDRs() && (target == 0 || target == int32(e.Port()))
		}
		if !slices.ContainsFunc(p.Plaintext, opens) {
			return false
		}
	}
	return len(s.Spec.Ports) > 0
}
