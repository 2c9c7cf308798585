package configv1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// MeshConfig overrides data plane settings for one namespace at run time. It must be named "default".
// Settings that a namespace does not override are inherited from the MeshConfig in the release
// namespace, then from system config (the Helm values).
//
// +kubebuilder:object:root=true
// +kubebuilder:object:generate=false
// +kubebuilder:resource:path=meshconfigs,scope=Namespaced,shortName=mc,categories=aether
// +kubebuilder:subresource:status
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:validation:XValidation:rule="self.metadata.name == 'default'",message="a MeshConfig must be named default"
// +kubebuilder:printcolumn:name="Projected",type=string,JSONPath=`.status.conditions[?(@.type=="Projected")].status`
// +kubebuilder:printcolumn:name="Applied",type=integer,JSONPath=`.status.proxies.applied`
// +kubebuilder:printcolumn:name="Of",type=integer,JSONPath=`.status.proxies.total`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type MeshConfig struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec holds the overrides. If it is nil, all settings are inherited. Its CRD schema is generated
	// from meshconfig.proto.
	//
	// +optional
	// +kubebuilder:validation:Schemaless
	// +kubebuilder:validation:Type=object
	// +kubebuilder:pruning:PreserveUnknownFields
	Spec *MeshConfigSpec `json:"spec,omitempty"`

	// UnknownFields lists the spec fields that this binary does not recognize, as sorted dotted paths
	// such as proxy.accessLogEnabled. Decoding drops their values, so updating the whole object would
	// delete them. Use a patch or a status update instead.
	UnknownFields []string `json:"-"`

	// +optional
	// +kubebuilder:pruning:PreserveUnknownFields
	Status MeshConfigStatus `json:"status,omitzero"`
}

// MeshConfigList is a list of MeshConfigs.
//
// +kubebuilder:object:root=true
type MeshConfigList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []MeshConfig `json:"items"`
}

// The condition types of a MeshConfig.
const (
	// MeshConfigProjected reports whether the spec is valid and was written to the projected
	// ConfigMap.
	MeshConfigProjected = "Projected"
	// MeshConfigApplied reports whether all affected proxies have applied the spec.
	MeshConfigApplied = "Applied"
	// MeshConfigUnknownFields is true while the spec has fields that the controller does not
	// recognize.
	MeshConfigUnknownFields = "UnknownFields"
	// MeshConfigTelemetryDelivered reports whether the proxies' telemetry reaches the collector. The
	// condition is present only while the MeshConfig causes telemetry to be exported.
	MeshConfigTelemetryDelivered = "TelemetryDelivered"
)

// The condition reasons of a MeshConfig.
const (
	MeshConfigReasonProjected     = "Projected"
	MeshConfigReasonInvalidConfig = "InvalidConfig"
	MeshConfigReasonApplyFailed   = "ApplyFailed"
	MeshConfigReasonProgressing   = "Progressing"
	MeshConfigReasonApplied       = "Applied"
	MeshConfigReasonRejected      = "Rejected"
	MeshConfigReasonUnknownFields = "UnknownFields"
	MeshConfigReasonNone          = "None"

	MeshConfigReasonDelivered             = "Delivered"
	MeshConfigReasonNothingSent           = "NothingSent"
	MeshConfigReasonCollectorUnreachable  = "CollectorUnreachable"
	MeshConfigReasonCollectorNotVerified  = "CollectorNotVerified"
	MeshConfigReasonCollectorNotAnswering = "CollectorNotAnswering"
	MeshConfigReasonCollectorRefuses      = "CollectorRefuses"
	MeshConfigReasonCollectorOverloaded   = "CollectorOverloaded"
	MeshConfigReasonCollectorCAMissing    = "CollectorCAMissing"
	MeshConfigReasonCollectorCAInvalid    = "CollectorCAInvalid"
	MeshConfigReasonCollectorCAExpired    = "CollectorCAExpired"
)

// MeshConfigStatus is the observed state of a MeshConfig.
//
// +kubebuilder:object:generate=true
type MeshConfigStatus struct {
	// Generation of the spec that this status describes.
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`

	// Current conditions. The types are Projected, Applied, UnknownFields and TelemetryDelivered.
	// +optional
	// +listType=map
	// +listMapKey=type
	Conditions []metav1.Condition `json:"conditions,omitempty"`

	// Rollout progress across the running proxy pods that this MeshConfig affects.
	// +optional
	Proxies *MeshConfigProxies `json:"proxies,omitempty"`

	// Effective value and source of every spec field.
	// +optional
	Effective *MeshConfigEffective `json:"effective,omitempty"`
}

// MeshConfigProxies counts the proxies that a MeshConfig affects.
//
// +kubebuilder:object:generate=true
type MeshConfigProxies struct {
	// Number of running proxy pods, including disconnected ones. In standalone mode, the number of
	// connected proxies.
	Total int32 `json:"total"`
	// Number of proxies whose Envoy accepted the observed generation and its inherited settings.
	Applied int32 `json:"applied"`
	// Proxies that have not applied the observed generation, ordered by when they fell behind,
	// earliest first.
	// +optional
	// +listType=map
	// +listMapKey=name
	// +kubebuilder:validation:MaxItems=10
	Laggards []MeshConfigLaggard `json:"laggards,omitempty"`
}

// MeshConfigLaggard is a proxy that has not applied the observed generation.
//
// +kubebuilder:object:generate=true
type MeshConfigLaggard struct {
	// Name of the pod.
	Name string `json:"name"`
	// Generation that the proxy runs, or 0 if none or unknown.
	Generation int64 `json:"generation"`
	// Time at which the proxy fell behind.
	Since metav1.Time `json:"since"`
	// Why the proxy is behind: Disconnected, NotAcknowledged (Envoy has not responded), Pending (the
	// configuration is still warming) or Rejected (the configuration is invalid or Envoy rejected it).
	Reason string `json:"reason"`
}

// MeshConfigEffective holds the effective settings, in the same structure as the spec.
//
// +kubebuilder:object:generate=true
type MeshConfigEffective struct {
	Proxy MeshConfigEffectiveProxy `json:"proxy"`
}

// MeshConfigEffectiveProxy holds the effective values of spec.proxy.
//
// +kubebuilder:object:generate=true
type MeshConfigEffectiveProxy struct {
	AccessLogsEnabled          EffectiveBool   `json:"accessLogsEnabled"`
	AccessLogSuccessSampleRate EffectiveUint32 `json:"accessLogSuccessSampleRate"`
	TracingEnabled             EffectiveBool   `json:"tracingEnabled"`
	TraceSampleRate            EffectiveDouble `json:"traceSampleRate"`
	EmitStatsPod               EffectiveBool   `json:"emitStatsPod"`
}

// EffectiveBool is an effective boolean setting and its source. The source is the namespace/name of a
// MeshConfig, "system" or "default".
//
// +kubebuilder:object:generate=true
type EffectiveBool struct {
	Value bool   `json:"value"`
	From  string `json:"from"`
}

// EffectiveUint32 is an effective integer setting and its source. The source is the namespace/name of
// a MeshConfig, "system" or "default".
//
// +kubebuilder:object:generate=true
type EffectiveUint32 struct {
	Value uint32 `json:"value"`
	From  string `json:"from"`
}

// EffectiveDouble is an effective floating-point setting and its source. The source is the
// namespace/name of a MeshConfig, "system" or "default".
//
// +kubebuilder:object:generate=true
type EffectiveDouble struct {
	Value float64 `json:"value"`
	From  string  `json:"from"`
}
