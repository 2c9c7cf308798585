package configv1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// AccessPolicy limits the callers of pods in the mesh. A pod that any policy selects refuses plaintext,
// and accepts only the calls that one of those policies allows.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=accesspolicies,scope=Namespaced
// +kubebuilder:subresource:status
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:printcolumn:name="Accepted",type=string,JSONPath=`.status.conditions[?(@.type=="Accepted")].status`
// +kubebuilder:printcolumn:name="Applied",type=string,JSONPath=`.status.conditions[?(@.type=="Applied")].status`
// +kubebuilder:printcolumn:name="Selected",type=integer,JSONPath=`.status.pods.selected`
// +kubebuilder:printcolumn:name="Unprotected",type=integer,JSONPath=`.status.pods.unprotected`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type AccessPolicy struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Pods to protect, and their allowed callers.
	// +required
	Spec AccessPolicySpec `json:"spec"`

	// DecodeError explains why this binary could not decode the spec. The policy is then invalid.
	DecodeError string `json:"-"`

	// +optional
	Status AccessPolicyStatus `json:"status,omitzero"`
}

// AccessPolicyList is a list of AccessPolicies.
//
// +kubebuilder:object:root=true
type AccessPolicyList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []AccessPolicy `json:"items"`
}

// AccessPolicySpec selects pods and lists their allowed callers.
//
// +kubebuilder:object:generate=true
type AccessPolicySpec struct {
	// Pods of the policy's namespace to protect. An empty selector, {}, selects all of them.
	// +required
	PodSelector PodSelector `json:"podSelector"`

	// Calls to allow. A policy without rules allows none.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	Allow []AccessRule `json:"allow,omitempty"`
}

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

// AccessRule allows each of its callers to reach each of its ports.
//
// +kubebuilder:object:generate=true
type AccessRule struct {
	// Callers to allow.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	From []AccessSource `json:"from"`

	// TCP ports of the pod, not of a Service. If absent, all ports are allowed.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:Minimum=1
	// +kubebuilder:validation:items:Maximum=65535
	// +kubebuilder:validation:XValidation:rule="!(18008 in self)",message="port 18008 belongs to the mesh; list the ports of the application"
	Ports []int32 `json:"ports,omitempty"`
}

// AnyNamespace is the namespace of an AccessSource that matches every identity in the trust domain.
const AnyNamespace = "*"

// AccessSource matches callers by their identity.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="self.__namespace__ != '*' || !has(self.serviceAccount)",message="serviceAccount requires a namespace other than *"
type AccessSource struct {
	// Namespace of the caller, or "*" for every identity in the mesh's trust domain.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^([*]|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$`
	Namespace string `json:"namespace"`

	// ServiceAccount of the caller. If absent, all ServiceAccounts of the namespace match.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`
	ServiceAccount *string `json:"serviceAccount,omitempty"`
}

// The condition types of an AccessPolicy.
const (
	// AccessPolicyAccepted reports whether the spec is valid. An invalid policy allows nothing.
	AccessPolicyAccepted = "Accepted"
	// AccessPolicyProtected reports whether the policy selects pods, and all of them are in the mesh.
	AccessPolicyProtected = "Protected"
	// AccessPolicyApplied reports whether the agents enforce the spec on the selected pods in the mesh.
	AccessPolicyApplied = "Applied"
)

// The condition reasons of an AccessPolicy.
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
)

// AccessPolicyStatus is the observed state of an AccessPolicy.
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

// AccessPolicyPods counts the scheduled, unfinished pods that an AccessPolicy selects.
//
// +kubebuilder:object:generate=true
type AccessPolicyPods struct {
	// Number of selected pods.
	Selected int32 `json:"selected"`
	// Number of selected pods that are not in the mesh, and so accept every caller.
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
