package analyze

import (
	"slices"
	"strings"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/podpolicy"
)

// PodPolicies returns the AccessPolicies or the EgressPolicies of a namespace as the controller would apply them,
// sorted by name. It includes the invalid ones.
func (t *Translation) PodPolicies(kind object.Kind, namespace, trustDomain string) []podpolicy.Policy {
	return t.analysis.podPolicies(kind, namespace, trustDomain)
}

func (a *analysis) podPolicies(kind object.Kind, namespace, trustDomain string) (list []podpolicy.Policy) {
	for k, d := range a.documents {
		if k.Kind == kind && k.Namespace == namespace && (d.Object != nil || d.StandIn != nil) {
			p := compilePodPolicy(d, trustDomain)
			if a.c.NoPlaintextPorts {
				p = p.WithoutPlaintext()
			}
			list = append(list, p)
		}
	}
	slices.SortFunc(list, func(x, y podpolicy.Policy) int { return strings.Compare(x.Name, y.Name) })
	return list
}

func compilePodPolicy(d *Document, trustDomain string) podpolicy.Policy {
	if d.Object != nil {
		return podpolicy.Compile(d.Object, "", trustDomain)
	}
	why := LoadProblem{Message: "it fails validation"}
	if i := slices.IndexFunc(d.Problems, func(p LoadProblem) bool { return p.Rejected }); i >= 0 {
		why = d.Problems[i]
	}
	p := podpolicy.Compile(d.StandIn, strings.TrimPrefix(why.Path+": "+why.Message, ": "), trustDomain)
	p.ProblemField = why.Path
	p.ProblemDetail = why.Message
	return p
}
