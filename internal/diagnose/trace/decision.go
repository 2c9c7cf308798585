package trace

import "slices"

// Verdict is the effect of the mesh's policies on a call.
type Verdict string

// Values of Verdict.
const (
	Allowed Verdict = "Allowed"
	Audited Verdict = "Audited" // allowed only because of audit mode
	Unknown Verdict = "Unknown" // the input lacks a fact that could change the verdict
	Denied  Verdict = "Denied"
)

// AtLeast reports whether v is o, or follows it in the order Allowed, Audited, Unknown, Denied.
func (v Verdict) AtLeast(o Verdict) bool {
	order := []Verdict{Allowed, Audited, Unknown, Denied}
	return slices.Index(order, v) >= slices.Index(order, o)
}

// Basis says what decides a call.
type Basis string

// Values of Basis.
const (
	ByRule        Basis = "Rule"
	NoRule        Basis = "NoRule"   // policies list the allowed calls, and none of their rules matches
	NoPolicy      Basis = "NoPolicy" // no enforced policy lists the allowed calls
	ByDefault     Basis = "Default"
	InvalidPolicy Basis = "InvalidPolicy"
	OverLimit     Basis = "OverLimit" // the pod's policies are too large, so a matching rule is omitted
	Plaintext     Basis = "Plaintext" // the caller has no identity
	NotInMesh     Basis = "NotInMesh" // the policies' pods are not in the mesh
)

// Caller is the origin of a call that reaches the mesh's policies.
type Caller struct {
	Object   string `json:"object"`             // a ServiceAccount, a Pod or the owner of a pod template
	Identity string `json:"identity,omitempty"` // empty outside the mesh
}

// Decision is the result of a call for a group of pods: those that receive it or, for an outside destination, those
// that send it.
type Decision struct {
	Backend string   `json:"backend"`          // as in Outcome
	Egress  bool     `json:"egress,omitempty"` // the destination is outside the cluster
	Pods    []string `json:"pods,omitempty"`   // Pods or owners of pod templates; empty if they are unknown
	Port    uint32   `json:"port,omitempty"`   // the port of the pods, or of the outside destination
	Method  string   `json:"method,omitempty"`
	Path    string   `json:"path,omitempty"` // without the query
	Ruling
	// Audit is the ruling once everything in audit mode is enforced. It is nil if that changes nothing.
	Audit      *Ruling     `json:"audit,omitempty"`
	Candidates []Candidate `json:"candidates,omitempty"` // the rules that do not decide, the closest first
}

// Ruling is a verdict and its cause.
type Ruling struct {
	Verdict Verdict `json:"verdict"`
	Reason  Basis   `json:"reason,omitempty"`
	Policy  string  `json:"policy,omitempty"`
	Rule    string  `json:"rule,omitempty"` // the field path in Policy
	File    string  `json:"file,omitempty"`
	Line    int     `json:"line,omitempty"`
	Message string  `json:"message"`
}

// withAudit adds the ruling of audit mode.
func (d *Decision) withAudit(all Ruling) {
	if all.Verdict == d.Verdict {
		return
	}
	if d.Audit = &all; d.Verdict == Allowed {
		d.Verdict = Audited
	}
}

// doubt makes the verdict unknown, unless why is empty.
func (d *Decision) doubt(why string) {
	switch {
	case why == "":
	case d.Verdict == Unknown:
		d.Message = why + "; " + d.Message
	default:
		result := "allowed"
		if d.Verdict == Denied {
			result = "denied"
		}
		d.Verdict, d.Message = Unknown, why+"; as far as known, the call is "+result+": "+d.Message
	}
}

// addDecision adds the pod to the group with the same result, or starts a new group.
func (a *attempt) addDecision(d Decision, p pod) {
	slices.SortStableFunc(d.Candidates, func(x, y Candidate) int { return x.ruleDistance() - y.ruleDistance() })
	i := slices.IndexFunc(a.Access, func(o Decision) bool {
		return o.Backend == d.Backend && o.Port == d.Port && o.Path == d.Path && o.Ruling == d.Ruling && slices.Equal(o.Candidates, d.Candidates) &&
			(o.Audit == d.Audit || o.Audit != nil && d.Audit != nil && *o.Audit == *d.Audit)
	})
	if i < 0 {
		i, a.Access = len(a.Access), append(a.Access, d)
	}
	if name := p.Owner.String(); p.Owner.Name != "" && !slices.Contains(a.Access[i].Pods, name) {
		a.Access[i].Pods = append(a.Access[i].Pods, name)
	}
	if d.Verdict.AtLeast(a.Verdict) {
		a.Verdict = d.Verdict
	}
}

// ruleDistance orders the rules of policies by how close they came to deciding.
func (c Candidate) ruleDistance() int {
	return slices.Index([]string{"", fieldPath, fieldMethod, fieldProtocol, fieldPort, fieldAddress, fieldHostname, fieldCaller}, c.Field)
}
