package report

import (
	"fmt"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/condition"
)

// PlaintextForbidden explains why an installation ignores plaintextPorts.
const PlaintextForbidden = "the Helm value mesh.allowPlaintextPorts is false, so plaintextPorts opens nothing, while the rest of the policy applies; " +
	"add the callers to the mesh and remove the field, or ask the cluster's administrator"

// PlaintextPort is an entry of plaintextPorts that conflicts with the other policies of a pod. The zero value is none.
type PlaintextPort struct {
	Port     uint16
	Closed   string // why the port stays closed
	Bypassed string // the Deny rule that does not apply to its plaintext callers
}

// closedPlaintext returns the condition Applied if a plaintext port of the policy stays closed.
func (p PodPolicy) closedPlaintext() (metav1.Condition, bool) {
	if p.PlaintextForbidden {
		return condition.False(configv1.AccessPolicyApplied, configv1.AccessPolicyReasonPlaintextForbidden, PlaintextForbidden), true
	}
	for _, name := range slices.Sorted(maps.Keys(p.Pods)) {
		if e := p.Pods[name].Plaintext; e.Closed != "" {
			message := fmt.Sprintf("plaintextPorts does not open port %d of pod %s: %s", e.Port, name, e.Closed)
			return condition.False(configv1.AccessPolicyApplied, configv1.AccessPolicyReasonPlaintextClosed, message), true
		}
	}
	return metav1.Condition{}, false
}

// bypassNote returns an addition to the message of the condition Protected, or "".
func (p PodPolicy) bypassNote() string {
	for _, name := range slices.Sorted(maps.Keys(p.Pods)) {
		if e := p.Pods[name].Plaintext; e.Bypassed != "" {
			return fmt.Sprintf("; the Deny rule %s does not apply to plaintext from the CIDRs of port %d", e.Bypassed, e.Port)
		}
	}
	return ""
}
