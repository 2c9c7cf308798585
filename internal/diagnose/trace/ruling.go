package trace

import (
	"fmt"
	"slices"
	"strings"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/internal/routing/report"
)

// The rulings that AccessPolicies and EgressPolicies have in common.

// locate returns the file and line of a field, if its object comes from a file.
func (t *tracer) locate(k object.Key, path string) (file string, line int) {
	if d := t.in.Documents[k]; t.fromFile(k) && d.Line != nil {
		return d.File, d.Line(path)
	}
	return "", 0
}

// ruleRuling returns the ruling of a rule, whose message continues after the rule's name.
func (t *tracer) ruleRuling(v Verdict, k object.Key, path, message string) Ruling {
	r := Ruling{Verdict: v, Reason: ByRule, Policy: k.String(), Rule: path, Message: k.String() + " " + strings.TrimPrefix(path, "spec.") + " " + message}
	r.File, r.Line = t.locate(k, path)
	return r
}

func (t *tracer) ruleCandidate(k object.Key, path string, reason Reason, field, message string) Candidate {
	c := Candidate{Object: k.String(), Path: path, Reason: reason, Field: field, Message: message}
	c.File, c.Line = t.locate(k, path)
	return c
}

func (t *tracer) invalidRuling(k object.Key, p podpolicy.Policy, effect string) Ruling {
	r := Ruling{Verdict: Denied, Reason: InvalidPolicy, Policy: k.String(), Message: fmt.Sprintf("%s is invalid, so it %s: %s", k, effect, p.Problem)}
	if t.fromFile(k) && t.in.Documents[k].Object == nil {
		r.Message += "; an API server may reject the manifest instead"
	}
	r.File, r.Line = t.locate(k, p.ProblemField)
	return r
}

// unmatched returns the ruling for a call that no rule of the isolating policies allows.
func (t *tracer) unmatched(s podPolicies) Ruling {
	if i := slices.IndexFunc(s.list, func(p podpolicy.Policy) bool { return p.Problem != "" }); i >= 0 {
		return t.invalidRuling(s.key(s.list[i]), s.list[i], "allows nothing")
	}
	return Ruling{Verdict: Denied, Reason: NoRule, Message: "no rule of " + report.Abbreviate(s.names()) + " allows the call"}
}

// overLimit changes the ruling of an Allow rule that the sum of the policies omits.
func overLimit(r Ruling) Ruling {
	r.Verdict, r.Reason, r.Message = Denied, OverLimit, r.Message+", but the pod's policies exceed a limit, so the rule is omitted; see the policy's status"
	return r
}

// outsideMesh returns the ruling for pods that are not in the mesh.
func outsideMesh(whose, why string, s podPolicies) Ruling {
	message := fmt.Sprintf("the %s is not in the mesh (%s)", whose, why)
	if len(s.list) > 0 {
		message += ", so these policies have no effect: " + report.Abbreviate(s.names())
	}
	return Ruling{Verdict: Allowed, Reason: NotInMesh, Message: message}
}

// invalidCandidates lists the invalid policies other than the one that decides.
func (t *tracer) invalidCandidates(s podPolicies, d Decision) (list []Candidate) {
	for _, p := range s.list {
		if k := s.key(p); p.Problem != "" && k.String() != d.Policy {
			list = append(list, t.ruleCandidate(k, "", Rejected, "", "it is invalid, so it allows nothing: "+p.Problem))
		}
	}
	return list
}

// decides reports whether a rule is that of one of the decision's rulings.
func (d *Decision) decides(k object.Key, path string) bool {
	return d.Policy == k.String() && d.Rule == path || d.Audit != nil && d.Audit.Policy == k.String() && d.Audit.Rule == path
}

func listPorts(ports []uint32) string {
	names := make([]string, len(ports))
	for i, port := range ports {
		names[i] = fmt.Sprint(port)
	}
	return report.Abbreviate(names)
}
