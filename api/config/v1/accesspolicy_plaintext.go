package configv1

// PlaintextPort opens a port to callers without an identity.
//
// +kubebuilder:object:generate=true
type PlaintextPort struct {
	// TCP port of the pod, not of a Service.
	// +required
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	Port int32 `json:"port"`

	// Address ranges of the callers, such as 10.0.0.0/16. If absent, all addresses are allowed.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	CIDRs []CIDR `json:"cidrs,omitempty"`
}
