package configv1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
)

// GroupName is the API group of Aether's custom resources.
const GroupName = "config.aether.io"

// The kinds of this group.
const (
	KindMeshConfig        = "MeshConfig"
	KindGatewayParameters = "GatewayParameters"
	KindAccessPolicy      = "AccessPolicy"
	KindEgressPolicy      = "EgressPolicy"
	KindAuthPolicy        = "AuthPolicy"
	KindTrafficPolicy     = "TrafficPolicy"
	KindInspectionPolicy  = "InspectionPolicy"
	KindIngressParameters = "IngressParameters"
)

// MeshConfigName is the required name of a MeshConfig, which limits each namespace to one.
const MeshConfigName = "default"

// GroupVersion returns config.aether.io/v1.
func GroupVersion() schema.GroupVersion {
	return schema.GroupVersion{Group: GroupName, Version: "v1"}
}

// AddToScheme registers the objects of this group and their lists.
func AddToScheme(s *runtime.Scheme) error {
	s.AddKnownTypes(
		GroupVersion(),
		&MeshConfig{}, &MeshConfigList{},
		&GatewayParameters{}, &GatewayParametersList{},
		&IngressParameters{}, &IngressParametersList{},
		&AccessPolicy{}, &AccessPolicyList{},
		&EgressPolicy{}, &EgressPolicyList{},
		&AuthPolicy{}, &AuthPolicyList{},
		&InspectionPolicy{}, &InspectionPolicyList{},
		&trafficv1.TrafficPolicy{}, &trafficv1.TrafficPolicyList{},
	)
	metav1.AddToGroupVersion(s, GroupVersion())
	return nil
}
