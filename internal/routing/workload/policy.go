package workload

import (
	"cmp"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/gatewayapi"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/store"
)

// notEnrolled is the reason why a running pod that belongs in the mesh is unprotected.
const notEnrolled = "NotEnrolled"

// PolicyKinds returns the kinds of policies that select pods.
func PolicyKinds() []object.Kind { return []object.Kind{object.AccessPolicy, object.EgressPolicy} }

// indexPolicy compiles a policy. It ignores quarantine, which would lift the policy.
func (r *Records) indexPolicy(c *incremental.Node, k object.Key) podpolicy.Policy {
	o, entry, exists := store.Lookup[object.Object](r.config.Namespaces.entries, c, k)
	if !exists {
		return podpolicy.Policy{}
	}
	p := podpolicy.Compile(o, entry.Rejection, r.config.TrustDomain)
	if r.config.NoPlaintextPorts {
		p = p.WithoutPlaintext()
	}
	r.policies.Put(c, k.Namespace, k, p)
	if p.Boundary.AllPods && r.config.Namespaces.Managed(c, k.Namespace) {
		r.clusterPods.policies.Put(c, none{}, k, none{})
	}
	return p
}

// isUnavailable reports whether the source cannot read the policies of a kind.
func (r *Records) isUnavailable(c *incremental.Node, kind object.Kind) bool {
	installed, exists := store.Get[*gatewayapi.Installed](r.config.Namespaces.entries, c, gatewayapi.Key())
	return exists && slices.Contains(installed.Unavailable, kind)
}

// restrict applies the policies that select a pod to its record, and lists the pod for their statuses.
func (r *Records) restrict(c *incremental.Node, pod *corev1.Pod, node scope.Scope, w *meshv1.Workload, namespace namespaceState) {
	all, selecting := r.policies.All(c, pod.Namespace), map[object.Kind][]podpolicy.Policy{}
	for _, k := range slices.SortedFunc(maps.Keys(all), object.Key.Compare) {
		if all[k].Selects(pod.Labels) {
			selecting[k.Kind] = append(selecting[k.Kind], all[k])
		}
	}
	inbound := report.SelectedPod{Unprotected: w.GetExclusion()}
	outbound := inbound
	var access podpolicy.Access
	if w.GetExclusion() == "" {
		access = podpolicy.SumAccess(selecting[object.AccessPolicy], cmp.Or(namespace.DefaultAccess, r.config.DefaultAccess), r.config.TrustDomain)
		egress := podpolicy.SumEgress(selecting[object.EgressPolicy])
		mesh.Policies{Rules: access.Rules, Audit: access.Audit, Plaintext: access.Plaintext, PlaintextAudit: access.PlaintextAudit, Egress: egress.Rules, EgressAudit: egress.Audit}.Encode(w)
		w.DefaultDeny = access.ByDefault == mesh.DefaultDeny
		w.PoliciesUnavailable, w.EgressUnavailable = r.unavailable.Get(c, object.AccessPolicy), r.unavailable.Get(c, object.EgressPolicy)

		w.AuditLabels = auditLabels(pod, w)
		inbound = memberState(pod, node, w)
		outbound = inbound
		inbound.TooManyGrants, inbound.TooManyRules, inbound.NeedsRules = access.TooManyGrants, access.TooManyRules, w.GetRules() != nil || w.GetAudit() != nil
		outbound.TooManyRules, outbound.NeedsRules = egress.TooManyRules, true
		inbound.NeedsExtensions = mesh.HasAccessExtensions(w)
		outbound.NeedsExtensions = mesh.HasEgressExtensions(w)
	}
	for kind, state := range map[object.Kind]report.SelectedPod{object.AccessPolicy: inbound, object.EgressPolicy: outbound} {
		for _, p := range selecting[kind] {
			if kind == object.AccessPolicy {
				state.Plaintext = plaintextState(access.PlaintextOf(p.Name))
			}
			r.selected.Put(c, object.Key{Kind: kind, Namespace: pod.Namespace, Name: p.Name}, pod.Name, state)
		}
	}
}

// auditLabels returns nothing for a pod that is not audited, so that a change of its labels updates no agent.
func auditLabels(pod *corev1.Pod, w *meshv1.Workload) (labels []string) {
	if w.GetAudit() == nil && w.GetEgressAudit() == nil {
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(pod.Labels)) {
		labels = append(labels, key+"="+pod.Labels[key])
	}
	return labels
}

// plaintextState describes the first closed entry of a policy, or else one that bypasses a Deny rule.
func plaintextState(entries []podpolicy.PlaintextPort) (state report.PlaintextPort) {
	for _, e := range entries {
		if e.Closed != "" {
			return report.PlaintextPort{Port: e.Port(), Closed: e.Closed}
		}
		if e.Bypassed != "" {
			state = report.PlaintextPort{Port: e.Port(), Bypassed: e.Bypassed}
		}
	}
	return state
}

// memberState describes a pod that belongs in the mesh. One that is neither enrolled nor has an address is
// starting, and has no connection yet.
func memberState(pod *corev1.Pod, node scope.Scope, w *meshv1.Workload) report.SelectedPod {
	switch {
	case mesh.IsUnconfirmed(pod):
		return report.SelectedPod{Unprotected: mesh.ReasonUnconfirmed}
	case mesh.IsEnrolled(pod):
		return report.SelectedPod{Node: node, Record: resource.Name{TypeURL: workloadType, Name: w.GetUid()}}
	case len(w.GetIps()) > 0:
		return report.SelectedPod{Unprotected: notEnrolled}
	}
	return report.SelectedPod{}
}

// PolicyStatus returns the status of a policy of [PolicyKinds], or false if it does not exist.
func (r *Records) PolicyStatus(c *incremental.Node, k object.Key) (report.Status, bool) {
	namespaces := r.config.Namespaces
	_, entry, exists := store.Lookup[object.Object](namespaces.entries, c, k)
	if !exists {
		return report.Status{}, false
	}
	p := r.policy.Get(c, k)
	in := report.PodPolicy{Kind: k.Kind, Generation: entry.Generation, Problem: p.Problem, DeniesAll: p.Problem != "" && len(p.Deny) > 0, MeshEnabled: namespaces.enabled}
	in.PlaintextForbidden = p.PlaintextForbidden
	if namespaces.enabled {
		in.Exclusion, in.Pods = namespaces.state.Get(c, k.Namespace).Exclusion, r.selected.All(c, k)
		in.NewlyParsed = r.newlyParsed(c, k.Namespace, p, in.Pods)
	}
	return report.Status{Key: k, Generation: entry.Generation, UID: entry.UID, Value: in.Status(), Requirements: in.Requirements()}, true
}
