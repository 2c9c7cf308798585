package configv1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

// InspectionPolicy passes the authorized requests of a Gateway, listener, route or rule through a firewall, an
// external processor or both. While the policy cannot be enforced, its targets respond with 500.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=inspectionpolicies,scope=Namespaced,categories=aether
// +kubebuilder:subresource:status
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:metadata:labels="gateway.networking.k8s.io/policy=Inherited"
// +kubebuilder:printcolumn:name="Accepted",type=string,JSONPath=`.status.ancestors[0].conditions[?(@.type=="Accepted")].status`
// +kubebuilder:printcolumn:name="Resolved",type=string,JSONPath=`.status.ancestors[0].conditions[?(@.type=="ResolvedRefs")].status`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type InspectionPolicy struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Targets, and the inspections of their requests.
	// +required
	Spec InspectionPolicySpec `json:"spec"`

	// +optional
	Status gatewayv1.PolicyStatus `json:"status,omitzero"`
}

// InspectionPolicyList is a list of InspectionPolicies.
//
// +kubebuilder:object:root=true
type InspectionPolicyList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []InspectionPolicy `json:"items"`
}

// InspectionPolicySpec lists the inspections of a policy. An inspection that it leaves out is inherited from less
// specific policies.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="has(self.firewall) || has(self.processor)",message="set firewall, processor or both"
type InspectionPolicySpec struct {
	// Gateways, ListenerSets, HTTPRoutes or GRPCRoutes in the policy's namespace. sectionName selects one
	// listener or rule.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:XValidation:rule="self.all(t, t.group == 'gateway.networking.k8s.io' && t.kind in ['Gateway', 'ListenerSet', 'HTTPRoute', 'GRPCRoute'])",message="each target must be a Gateway, ListenerSet, HTTPRoute or GRPCRoute of group gateway.networking.k8s.io"
	TargetRefs []gatewayv1.LocalPolicyTargetReferenceWithSectionName `json:"targetRefs"`

	// Applies the policy even where a more specific one exists. That policy cannot replace or lift its settings.
	// +optional
	Binding bool `json:"binding,omitempty"`

	// Checks requests against the OWASP Core Rule Set. It replaces an inherited firewall with all its fields.
	// +optional
	Firewall *Firewall `json:"firewall,omitempty"`

	// Lets a service read, change and reject requests and responses. It runs after the firewall.
	// +optional
	Processor *Processor `json:"processor,omitempty"`
}
