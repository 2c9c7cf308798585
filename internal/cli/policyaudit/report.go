// Package policyaudit lists the traffic that the policies in audit mode would deny. It implements "aetherctl policy
// audit": [Read] does all I/O and returns an [Input], from which [Input.Report] computes the result.
package policyaudit

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"aether.io/aether/internal/cli/suggest"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
)

// Result summarizes a Report.
type Result string

// Values of Result.
const (
	Clean      Result = "Clean"      // the record of the Period is complete, and has at most warnings
	Incomplete Result = "Incomplete" // it has a gap, or a call whose effect is unknown
	Denials    Result = "Denials"    // enforcement would deny or redirect calls; the record may also be incomplete
)

// Report is the output of the command.
type Report struct {
	Result   Result   `json:"result"`
	Period   Period   `json:"period,omitzero"`
	Policies []string `json:"policies"` // those in audit mode, as Kind/namespace/name
	Pods     int      `json:"pods"`     // the running pods that are audited
	Entries  []Entry  `json:"entries"`  // most severe first
	Gaps     []string `json:"gaps"`     // why calls may be missing
	Notes    []string `json:"notes,omitempty"`
}

// Entry holds similar calls of the pods that have the same policies.
type Entry struct {
	Effect    observe.Effect `json:"effect"`
	Reason    string         `json:"reason"`
	Namespace string         `json:"namespace"`
	Kind      object.Kind    `json:"kind"`
	Policies  []string       `json:"policies,omitempty"` // none for the namespace's default
	Pods      []string       `json:"pods"`               // includes deleted ones
	Call

	Count     uint64       `json:"count"` // requests, or else connections
	First     time.Time    `json:"first"`
	Last      time.Time    `json:"last"`
	Open      bool         `json:"open,omitempty"`
	Addresses []netip.Addr `json:"addresses,omitempty"` // some of those that the pods dialed

	Add   suggest.Addition `json:"add,omitzero"` // to the spec of one of the Policies
	Notes []string         `json:"notes,omitempty"`
}

// Call describes the traffic of an Entry.
type Call struct {
	// Protocol is "plaintext" or an observe.Kind for an AccessPolicy, and an observe.Sent for an EgressPolicy.
	Protocol string `json:"protocol"`
	Caller   string `json:"caller,omitempty"` // a SPIFFE ID or an address; empty for many addresses
	Method   string `json:"method,omitempty"`
	Path     string `json:"path,omitempty"`
	Host     string `json:"host,omitempty"`     // the outside destination
	SentName string `json:"sentName,omitempty"` // its SNI or Host
	Port     uint32 `json:"port"`

	CallerPod string `json:"callerPod,omitempty"` // namespace/name of the pod that now has the caller's address
}

// Count returns the number of entries with any of some effects.
func (r Report) Count(effects ...observe.Effect) (n int) {
	for _, e := range r.Entries {
		if slices.Contains(effects, e.Effect) {
			n++
		}
	}
	return n
}

// Report checks the agents' records against the current policies.
func (in Input) Report() Report {
	all := in.compile()
	records := in.records(all)
	r := Report{Policies: []string{}, Entries: in.entries(records)}
	in.addCoverage(&r, all, records)
	slices.SortFunc(r.Entries, func(a, b Entry) int {
		return cmp.Or(b.Effect.Compare(a.Effect), cmp.Compare(a.key(), b.key()))
	})
	r.Result = r.result()
	return r
}

// For returns the entries of one policy in audit mode. It keeps all gaps, because any of them may hide such an entry.
func (r Report) For(k object.Key) Report {
	r.Entries = slice.Filter(r.Entries, func(e Entry) bool {
		return e.Kind == k.Kind && e.Namespace == k.Namespace && slices.Contains(e.Policies, k.Name)
	})
	if idle := k.String() + selectsNoPod; slices.Contains(r.Notes, idle) {
		r.Gaps = append([]string{idle}, r.Gaps...)
	}
	r.Notes = nil
	r.Result = r.result()
	return r
}

func (r Report) result() Result {
	switch {
	case r.Count(observe.EffectDenied, observe.EffectRedirected) > 0:
		return Denials
	case len(r.Gaps)+r.Count(observe.EffectUnknown) > 0:
		return Incomplete
	}
	return Clean
}
