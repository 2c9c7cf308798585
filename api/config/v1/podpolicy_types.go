package configv1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// PolicyMode selects what happens to a call that a policy does not allow.
//
// +kubebuilder:validation:Enum=Enforce;Audit
type PolicyMode string

// Values of PolicyMode.
const (
	PolicyModeEnforce PolicyMode = "Enforce" // the call is denied
	PolicyModeAudit   PolicyMode = "Audit"   // the call proceeds, and is logged and counted
)

// PodSelector is a Kubernetes label selector. It has its own type so that the CRD can validate it.
//
// +structType=atomic
// +kubebuilder:object:generate=true
type PodSelector struct {
	// Labels that a pod must have.
	// +optional
	// +kubebuilder:validation:MaxProperties=16
	// +kubebuilder:validation:XValidation:rule="self.all(k, k.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))",message="each key must be a valid label key"
	MatchLabels map[string]LabelValue `json:"matchLabels,omitempty"`

	// Further requirements that a pod's labels must meet.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	MatchExpressions []LabelRequirement `json:"matchExpressions,omitempty"`
}

// LabelValue is the value of a Kubernetes label.
//
// +kubebuilder:validation:MaxLength=63
// +kubebuilder:validation:Pattern=`^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$`
type LabelValue string

// LabelRequirement is a requirement on one label.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="(self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)",message="In and NotIn require values; Exists and DoesNotExist allow none"
type LabelRequirement struct {
	// Key of the label.
	// +required
	// +kubebuilder:validation:MaxLength=317
	// +kubebuilder:validation:Pattern=`^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$`
	Key string `json:"key"`

	// Relation between the label and the values.
	// +required
	// +kubebuilder:validation:Enum=In;NotIn;Exists;DoesNotExist
	Operator metav1.LabelSelectorOperator `json:"operator"`

	// Values for In and NotIn.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=64
	Values []LabelValue `json:"values,omitempty"`
}

// The condition types of an AccessPolicy and an EgressPolicy.
const (
	// AccessPolicyAccepted reports whether the spec is valid. An invalid policy allows nothing.
	AccessPolicyAccepted = "Accepted"
	// AccessPolicyProtected reports whether the policy selects pods, and all of them are in the mesh.
	AccessPolicyProtected = "Protected"
	// AccessPolicyApplied reports whether the agents enforce the spec on the selected pods in the mesh.
	AccessPolicyApplied = "Applied"
)

// The condition reasons of an AccessPolicy and an EgressPolicy.
const (
	AccessPolicyReasonAccepted      = "Accepted"
	AccessPolicyReasonInvalid       = "Invalid"
	AccessPolicyReasonProtected     = "Protected"
	AccessPolicyReasonNoPods        = "NoPods"
	AccessPolicyReasonPodsNotMeshed = "PodsNotMeshed"
	AccessPolicyReasonNotManaged    = "NamespaceNotManaged"
	AccessPolicyReasonMeshDisabled  = "MeshDisabled"
	AccessPolicyReasonApplied       = "Applied"
	AccessPolicyReasonProgressing   = "Progressing"
	AccessPolicyReasonTooManyGrants = "TooManyGrants"
	AccessPolicyReasonTooManyRules  = "TooManyRules"
)

// AccessPolicyStatus is the observed state of an AccessPolicy or an EgressPolicy.
//
// +kubebuilder:object:generate=true
type AccessPolicyStatus struct {
	// Generation of the spec that this status describes.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// Current conditions. The types are Accepted, Protected and Applied.
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// Pods that the policy selects. Absent while the mesh is disabled.
	// +optional
	Pods *AccessPolicyPods `json:"pods,omitempty"`
}

// AccessPolicyPods counts the scheduled, unfinished pods that a policy selects.
//
// +kubebuilder:object:generate=true
type AccessPolicyPods struct {
	// Number of selected pods.
	Selected int32 `json:"selected"`
	// Number of selected pods that are not in the mesh, so that the policy has no effect on them.
	Unprotected int32 `json:"unprotected"`
	// The first unprotected pods by name.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=10
	UnprotectedPods []UnprotectedPod `json:"unprotectedPods,omitempty"`
}

// UnprotectedPod is a selected pod that is not in the mesh.
//
// +kubebuilder:object:generate=true
type UnprotectedPod struct {
	// Name of the pod.
	Name string `json:"name"`
	// Why the pod is not in the mesh, such as OptedOut, HostNetwork or NotEnrolled.
	Reason string `json:"reason"`
}
