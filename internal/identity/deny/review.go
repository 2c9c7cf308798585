package deny

import (
	"fmt"
	"slices"

	"aether.io/aether/internal/identity/svid"
)

// maxNamed limits how many pods a Matches names.
const maxNamed = 10

// Known is a discovery client or a meshed pod that the controller knows.
type Known struct {
	Client
	Name     string // pod name
	Workload bool   // a meshed pod
}

// Matches lists the known clients and meshed pods that an entry selects.
type Matches struct {
	Count int      `json:"count"`
	Pods  []string `json:"pods"` // sorted, at most 10, never nil
}

// outages describes the effect of denying all pods of a component, by its ServiceAccount.
var outages = map[string]string{
	svid.SharedProxyAccount: "denies all shared proxies: they keep serving but receive no changes, and new ones do not become Ready",
	svid.AgentAccount:       "denies all agents: they receive no changes and renew no SVIDs, so mesh traffic fails when the workload SVIDs expire",
	svid.RegistrarAccount:   "denies all registrars: they receive no CA or denial changes, and agents receive no endpoint changes once the registrars' SVIDs expire",
}

// warnings returns the warnings that follow from the target alone.
func (r Release) warnings(t Target) []string {
	domain, namespace, account := t.Account()
	switch {
	case t.Kind == SPIFFEID && r.TrustDomain != "" && domain != r.TrustDomain:
		return []string{fmt.Sprintf("has no effect: its trust domain is %s, but this installation uses %s", domain, r.TrustDomain)}
	case namespace == r.Namespace && outages[account] != "":
		return []string{outages[account]}
	}
	return nil
}

// Review returns a copy of d in which each entry has its matches, and the warnings that follow from them.
// known must list each pod once.
func (r Release) Review(d Document, known []Known) Document {
	list := d.List()
	selected := map[Target][]Known{}
	served := map[string]bool{} // SPIFFE IDs with a client that is not denied
	for _, k := range known {
		if _, denied := list.Match(k.Client); !denied {
			served[k.Identity] = true
			continue
		}
		for _, t := range k.targets() {
			selected[t] = append(selected[t], k)
		}
	}
	d.Entries = slices.Clone(d.Entries)
	for i := range d.Entries {
		e := &d.Entries[i]
		matched := selected[e.Target]
		e.Matches = summarize(matched)
		switch {
		case len(e.Warnings) > 0:
		case len(matched) == 0:
			e.Warnings = []string{unmatched(e.Kind)}
		case matched[0].Workload:
			e.Warnings = []string{workloadLimit(e.Kind)}
		case !served[matched[0].Identity] && e.Kind == PodUID: // a client replaces a denied serial number by itself
			e.Warnings = r.warnings(Target{SPIFFEID, matched[0].Identity})
		}
	}
	return d
}

func summarize(matched []Known) *Matches {
	pods := make([]string, len(matched))
	for i, k := range matched {
		pods[i] = k.Name
	}
	slices.Sort(pods)
	return &Matches{Count: len(pods), Pods: pods[:min(len(pods), maxNamed)]}
}

func unmatched(k Kind) string {
	if k == Serial {
		return "matches the current SVID of no known client; the serial number of a workload SVID has no effect"
	}
	return "matches no known client or meshed pod"
}

func workloadLimit(k Kind) string {
	const limit = "stops only the renewal of workload SVIDs: an issued SVID stays valid in the mesh until it expires"
	if k == PodUID {
		return limit + ", and the pods of one ServiceAccount on a node share it; deny the SPIFFE ID or delete the pod"
	}
	return limit
}
