package configv1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// GatewayParameters configures the proxies that serve a Gateway. Reference it from
// Gateway.spec.infrastructure.parametersRef, or from GatewayClass.spec.parametersRef to set defaults
// for a class. The two are merged field by field, and the Gateway's values take precedence. Aether
// applies defaults after the merge, so the API server leaves unset fields unset.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=gatewayparameters,scope=Namespaced,singular=gatewayparameters,categories=aether
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:printcolumn:name="Mode",type=string,JSONPath=`.spec.mode`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type GatewayParameters struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// +optional
	Spec GatewayParametersSpec `json:"spec,omitzero"`
}

// GatewayParametersList is a list of GatewayParameters.
//
// +kubebuilder:object:root=true
type GatewayParametersList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []GatewayParameters `json:"items"`
}

// GatewayMode selects shared or dedicated proxies for a Gateway.
//
// +kubebuilder:validation:Enum=Shared;Dedicated
type GatewayMode string

// Values of GatewayMode.
const (
	GatewayModeShared    GatewayMode = "Shared"
	GatewayModeDedicated GatewayMode = "Dedicated"
)

// RouteScopes selects how a listener's routes are split into Envoy route scopes.
//
// +kubebuilder:validation:Enum=Auto;Single;PerHost
type RouteScopes string

// Values of RouteScopes. Single puts all hosts in one scope, PerHost creates a scope for each host,
// and Auto chooses based on the number of hosts.
const (
	RouteScopesAuto    RouteScopes = "Auto"
	RouteScopesSingle  RouteScopes = "Single"
	RouteScopesPerHost RouteScopes = "PerHost"
)

// GatewayParametersSpec is the desired configuration. The documented defaults apply to fields that
// neither the Gateway's nor the GatewayClass's parameters set.
//
// +kubebuilder:object:generate=true
type GatewayParametersSpec struct {
	// Selects the proxies that serve the Gateway. Shared uses the installation's shared proxy pool.
	// Dedicated deploys proxies for this Gateway only. Default Shared.
	// +optional
	Mode *GatewayMode `json:"mode,omitempty"`

	// Settings for the Service that exposes the Gateway.
	// +optional
	Service *GatewayService `json:"service,omitempty"`

	// Settings for the Gateway's dedicated proxies. Ignored in Shared mode.
	// +optional
	Dedicated *DedicatedProxies `json:"dedicated,omitempty"`

	// Settings for client connections.
	// +optional
	Clients *ClientPolicy `json:"clients,omitempty"`

	// Settings for connections to backends.
	// +optional
	Backends *BackendPolicy `json:"backends,omitempty"`

	// Additional fields for access logs. A MeshConfig turns the logs on.
	// +optional
	AccessLogs *GatewayAccessLogs `json:"accessLogs,omitempty"`

	// Seconds that open connections are given to finish when a dedicated proxy stops or replaces a
	// filter chain. Ignored in Shared mode, because Envoy has a single drain time for all listeners.
	// Default 600.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=86400
	DrainSeconds *int32 `json:"drainSeconds,omitempty"`

	// How a listener's routes are split into Envoy route scopes, which are updated independently.
	// Single uses one scope for all hosts. PerHost uses one scope per host. Auto uses Single for up to
	// 200 hosts per listener and PerHost above that. Default Auto.
	// +optional
	RouteScopes *RouteScopes `json:"routeScopes,omitempty"`
}

// DedicatedProxies configures the proxies that serve a single Gateway.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="!(has(self.replicas) && has(self.autoscaling))",message="replicas and autoscaling are mutually exclusive"
type DedicatedProxies struct {
	// Fixed number of proxy pods. Default 2, unless autoscaling is set.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=1000
	Replicas *int32 `json:"replicas,omitempty"`

	// Scales the number of proxy pods based on CPU utilization.
	// +optional
	Autoscaling *Autoscaling `json:"autoscaling,omitempty"`

	// Additional settings for the proxy pods.
	// +optional
	PodTemplate *PodTemplate `json:"podTemplate,omitempty"`
}

// Autoscaling scales dedicated proxies based on their CPU utilization.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="!has(self.minReplicas) || !has(self.maxReplicas) || self.minReplicas <= self.maxReplicas",message="minReplicas must not exceed maxReplicas"
type Autoscaling struct {
	// Minimum number of proxy pods. Default 2.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=1000
	MinReplicas *int32 `json:"minReplicas,omitempty"`

	// Maximum number of proxy pods. Default 10.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=1000
	MaxReplicas *int32 `json:"maxReplicas,omitempty"`

	// Target CPU utilization, as a percentage of the CPU request. Default 70.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=1000
	TargetCPUUtilizationPercentage *int32 `json:"targetCPUUtilizationPercentage,omitempty"`
}

// PodTemplate holds the proxy pod settings that users may customize. It deliberately offers no way to
// give the pod a Secret, a host path or a different identity.
//
// +kubebuilder:object:generate=true
type PodTemplate struct {
	// +optional
	// +kubebuilder:validation:MaxProperties=64
	// +kubebuilder:validation:XValidation:rule="self.all(k, !k.startsWith('config.aether.io/') && !k.startsWith('gateway.networking.k8s.io/') && !k.startsWith('app.kubernetes.io/'))",message="the label prefixes config.aether.io, gateway.networking.k8s.io and app.kubernetes.io are reserved for Aether"
	Labels map[string]string `json:"labels,omitempty"`

	// +optional
	// +kubebuilder:validation:MaxProperties=64
	// +kubebuilder:validation:XValidation:rule="self.all(k, !k.startsWith('config.aether.io/'))",message="the annotation prefix config.aether.io is reserved for Aether"
	Annotations map[string]string `json:"annotations,omitempty"`

	// +optional
	// +kubebuilder:validation:MaxProperties=64
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`

	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=64
	Tolerations []corev1.Toleration `json:"tolerations,omitempty"`

	// +optional
	Affinity *corev1.Affinity `json:"affinity,omitempty"`

	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=16
	TopologySpreadConstraints []corev1.TopologySpreadConstraint `json:"topologySpreadConstraints,omitempty"`

	// +optional
	// +kubebuilder:validation:MaxLength=253
	PriorityClassName *string `json:"priorityClassName,omitempty"`

	// Resources of the Envoy container.
	// +optional
	Resources *PodResources `json:"resources,omitempty"`

	// Environment variables to add to both containers of the proxy pod.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=64
	Env []EnvVar `json:"env,omitempty"`
}

// PodResources are requests and limits of compute resources.
//
// +kubebuilder:object:generate=true
type PodResources struct {
	// +optional
	Requests corev1.ResourceList `json:"requests,omitempty"`
	// +optional
	Limits corev1.ResourceList `json:"limits,omitempty"`
}

// EnvVar is an environment variable with a literal value.
//
// +kubebuilder:object:generate=true
type EnvVar struct {
	// +kubebuilder:validation:Pattern=`^[A-Za-z_][A-Za-z0-9_]*$`
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="!self.matches('^(AETHER|COXSWAIN|ENVOY|KUBERNETES|LD|NODE|POD)_') && self != 'GODEBUG'",message="the name is reserved"
	Name string `json:"name"`

	// +optional
	// +kubebuilder:validation:MaxLength=4096
	Value string `json:"value,omitempty"`
}
