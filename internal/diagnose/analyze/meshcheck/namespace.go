package meshcheck

import (
	"cmp"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/podpolicy"
)

// meshNamespace holds the input's objects of a namespace that may be in the mesh.
type meshNamespace struct {
	name      string
	strict    bool // by its label
	byDefault mesh.DefaultAccess
	policies  []podpolicy.Policy // its AccessPolicies
	services  []*corev1.Service  // those that select pods
	pods      []Workload
}

// lintSelectedPods checks the effect of policies on the pods of the input, and on their callers outside the mesh.
func (x *checker) lintSelectedPods() {
	if x.Disabled {
		return
	}
	namespaces := x.meshNamespaces()
	scrapers := x.meshedScrapers(namespaces)
	for _, n := range namespaces {
		x.lintSelectors(n, object.AccessPolicy, n.policies)
		x.lintSelectors(n, object.EgressPolicy, x.Policies(object.EgressPolicy, n.name))
		if !x.Lists(object.AccessPolicy, n.name) || len(n.policies) == 0 && !n.strict && n.byDefault == mesh.DefaultAllow {
			continue
		}
		for _, p := range n.policies {
			x.lintDenyOnly(n, p)
			x.lintPlaintextPorts(n, p)
		}
		for _, c := range n.outsideCalls(x.Callers) {
			x.lintOutsideCall(n, c, scrapers)
		}
	}
}

func (x *checker) meshNamespaces() (list []*meshNamespace) {
	all, hasPolicy := map[string]*meshNamespace{}, map[string]bool{}
	get := func(name string) *meshNamespace {
		if all[name] == nil {
			all[name] = &meshNamespace{name: name}
		}
		return all[name]
	}
	for _, w := range slices.Concat(x.Templates, x.Pods) {
		n := get(w.Owner.Namespace)
		n.pods = append(n.pods, w)
	}
	for k, o := range x.Written {
		n := get(k.Namespace)
		hasPolicy[n.name] = hasPolicy[n.name] || k.Kind == object.AccessPolicy || k.Kind == object.EgressPolicy
		if s, is := o.(*corev1.Service); is && len(s.Spec.Selector) > 0 && s.Spec.Type != corev1.ServiceTypeExternalName {
			n.services = append(n.services, s)
		}
	}
	for name, n := range all {
		if name == "" || x.OutsideMesh(name) || !hasPolicy[name] && !x.MayHaveMeshedPods(name) {
			continue
		}
		labels := x.NamespaceLabels(name)
		n.strict = mesh.IsStrict(labels)
		n.byDefault = cmp.Or(mesh.DefaultAccessOf(labels), x.DefaultAccess, mesh.DefaultAllow)
		n.policies = x.Policies(object.AccessPolicy, name)
		list = append(list, n)
	}
	return list
}

func (n *meshNamespace) policyKey(p podpolicy.Policy) object.Key {
	return object.Key{Kind: object.AccessPolicy, Namespace: n.name, Name: p.Name}
}

// access returns the sum of the policies of a pod.
func (n *meshNamespace) access(labels map[string]string) podpolicy.Access {
	selecting := slices.DeleteFunc(slices.Clone(n.policies), func(p podpolicy.Policy) bool { return !p.Selects(labels) })
	return podpolicy.SumAccess(selecting, n.byDefault, TrustDomain)
}

// podsOf returns the pods of a Service. If the input has none, a pod without containers has the labels of the selector.
func (n *meshNamespace) podsOf(s *corev1.Service) (pods []*corev1.Pod) {
	for _, w := range n.pods {
		if (PodQuery{Labels: s.Spec.Selector}).Matches(w.Pod) {
			pods = append(pods, w.Pod)
		}
	}
	if len(pods) == 0 {
		return []*corev1.Pod{{ObjectMeta: metav1.ObjectMeta{Labels: s.Spec.Selector}}}
	}
	return pods
}

// lintSelectors reports the policies that select no pod. Files are checked only if they have a workload of the namespace.
func (x *checker) lintSelectors(n *meshNamespace, kind object.Kind, policies []podpolicy.Policy) {
	missing, known := "pod template in the input", len(n.pods) > 0
	if x.Live {
		missing, known = "pod", x.PodsListed && x.Lists(object.Pod, n.name)
	}
	for _, p := range policies {
		selects := slices.ContainsFunc(n.pods, func(w Workload) bool { return p.Selects(w.Pod.Labels) }) ||
			!x.Live && slices.ContainsFunc(n.services, func(s *corev1.Service) bool { return p.Selects(s.Spec.Selector) })
		k := object.Key{Kind: kind, Namespace: n.name, Name: p.Name}
		if known && !selects && !p.Selector.Empty() && p.Problem == "" && !isConvertedDenial(x.Objects[k]) {
			x.report(k, code.PolicySelectsNoPod, "spec.podSelector", "namespace %s has no %s that matches %q, so the policy restricts nothing; check the labels", n.name, missing, p.Selector)
		}
	}
}

// isConvertedDenial reports whether a conversion has closed some pods completely. It does so for pods that do not exist yet.
func isConvertedDenial(o object.Object) bool {
	p, is := o.(*configv1.AccessPolicy)
	return is && len(foreign.Origins(p)) > 0 && reflect.DeepEqual(p.Spec.Rules, []configv1.AccessPolicyRule{{Action: configv1.AccessDeny}})
}
