package workload

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	configv1 "aether.io/aether/api/config/v1"
	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/accesspolicy"
	"aether.io/aether/internal/routing/gatewayapi"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/store"
)

// notEnrolled is the reason why a running pod that belongs in the mesh is unprotected.
const notEnrolled = "NotEnrolled"

// indexPolicy compiles an AccessPolicy. It ignores quarantine, which would lift the policy.
func (r *Records) indexPolicy(c *incremental.Node, n key.Name) accesspolicy.Policy {
	o, _, exists := store.Lookup[*configv1.AccessPolicy](r.config.Namespaces.entries, c, n.Object(object.AccessPolicy))
	if !exists {
		return accesspolicy.Policy{}
	}
	p := accesspolicy.Compile(o, r.config.TrustDomain)
	r.policies.Put(c, n.Namespace, n.Name, p)
	return p
}

// policiesUnavailable reports whether the source cannot read AccessPolicies.
func (r *Records) policiesUnavailable(c *incremental.Node, _ none) bool {
	installed, exists := store.Get[*gatewayapi.Installed](r.config.Namespaces.entries, c, gatewayapi.Key())
	return exists && installed.NoAccessPolicies
}

// restrict applies the policies that select a pod to its record, and lists the pod for their statuses.
func (r *Records) restrict(c *incremental.Node, pod *corev1.Pod, node scope.Scope, w *meshv1.Workload) {
	all := r.policies.All(c, pod.Namespace)
	var selecting []accesspolicy.Policy
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if all[name].Selects(pod.Labels) {
			selecting = append(selecting, all[name])
		}
	}
	member := w.GetExclusion() == ""
	w.PoliciesUnavailable = member && r.unavailable.Get(c, none{})
	if len(selecting) == 0 {
		return
	}
	state := report.SelectedPod{Unprotected: w.GetExclusion()}
	if member {
		grants, complete := accesspolicy.Sum(selecting)
		w.Strict, w.Access, state.TooManyGrants = true, &meshv1.Access{}, !complete
		for _, g := range grants {
			w.Access.Grants = append(w.Access.Grants, &meshv1.Grant{Principal: g.Principal, Port: g.Port})
		}
		// A pod that is neither enrolled nor has an address is starting, and accepts no connection yet.
		switch {
		case mesh.IsUnconfirmed(pod):
			state.Unprotected = mesh.ReasonUnconfirmed
		case mesh.IsEnrolled(pod):
			state.Node, state.Record = node, resource.Name{TypeURL: workloadType, Name: w.GetUid()}
		case len(w.GetIps()) > 0:
			state.Unprotected = notEnrolled
		}
	}
	for _, p := range selecting {
		r.selected.Put(c, key.Name{Namespace: pod.Namespace, Name: p.Name}, pod.Name, state)
	}
}

// PolicyStatus returns the status of an AccessPolicy, or false if it does not exist.
func (r *Records) PolicyStatus(c *incremental.Node, n key.Name) (report.Status, bool) {
	k, namespaces := n.Object(object.AccessPolicy), r.config.Namespaces
	o, entry, exists := store.Lookup[*configv1.AccessPolicy](namespaces.entries, c, k)
	if !exists {
		return report.Status{}, false
	}
	in := report.AccessPolicy{Generation: o.Generation, Problem: r.policy.Get(c, n).Problem, MeshEnabled: namespaces.enabled}
	if namespaces.enabled {
		in.Exclusion, in.Pods = namespaces.state.Get(c, n.Namespace).Exclusion, r.selected.All(c, n)
	}
	return report.Status{Key: k, Generation: entry.Generation, UID: entry.UID, Value: in.Status(), Requirements: in.Requirements()}, true
}
