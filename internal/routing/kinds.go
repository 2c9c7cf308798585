package routing

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backendtls"
	"aether.io/aether/internal/routing/credential"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/policy"
	"aether.io/aether/internal/routing/route"
	"aether.io/aether/internal/routing/route/grpcroute"
	"aether.io/aether/internal/routing/route/httproute"
	"aether.io/aether/internal/routing/route/tcproute"
	"aether.io/aether/internal/routing/route/tlsroute"
	"aether.io/aether/internal/routing/route/udproute"
	"aether.io/aether/internal/routing/routepolicy"
	"aether.io/aether/internal/routing/routepolicy/authpolicy"
	"aether.io/aether/internal/routing/routepolicy/inspectionpolicy"
	"aether.io/aether/internal/routing/routepolicy/trafficpolicy"
)

// RouteKinds returns the route kinds that Aether serves. Register a new kind here.
func RouteKinds() route.Kinds {
	return route.Kinds{
		httproute.Kind(),
		optional(grpcroute.Kind()),
		optional(tlsroute.Kind()),
		optional(tcproute.Kind()),
		optional(udproute.Kind()),
	}
}

// optional marks a route kind whose CRD a healthy cluster may lack. Use it for every new kind, so
// that an upgrade does not fail the health checks of clusters that do not use the kind.
func optional(k route.Kind) route.Kind {
	k.Optional = true
	return k
}

// RoutePolicyKinds returns the kinds of policies that attach to Gateways and routes. Register a new kind here.
func RoutePolicyKinds() routepolicy.Kinds {
	return routepolicy.Kinds{
		authpolicy.Kind(),
		trafficpolicy.Kind(),
		inspectionpolicy.Kind(),
	}
}

// IsRoutePolicy reports whether a kind is one of [RoutePolicyKinds].
func IsRoutePolicy(kind object.Kind) bool {
	d, _ := Describe(kind)
	return d.IsPolicy() && kind != object.BackendTLSPolicy
}

// PolicyKinds returns all kinds that have the Gateway API's policy status.
func PolicyKinds() []policy.Kind {
	list := []policy.Kind{backendtls.Kind()}
	for _, k := range RoutePolicyKinds() {
		list = append(list, k.Policy())
	}
	return list
}

// descriptors is never modified after initialization.
var descriptors = describeKinds()

// Kinds returns every kind that Aether reads. Referenced kinds come before the kinds that
// reference them, which is the best order in which to apply changes.
func Kinds() []object.Descriptor { return slices.Clone(descriptors) }

// Describe returns the descriptor of a kind, or the zero Descriptor and false if Aether does not
// read that kind.
func Describe(kind object.Kind) (object.Descriptor, bool) {
	for _, d := range descriptors {
		if d.Kind == kind {
			return d, true
		}
	}
	return object.Descriptor{}, false
}

// PodKind returns the descriptor of Pods. It is not part of [Kinds], because Pods are not configuration:
// only a controller with the mesh enabled reads them, and never from manifests.
func PodKind() object.Descriptor {
	return describe[corev1.Pod](object.Pod, corev1.SchemeGroupVersion.WithResource("pods"))
}

func describeKinds() []object.Descriptor {
	core, own := corev1.SchemeGroupVersion.WithResource, configv1.GroupVersion().WithResource
	grant := describe[gatewayv1.ReferenceGrant](object.ReferenceGrant, object.GatewayResource("referencegrants"))
	grant.OlderVersions = []string{"v1beta1"} // the only version before Gateway API v1.5
	parameters := describe[configv1.GatewayParameters](object.GatewayParameters, own("gatewayparameters"))
	parameters.Credentials = gateway.ParameterCredentials
	gateways := describe[gatewayv1.Gateway](object.Gateway, object.GatewayResource("gateways"))
	gateways.Credentials = credential.OfGateway
	listenerSet := describe[gatewayv1.ListenerSet](object.ListenerSet, object.GatewayResource("listenersets"))
	listenerSet.Credentials = credential.OfListenerSet
	listenerSet.Optional = true // added in Gateway API v1.5

	list := []object.Descriptor{
		describe[corev1.Namespace](object.Namespace, core("namespaces")),
		withStatus(describe[gatewayv1.GatewayClass](object.GatewayClass, object.GatewayResource("gatewayclasses"))),
		parameters,
		withStatus(describe[configv1.MeshConfig](object.MeshConfig, own("meshconfigs"))),
		podPolicy(object.AccessPolicy, own("accesspolicies"), func(p *configv1.AccessPolicy) *configv1.AccessPolicyStatus { return &p.Status }),
		podPolicy(object.EgressPolicy, own("egresspolicies"), func(p *configv1.EgressPolicy) *configv1.AccessPolicyStatus { return &p.Status }),
		grant,
		describe[corev1.Secret](object.Secret, core("secrets")),
		describe[corev1.ConfigMap](object.ConfigMap, core("configmaps")),
	}
	// Policies precede their targets, so that a backend or route is never used without them.
	for _, k := range PolicyKinds() {
		list = append(list, k.Descriptor)
	}
	list = append(list,
		describe[corev1.Service](object.Service, core("services")),
		describe[discoveryv1.EndpointSlice](object.EndpointSlice, discoveryv1.SchemeGroupVersion.WithResource("endpointslices")),
		withStatus(gateways),
		withStatus(listenerSet),
	)
	for _, k := range RouteKinds() {
		list = append(list, k.Descriptor)
	}
	return append(list, ingressKinds()...)
}

func ingressKinds() []object.Descriptor {
	networking := networkingv1.SchemeGroupVersion.WithResource
	parameters := describe[configv1.IngressParameters](object.IngressParameters, configv1.GroupVersion().WithResource("ingressparameters"))
	parameters.Optional = true // the CRD chart may be older than the controller
	ingresses := withStatus(describe[networkingv1.Ingress](object.Ingress, networking("ingresses")))
	ingresses.Credentials = ingress.Credentials
	ingresses.AttachesByClass = true
	ingresses.ConfiguredByAnnotations = true
	return []object.Descriptor{parameters, describe[networkingv1.IngressClass](object.IngressClass, networking("ingressclasses")), ingresses}
}

func withStatus(d object.Descriptor) object.Descriptor {
	d.OwnStatus = true
	return d
}

// podPolicy describes a kind that selects pods. It is optional, because the CRD chart may be older than the controller.
func podPolicy[T any, P interface {
	*T
	object.Object
}](kind object.Kind, resource schema.GroupVersionResource, status func(P) *configv1.AccessPolicyStatus) object.Descriptor {
	d := describe[T, P](kind, resource)
	d.Optional, d.FailClosed = true, true
	d.PodPolicyStatus = func(o object.Object) *configv1.AccessPolicyStatus { return status(o.(P)) }
	return d
}

func describe[T any, P interface {
	*T
	object.Object
}](kind object.Kind, resource schema.GroupVersionResource) object.Descriptor {
	return object.Descriptor{Kind: kind, Resource: resource, New: func() object.Object { return P(new(T)) }}
}
