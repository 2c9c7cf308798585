package nginx

import (
	"aether.io/aether/internal/routing/condition"
)

// effect says what an unusable setting does to requests.
type effect string

const (
	closesIngress effect = "all paths answer 503"
	closesHost    effect = "all paths of the host answer 503"
	canaryUnused  effect = "the canary receives no requests"
)

// remark is a finding whose message lacks the effect, which is another for a canary or a key of the ConfigMap.
type remark struct {
	condition.Problem
	effect effect // may be empty
}

// joined returns the finding with its effect.
func (r remark) joined() condition.Problem {
	if r.effect != "" {
		r.Message += ", so " + string(r.effect)
	}
	return r.Problem
}

// problems returns the findings from reading the Ingress.
func (in *Ingress) problems() (list []condition.Problem) {
	for _, r := range in.findings {
		list = append(list, r.joined())
	}
	return list
}
