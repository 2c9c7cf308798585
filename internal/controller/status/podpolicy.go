package status

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
)

// maxLaggingNodes limits the nodes that the Applied condition of a policy names.
const maxLaggingNodes = 10

// observePodPolicy sets the Applied condition, unless the routing graph has decided it. Unlike
// Programmed, it also waits for agents that are not connected, because their pods still follow the
// previous policy.
func (in *inputs) observePodPolicy(agents Observer, conditions *[]metav1.Condition) phase {
	if meta.IsStatusConditionFalse(*conditions, configv1.AccessPolicyApplied) {
		return settled
	}
	var lagging []string
	for _, r := range in.desired.Requirements {
		node, _ := r.Scope.NodeName()
		switch v := agents.Verdict(r.Scope, r.Resources, 0); {
		case !v.IsLive():
			lagging = append(lagging, node)
		case r.NeedsRules && v.WithoutRules > 0, r.NeedsExtensions && v.WithoutExtensions > 0:
			lagging = append(lagging, node+" (too old for this policy)")
		}
	}
	total := len(in.desired.Requirements)
	o := outcome{settled, metav1.ConditionTrue, configv1.AccessPolicyReasonApplied, "applied to all selected pods that are in the mesh"}
	switch {
	case total == 0:
		o.message = "no selected pod is in the mesh; new pods get the policy before they start"
	case len(lagging) > 0:
		o = outcome{progressing, metav1.ConditionFalse, configv1.AccessPolicyReasonProgressing, fmt.Sprintf(
			"applied on %d of %d nodes; waiting for the agents on %s", total-len(lagging), total, strings.Join(lagging[:min(len(lagging), maxLaggingNodes)], ", "))}
		if in.partial {
			o.status, o.message = metav1.ConditionUnknown, o.message+"; another controller replica does not report its connections"
		}
	}
	in.set(conditions, configv1.AccessPolicyApplied, o)
	return o.phase
}
