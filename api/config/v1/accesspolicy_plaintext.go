package configv1

// The reasons of the condition Applied for an AccessPolicy whose plaintext ports stay closed.
const (
	AccessPolicyReasonPlaintextForbidden = "PlaintextPortsForbidden"
	AccessPolicyReasonPlaintextClosed    = "PlaintextPortClosed"
)

// PlaintextPort opens a port to callers without an identity.
//
// +kubebuilder:object:generate=true
type PlaintextPort struct {
	// TCP port of the pod, not of a Service.
	// +required
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	// +kubebuilder:validation:XValidation:rule="self != 18008",message="port 18008 belongs to the mesh; list the ports of the application"
	Port int32 `json:"port"`

	// Address ranges of the callers, such as 10.0.0.0/16. If absent, the port is open to all callers, including
	// those in the mesh.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	CIDRs []CIDR `json:"cidrs,omitempty"`
}
