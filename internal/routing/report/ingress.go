package report

import (
	networkingv1 "k8s.io/api/networking/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

// IngressStatus is the status of an Ingress. The Kubernetes API stores only its addresses. The conditions
// reach users as Events and through aetherctl.
type IngressStatus struct {
	// LoadBalancer is empty if the addresses must not be published. The stored ones then stay unchanged.
	LoadBalancer networkingv1.IngressLoadBalancerStatus `json:"loadBalancer,omitzero"`
	// RouteStatus has one parent: the class's Gateway, or the IngressClass if its parameters are unusable.
	gatewayv1.RouteStatus `json:",inline"`
}

// Reasons in the status of an Ingress, besides those of routes. Each [Cause] names its annotation or field.
const (
	// ReasonInvalidClass, of Accepted=False, means that the IngressClass leads to no Gateway.
	ReasonInvalidClass = "InvalidIngressClass"
	// ReasonUnsupportedSetting, of PartiallyInvalid=True, means that some or all paths answer 503.
	ReasonUnsupportedSetting = "UnsupportedSetting"
	// ReasonInvalidCertificate, of ResolvedRefs=False, means that a host gets the listener's certificate because
	// its Secret is unusable.
	ReasonInvalidCertificate = "InvalidCertificate"
	// ReasonBehaviorDiffers, of Effective=False, means that requests are served otherwise than by the dialect's
	// own controller.
	ReasonBehaviorDiffers = "BehaviorDiffers"
	// ReasonSettingIgnored, of Effective=False, means that a setting has no effect, and that no request is served
	// otherwise for that reason.
	ReasonSettingIgnored = "SettingIgnored"
)
