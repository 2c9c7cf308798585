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
// +kubebuilder:resource:path=gatewayparameters,scope=Namespaced,singular=gatewayparameters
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

// ServiceType is the type of a Gateway's Service.
//
// +kubebuilder:validation:Enum=LoadBalancer;ClusterIP
type ServiceType string

// Values of ServiceType.
const (
	ServiceTypeLoadBalancer ServiceType = "LoadBalancer"
	ServiceTypeClusterIP    ServiceType = "ClusterIP"
)

// TrafficPolicy controls whether a node forwards external traffic to pods on other nodes.
//
// +kubebuilder:validation:Enum=Cluster;Local
type TrafficPolicy string

// Values of TrafficPolicy.
const (
	TrafficPolicyCluster TrafficPolicy = "Cluster"
	TrafficPolicyLocal   TrafficPolicy = "Local"
)

// ProxyProtocolMode controls whether connections start with a PROXY protocol header.
//
// +kubebuilder:validation:Enum=Off;Accept;Require
type ProxyProtocolMode string

// Values of ProxyProtocolMode: the header is forbidden, optional or required.
const (
	ProxyProtocolOff     ProxyProtocolMode = "Off"
	ProxyProtocolAccept  ProxyProtocolMode = "Accept"
	ProxyProtocolRequire ProxyProtocolMode = "Require"
)

// TLSVersion is a version of TLS.
//
// +kubebuilder:validation:Enum="1.2";"1.3"
type TLSVersion string

// Values of TLSVersion.
const (
	TLS12 TLSVersion = "1.2"
	TLS13 TLSVersion = "1.3"
)

// CIDR is a range of IPv4 or IPv6 addresses.
//
// +kubebuilder:validation:Format=cidr
// +kubebuilder:validation:MaxLength=64
type CIDR string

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

// GatewayService configures the Service that exposes a Gateway.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="!has(self.type) || self.type != 'ClusterIP' || !has(self.loadBalancerClass) || size(self.loadBalancerClass) == 0",message="loadBalancerClass requires type LoadBalancer"
type GatewayService struct {
	// Type of the Service. Default LoadBalancer.
	// +optional
	Type *ServiceType `json:"type,omitempty"`

	// Annotations to add to the Service. Default none.
	// +optional
	// +kubebuilder:validation:MaxProperties=64
	Annotations map[string]string `json:"annotations,omitempty"`

	// External traffic policy of the Service. Default Cluster.
	// +optional
	ExternalTrafficPolicy *TrafficPolicy `json:"externalTrafficPolicy,omitempty"`

	// Load balancer class of the Service. If empty or unset, the cluster's default load balancer is
	// used.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	LoadBalancerClass *string `json:"loadBalancerClass,omitempty"`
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

// ClientPolicy configures how a Gateway handles client connections.
//
// +kubebuilder:object:generate=true
type ClientPolicy struct {
	// Number of proxies in front of the Gateway whose X-Forwarded-For entries are trusted. Default 0.
	// +optional
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=100
	TrustedHops *int32 `json:"trustedHops,omitempty"`

	// PROXY protocol settings for incoming connections.
	// +optional
	ProxyProtocol *ProxyProtocol `json:"proxyProtocol,omitempty"`

	// Maximum number of concurrent connections per listener on each proxy. 0 means no limit. Default
	// 0.
	// +optional
	// +kubebuilder:validation:Minimum=0
	ConnectionLimit *int32 `json:"connectionLimit,omitempty"`

	// TLS settings for listeners that terminate TLS.
	// +optional
	TLS *ClientTLS `json:"tls,omitempty"`
}

// ProxyProtocol configures support for PROXY protocol versions 1 and 2.
//
// +kubebuilder:object:generate=true
type ProxyProtocol struct {
	// Off treats a PROXY header as a client error. Accept reads the header if present. Require closes
	// connections that have no header. Default Off. In YAML, quote "Off" so that it is not parsed as a
	// boolean.
	// +optional
	Mode *ProxyProtocolMode `json:"mode,omitempty"`

	// Address ranges of the peers whose PROXY header is trusted. If empty or unset, all peers are
	// trusted.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=64
	TrustedCIDRs []CIDR `json:"trustedCIDRs,omitempty"`
}

// ClientTLS holds the TLS requirements for clients.
//
// +kubebuilder:object:generate=true
type ClientTLS struct {
	// Minimum TLS version that clients must use. Default 1.2.
	// +optional
	MinVersion *TLSVersion `json:"minVersion,omitempty"`
}
