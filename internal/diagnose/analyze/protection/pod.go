package protection

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/podpolicy"
)

// meshedPod is a pod with the policies that Aether would apply to it.
type meshedPod struct {
	Pod
	finder    *finder
	namespace *Namespace
	access    podpolicy.Access
}

func (f *finder) checkPods() {
	f.services = map[string][]*corev1.Service{}
	for _, k := range key.Sorted(f.Objects, object.Key.Compare) {
		if s, is := f.Objects[k].(*corev1.Service); is && len(s.Spec.Selector) > 0 {
			f.services[s.Namespace] = append(f.services[s.Namespace], s)
		}
	}
	for i := range f.Namespaces {
		n := &f.Namespaces[i]
		for _, pod := range f.podsOf(n.Name) {
			selecting := slice.Where(n.Access, func(p podpolicy.Policy) bool { return p.Selects(pod.Labels) })
			p := meshedPod{pod, f, n, podpolicy.SumAccess(selecting, n.DefaultAccess, f.TrustDomain)}
			f.checkIstioPod(p)
			f.checkLinkerdPod(p)
		}
	}
}

// podsOf returns the pods of a namespace that can join the mesh. A pod without labels stands for future pods, and
// each selector that matches no pod gets one too.
func (f *finder) podsOf(namespace string) []Pod {
	pods := slice.Where(f.Pods, func(p Pod) bool { return p.Namespace == namespace })
	pods = append(pods, assumedPod(namespace, nil))
	for _, selector := range slices.Concat(f.istioSelectors(namespace), f.linkerdSelectors(namespace)) {
		if !slices.ContainsFunc(pods, func(p Pod) bool { return selector.Matches(labels.Set(p.Labels)) }) {
			pods = append(pods, assumedPod(namespace, sampleLabels(selector)))
		}
	}
	return slice.Where(pods, func(p Pod) bool { return !p.Excluded })
}

func assumedPod(namespace string, set labels.Set) Pod {
	return Pod{Pod: &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Labels: set}}, Owner: object.Key{Kind: object.Namespace, Name: namespace}}
}

func sampleLabels(selector labels.Selector) labels.Set {
	set := labels.Set{}
	requirements, _ := selector.Requirements()
	for _, r := range requirements {
		if op := r.Operator(); op == selection.Equals || op == selection.In || op == selection.Exists && !set.Has(r.Key()) {
			set[r.Key()] = append(r.ValuesUnsorted(), "")[0]
		}
	}
	return set
}

func (p meshedPod) record(c Check, why string) {
	state := Pending
	if p.namespace.Meshed {
		state = Lost
	}
	p.finder.record(c, p.Owner, state, why)
}

func (p meshedPod) origins(policy podpolicy.Policy) []foreign.Origin {
	return p.finder.originsOf(object.Key{Kind: object.AccessPolicy, Namespace: p.Namespace, Name: policy.Name})
}

// replacements returns the valid, enforced policies that name the origin of a check.
func (p meshedPod) replacements(c Check) []podpolicy.Policy {
	return slice.Where(p.access.Enforced, func(o podpolicy.Policy) bool { return o.Problem == "" && slices.Contains(p.origins(o), c.Origin) })
}

// unrelated returns the enforced policies that come from no conversion.
func (p meshedPod) unrelated() []podpolicy.Policy {
	return slice.Where(p.access.Enforced, func(o podpolicy.Policy) bool { return len(p.origins(o)) == 0 })
}

func (p meshedPod) isIsolated() bool {
	return slices.ContainsFunc(p.access.Enforced, func(o podpolicy.Policy) bool { return o.Isolates && o.Problem == "" })
}

func allowsSome(o podpolicy.Policy) bool { return len(o.Allow)+len(o.Plaintext) > 0 }

// matchesAll reports whether a rule matches every call to its ports.
func (p meshedPod) matchesAll(r mesh.Rule) bool {
	return slices.Contains(r.Principals, "spiffe://"+p.finder.TrustDomain+"/") && len(r.NotPrincipals)+len(r.Requests) == 0
}

