package configv1

import gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

// Processor configures a gRPC service that implements envoy.service.ext_proc.v3.ExternalProcessor.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="(has(self.disabled) && self.disabled) != has(self.backendRef)",message="set either backendRef or disabled: true"
// +kubebuilder:validation:XValidation:rule="!has(self.request) || self.request != 'None' || has(self.response) && self.response != 'None'",message="request and response cannot both be None"
type Processor struct {
	// Service to call. A Service in another namespace needs a ReferenceGrant.
	// +optional
	BackendRef gatewayv1.BackendObjectReference `json:"backendRef,omitzero"`

	// Exempts the targets from an inherited processor.
	// +optional
	Disabled bool `json:"disabled,omitempty"`

	// Parts of a request that the service gets. BufferedBody and StreamedBody include the headers. StreamedBody needs
	// backends.allowStreamedProcessing in the Gateway's parameters. Default Headers.
	// +optional
	Request ProcessorMode `json:"request,omitempty"`

	// Parts of a response that the service gets. Default None.
	// +optional
	Response ProcessorMode `json:"response,omitempty"`

	// Milliseconds to wait for each answer of the service before responding with 504. Default 2000.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=60000
	TimeoutMilliseconds *int32 `json:"timeoutMilliseconds,omitempty"`

	// Lets requests continue unprocessed if the service is missing, fails or times out.
	// +optional
	FailOpen bool `json:"failOpen,omitempty"`
}

// ProcessorMode selects the parts of a request or response that a processor gets.
//
// +kubebuilder:validation:Enum=None;Headers;BufferedBody;StreamedBody
type ProcessorMode string

// Values of ProcessorMode.
const (
	ProcessNone         ProcessorMode = "None"
	ProcessHeaders      ProcessorMode = "Headers"
	ProcessBufferedBody ProcessorMode = "BufferedBody"
	ProcessStreamedBody ProcessorMode = "StreamedBody"
)
