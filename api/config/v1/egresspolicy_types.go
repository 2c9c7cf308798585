package configv1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// EgressPolicy limits the TCP connections from pods in the mesh to destinations outside the cluster. A pod that an
// enforced policy selects reaches only the destinations that one of its policies allows.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=egresspolicies,scope=Namespaced,categories=aether
// +kubebuilder:subresource:status
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:printcolumn:name="Accepted",type=string,JSONPath=`.status.conditions[?(@.type=="Accepted")].status`
// +kubebuilder:printcolumn:name="Applied",type=string,JSONPath=`.status.conditions[?(@.type=="Applied")].status`
// +kubebuilder:printcolumn:name="Selected",type=integer,JSONPath=`.status.pods.selected`
// +kubebuilder:printcolumn:name="Unprotected",type=integer,JSONPath=`.status.pods.unprotected`
// +kubebuilder:printcolumn:name="Mode",type=string,JSONPath=`.spec.mode`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type EgressPolicy struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Pods to restrict, and their allowed destinations.
	// +required
	Spec EgressPolicySpec `json:"spec"`

	// +optional
	Status AccessPolicyStatus `json:"status,omitzero"`
}

// EgressPolicyList is a list of EgressPolicies.
//
// +kubebuilder:object:root=true
type EgressPolicyList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []EgressPolicy `json:"items"`
}

// EgressPolicySpec selects pods and lists their allowed outside destinations.
//
// +kubebuilder:object:generate=true
type EgressPolicySpec struct {
	// Pods of the policy's namespace to restrict. An empty selector, {}, selects all of them.
	// +required
	PodSelector PodSelector `json:"podSelector"`

	// Destinations to allow. A policy without rules allows none.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	Allow []EgressRule `json:"allow,omitempty"`

	// Allows all ports of every pod in the cluster. Otherwise a pod that is neither in the mesh nor behind a Service
	// counts as an outside destination.
	// +optional
	AllowClusterPods bool `json:"allowClusterPods,omitempty"`

	// Makes a Service port an outside destination if it has an endpoint outside the cluster that no allowed CIDR has.
	// It applies to a pod if any of its policies sets it. Otherwise every Service is allowed.
	// +optional
	CheckServiceEndpoints bool `json:"checkServiceEndpoints,omitempty"`

	// Enforce denies connections. Audit lets them proceed, and logs and counts those that Enforce would deny. If
	// absent, the policy is enforced.
	// +optional
	Mode PolicyMode `json:"mode,omitempty"`
}

// EgressRule allows each of its ports at each of its hostnames and CIDRs.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="has(self.hostnames) || has(self.cidrs)",message="list hostnames or cidrs; use 0.0.0.0/0 and ::/0 for all addresses"
type EgressRule struct {
	// Fully qualified DNS names in lower case. A leading "*." matches one or more labels. For protocols other than
	// TLS and HTTP, it needs match: Address.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	Hostnames []EgressHostname `json:"hostnames,omitempty"`

	// Address ranges, such as 203.0.113.0/24.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	CIDRs []CIDR `json:"cidrs,omitempty"`

	// TCP ports. If absent, all ports are allowed.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:Minimum=1
	// +kubebuilder:validation:items:Maximum=65535
	Ports []int32 `json:"ports,omitempty"`

	// How a connection matches the hostnames. Name checks the name that a TLS or HTTP client sends. Address allows
	// the addresses that the pod has resolved the hostnames to, for any protocol, and so also other sites at those
	// addresses. If absent, it is Name.
	// +optional
	Match EgressMatch `json:"match,omitempty"`
}

// EgressMatch is how a connection matches the hostnames of an EgressRule.
//
// +kubebuilder:validation:Enum=Name;Address
type EgressMatch string

// Values of EgressMatch.
const (
	EgressMatchName    EgressMatch = "Name"
	EgressMatchAddress EgressMatch = "Address"
)

// EgressHostname is a DNS name that may start with a wildcard.
//
// +kubebuilder:validation:MaxLength=253
// +kubebuilder:validation:XValidation:rule="self.matches('^([*][.])?([a-z0-9_]([-a-z0-9_]{0,61}[a-z0-9])?[.])*[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$')",message="must be a DNS name in lower case, without scheme, port or final dot; only a leading *. is a wildcard"
// +kubebuilder:validation:XValidation:rule="!self.matches('(^|[.])[0-9]+$')",message="must not be an IP address; list it in cidrs"
type EgressHostname string