func (p meshedPod) deniesAll() bool {
	denies := func(o podpolicy.Policy) bool {
		return o.Problem == "" && slices.ContainsFunc(o.Deny, func(r mesh.Rule) bool { return p.matchesAll(r) && len(r.Ports) == 0 })
	}
	return slices.ContainsFunc(p.access.Enforced, denies) || p.isIsolated() && !slices.ContainsFunc(p.access.Enforced, allowsSome)
}

// The following methods return why the pod lacks a check, or "".

func (p meshedPod) missingReplacement(c Check) string {
	if p.deniesAll() || len(p.replacements(c)) > 0 {
		return ""
	}
	return "no valid, enforced AccessPolicy with " + annotationFor(c) + " selects the pods"
}

// missingDenial checks a policy that denies some calls.
func (p meshedPod) missingDenial(c Check) string {
	own := p.replacements(c)
	if len(own) > 0 && !p.deniesAll() && !slices.ContainsFunc(own, func(o podpolicy.Policy) bool { return len(o.Deny) > 0 }) {
		return "AccessPolicy " + own[0].Name + " has no Deny or External rule"
	}
	return p.missingReplacement(c)
}

// missingAllowList checks a policy that lists the callers of a port. The port 0 stands for all.
func (p meshedPod) missingAllowList(c Check, port uint32) string {
	onPort := func(r mesh.Rule) bool { return port == 0 || len(r.Ports) == 0 || slices.Contains(r.Ports, port) }
	for _, o := range p.unrelated() {
		if slices.ContainsFunc(o.Allow, func(r mesh.Rule) bool { return onPort(r) && p.matchesAll(r) }) && p.missingDenial(c) != "" {
			return "AccessPolicy " + o.Name + " allows every caller, and lacks " + annotationFor(c)
		}
	}
	return p.missingReplacement(c)
}

// missingIsolation checks a policy that denies the calls that no other policy of its product allows.
func (p meshedPod) missingIsolation(c Check) string {
	switch {
	case p.isIsolated() && !slices.ContainsFunc(p.unrelated(), allowsSome):
		return ""
	case !p.isIsolated() && p.missingDenial(c) != "":
		return "no valid, enforced AccessPolicy limits the callers of the pods"
	}
	return p.missingAllowList(c, 0)
}

// missingMutualTLS checks that the pod refuses plaintext, except where the given policies may open a port.
func (p meshedPod) missingMutualTLS(policies []podpolicy.Policy, mayBeOpen func(port uint16) bool) string {
	if !p.namespace.Strict && len(p.access.Enforced) == 0 {
		return "the pods accept plaintext without the namespace label " + mesh.MTLSLabel + "=strict or an enforced AccessPolicy"
	}
	for _, o := range policies {
		for _, e := range o.Plaintext {
			if e.Closed == "" && !mayBeOpen(e.Port()) {
				return fmt.Sprintf("AccessPolicy %s opens port %d to plaintext", o.Name, e.Port())
			}
		}
	}
	return ""
}

func (p meshedPod) missingEgress() string {
	why := "no valid, enforced EgressPolicy selects the pods"
	for _, policy := range p.namespace.Egress {
		o, valid := p.finder.Objects[object.Key{Kind: object.EgressPolicy, Namespace: p.Namespace, Name: policy.Name}].(*configv1.EgressPolicy)
		if !valid || policy.Audit || policy.Problem != "" || !policy.Selects(p.Labels) {
			continue
		}
		open := slices.ContainsFunc(o.Spec.Allow, func(r configv1.EgressRule) bool { return slices.ContainsFunc(r.CIDRs, isEverywhere) })
		if open && len(foreign.Origins(o)) == 0 {
			return "EgressPolicy " + o.Name + " allows every address"
		}
		why = ""
	}
	return why
}
