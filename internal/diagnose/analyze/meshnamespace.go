package analyze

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
func (a *analysis) lintSelectedPods(documents []Document) {
	if a.c.Mesh == MeshDisabled {
		return
	}
	callers := slices.Clone(a.c.Callers)
	for i := range documents {
		callers = append(callers, documents[i].Callers...)
	}
	namespaces := a.meshNamespaces()
	scrapers := a.meshedScrapers(namespaces)
	for _, n := range namespaces {
		a.lintSelectors(n, object.AccessPolicy, n.policies)
		a.lintSelectors(n, object.EgressPolicy, a.podPolicies(object.EgressPolicy, n.name, standInDomain))
		if !a.c.Lists(object.AccessPolicy, n.name) || len(n.policies) == 0 && !n.strict && n.byDefault == mesh.DefaultAllow {
			continue
		}
		for _, p := range n.policies {
			a.lintDenyOnly(n, p)
			a.lintPlaintextPorts(n, p)
		}
		for _, c := range n.outsideCalls(callers) {
			a.lintOutsideCall(n, c, scrapers)
		}
	}
}

func (a *analysis) meshNamespaces() (list []*meshNamespace) {
	all, hasPolicy := map[string]*meshNamespace{}, map[string]bool{}
	get := func(name string) *meshNamespace {
		if all[name] == nil {
			all[name] = &meshNamespace{name: name}
		}
		return all[name]
	}
	for _, w := range slices.Concat(a.workloads, a.c.Pods) {
		n := get(w.Owner.Namespace)
		n.pods = append(n.pods, w)
	}
	for k, d := range a.documents {
		n := get(k.Namespace)
		hasPolicy[n.name] = hasPolicy[n.name] || k.Kind == object.AccessPolicy || k.Kind == object.EgressPolicy
		if s, is := d.Object.(*corev1.Service); is && len(s.Spec.Selector) > 0 && s.Spec.Type != corev1.ServiceTypeExternalName {
			n.services = append(n.services, s)
		}
	}
	for name, n := range all {
		if name == "" || a.outsideMesh(name) || !hasPolicy[name] && !a.mayHaveMeshedPods(name) {
			continue
		}
		labels := a.labelsOfNamespace(name)
		n.strict = mesh.IsStrict(labels)
		n.byDefault = cmp.Or(mesh.DefaultAccessOf(labels), a.c.DefaultAccess, mesh.DefaultAllow)
		n.policies = a.podPolicies(object.AccessPolicy, name, standInDomain)
		list = append(list, n)
	}
	return list
}

func (a *analysis) labelsOfNamespace(name string) map[string]string {
	if o := a.objects[object.Key{Kind: object.Namespace, Name: name}]; o != nil {
		return o.GetLabels()
	}
	return nil
}

// joinsMesh reports whether a pod is in the mesh if its namespace is.
func (a *analysis) joinsMesh(pod *corev1.Pod) bool {
	return mesh.Policy{ExcludedRuntimeClasses: a.c.ExcludedRuntimeClasses}.ExcludeInManagedNamespace(pod) == ""
}

func (n *meshNamespace) policyKey(p podpolicy.Policy) object.Key {
	return object.Key{Kind: object.AccessPolicy, Namespace: n.name, Name: p.Name}
}

// access returns the sum of the policies of a pod.
func (n *meshNamespace) access(labels map[string]string) podpolicy.Access {
	selecting := slices.DeleteFunc(slices.Clone(n.policies), func(p podpolicy.Policy) bool { return !p.Selects(labels) })
	return podpolicy.SumAccess(selecting, n.byDefault, standInDomain)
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
func (a *analysis) lintSelectors(n *meshNamespace, kind object.Kind, policies []podpolicy.Policy) {
	missing, known := "pod template in the input", len(n.pods) > 0
	if a.c.Live {
		missing, known = "pod", a.c.PodsListed && a.c.Lists(object.Pod, n.name)
	}
	for _, p := range policies {
		selects := slices.ContainsFunc(n.pods, func(w Workload) bool { return p.Selects(w.Pod.Labels) }) ||
			!a.c.Live && slices.ContainsFunc(n.services, func(s *corev1.Service) bool { return p.Selects(s.Spec.Selector) })
		k := object.Key{Kind: kind, Namespace: n.name, Name: p.Name}
		if known && !selects && !p.Selector.Empty() && p.Problem == "" && !isConvertedDenial(a.objects[k]) {
			a.report(k, code.PolicySelectsNoPod, "spec.podSelector", "namespace %s has no %s that matches %q, so the policy restricts nothing; check the labels", n.name, missing, p.Selector)
		}
	}
}

// isConvertedDenial reports whether a conversion has closed some pods completely. It does so for pods that do not exist yet.
func isConvertedDenial(o object.Object) bool {
	p, is := o.(*configv1.AccessPolicy)
	return is && len(foreign.Origins(p)) > 0 && reflect.DeepEqual(p.Spec.Rules, []configv1.AccessPolicyRule{{Action: configv1.AccessDeny}})
}
