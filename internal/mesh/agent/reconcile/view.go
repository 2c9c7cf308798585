package reconcile

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/model/mesh"
)

// Pod describes a pod for the inspection API.
type Pod struct {
	Namespace    string              `json:"namespace"`
	Name         string              `json:"name"`
	UID          string              `json:"uid"`
	Identity     string              `json:"identity,omitempty"`
	State        lifecycle.Phase     `json:"state"`
	Since        time.Time           `json:"since"`
	Exclusion    string              `json:"exclusion,omitempty"`
	Waiting      string              `json:"waiting,omitempty"` // the unfinished step of joining
	Strict       bool                `json:"strict"`            // the pod refuses plaintext now
	Access       *mesh.Access        `json:"access,omitempty"`  // the sum of the pod's AccessPolicies
	Egress       *envoymesh.Egress   `json:"egress,omitempty"`  // the sum of its EgressPolicies
	Plaintext    mesh.Plaintext      `json:"plaintext,omitempty"`
	Condition    lifecycle.Condition `json:"condition,omitzero"`
	Sandbox      string              `json:"sandbox,omitempty"`
	Netns        string              `json:"netns,omitempty"`
	IPs          []netip.Addr        `json:"ips,omitempty"`
	SVIDNotAfter time.Time           `json:"svidNotAfter,omitzero"`
}

// Pods returns the pods, sorted by namespace and name.
func (r *Reconciler) Pods() []Pod {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := make([]Pod, 0, len(r.pods))
	for uid, p := range r.pods {
		v := Pod{
			Namespace: p.Namespace, Name: p.Name, UID: uid, Identity: p.Identity, State: p.State.Phase, Since: p.State.Since,
			Exclusion: r.workloads[uid].GetExclusion(), Waiting: p.waiting, Strict: p.facts.Rules != nil && p.facts.Rules.Strict,
			Condition: p.facts.Condition, Sandbox: p.SandboxID, Netns: p.sandbox.NetNS.Path, IPs: p.sandbox.IPs, Access: p.Access, Egress: p.Egress,
			Plaintext: p.Plaintext,
		}
		if svid := r.svids[p.Identity]; svid != nil && p.want.SVID {
			v.SVIDNotAfter = svid.NotAfter
		}
		out = append(out, v)
	}
	slices.SortFunc(out, func(a, b Pod) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name), cmp.Compare(a.UID, b.UID))
	})
	return out
}

// Destinations returns the content of the capture sets, sorted.
func (r *Reconciler) Destinations() mesh.Sets {
	r.mu.Lock()
	s := r.sets.Sets()
	r.mu.Unlock()
	return capture.NewDestinations(s).Sets()
}

// Problems holds the faults that affect the agent's health.
type Problems struct {
	Managed     error  // the plugin's list of managed namespaces is out of date
	ExpiredSVID string // an identity whose SVID has expired, or ""
}

// Problems returns the current faults.
func (r *Reconciler) Problems() Problems {
	r.mu.Lock()
	defer r.mu.Unlock()
	out, now := Problems{Managed: r.managedError}, time.Now()
	for id, svid := range r.svids {
		if !svid.ValidAt(now) && (out.ExpiredSVID == "" || id < out.ExpiredSVID) {
			out.ExpiredSVID = id
		}
	}
	return out
}
