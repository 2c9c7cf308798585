package foreign

import (
	"cmp"
	"maps"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// The GatewayClasses that Istio creates itself, so that manifests usually lack them.
const (
	IstioClass    = "istio"
	WaypointClass = "istio-waypoint"
)

const (
	istioController       = "istio.io/gateway-controller"
	gatewayNameLabel      = "gateway.networking.k8s.io/gateway-name"
	istioGatewayNameLabel = "istio.io/gateway-name"
	managedLabel          = "gateway.istio.io/managed"
	waypointLabel         = "istio.io/use-waypoint"
	trafficLabel          = "istio.io/waypoint-for"
)

// ProductOfClass returns "" for Aether, for unknown controllers and for Istio's waypoints.
func ProductOfClass(class *gatewayv1.GatewayClass) Product {
	domain, _, _ := strings.Cut(string(class.Spec.ControllerName), "/")
	switch {
	case class.Spec.ControllerName == istioController:
		return Istio
	case class.Spec.ParametersRef != nil:
		return cmp.Or(ProductOf(domain), ProductOf(string(class.Spec.ParametersRef.Group)))
	}
	return ProductOf(domain)
}

// IsIstioGateway reports whether Istio serves a Gateway that is no waypoint.
func IsIstioGateway(objects map[object.Key]object.Object, gw *gatewayv1.Gateway) bool {
	class, exists := objects[object.Key{Kind: object.GatewayClass, Name: string(gw.Spec.GatewayClassName)}].(*gatewayv1.GatewayClass)
	if !exists {
		return gw.Spec.GatewayClassName == IstioClass
	}
	return class.Spec.ControllerName == istioController
}

// IsWaypoint reports whether an object, which may be nil, is the Gateway of a waypoint.
func IsWaypoint(o object.Object) bool {
	gw, is := o.(*gatewayv1.Gateway)
	return is && gw.Spec.GatewayClassName == WaypointClass
}

// GatewayOfPod returns the Gateway that the labels of a pod name. It can belong to any implementation.
func GatewayOfPod(pod *corev1.Pod) (object.Key, bool) {
	name := cmp.Or(pod.Labels[gatewayNameLabel], pod.Labels[istioGatewayNameLabel])
	return object.Key{Kind: object.Gateway, Namespace: pod.Namespace, Name: name}, name != ""
}

// IsIstioGatewayPod reports whether a pod is Istio's proxy for a Gateway of the Gateway API, or a waypoint.
// The proxy of another implementation is an ordinary workload to Istio.
func IsIstioGatewayPod(objects map[object.Key]object.Object, pod *corev1.Pod) bool {
	if pod.Labels[managedLabel] != "" {
		return true
	}
	k, _ := GatewayOfPod(pod)
	gw, exists := objects[k].(*gatewayv1.Gateway)
	return exists && (IsIstioGateway(objects, gw) || IsWaypoint(gw))
}

// IstioGatewayLabels returns the labels of the pods that Istio deploys for a Gateway.
func IstioGatewayLabels(gw *gatewayv1.Gateway) labels.Set {
	set := labels.Set{}
	maps.Copy(set, gw.Labels)
	for name, value := range ptr.Deref(gw.Spec.Infrastructure, gatewayv1.GatewayInfrastructure{}).Labels {
		set[string(name)] = string(value)
	}
	set[gatewayNameLabel] = gw.Name
	set[istioGatewayNameLabel] = gw.Name
	return set
}

// WaypointOf returns the Gateway that a pod, Service or ServiceEntry uses as its waypoint. An object that names
// a waypoint inherits neither of the two labels from its namespace.
func WaypointOf(namespace labels.Set, o metav1.Object) (key.Name, bool) {
	own := o.GetLabels()
	if own[waypointLabel] == "" {
		own = namespace
	}
	n := key.Name{Namespace: cmp.Or(own[waypointLabel+"-namespace"], o.GetNamespace()), Name: own[waypointLabel]}
	return n, n.Name != "" && n.Name != "none"
}

// WaypointTraffic is a value of the label istio.io/waypoint-for.
type WaypointTraffic string

// Values of WaypointTraffic.
const (
	ServiceTraffic  WaypointTraffic = "service"
	WorkloadTraffic WaypointTraffic = "workload"
	AllTraffic      WaypointTraffic = "all"
)

// TrafficOf returns the calls that a waypoint handles, by its own label or that of its class. It need not exist.
func TrafficOf(objects map[object.Key]object.Object, waypoint object.Key) WaypointTraffic {
	gw, exists := objects[waypoint].(*gatewayv1.Gateway)
	if !exists {
		return ServiceTraffic
	}
	value := gw.Labels[trafficLabel]
	if class := objects[object.Key{Kind: object.GatewayClass, Name: string(gw.Spec.GatewayClassName)}]; class != nil {
		value = cmp.Or(value, class.GetLabels()[trafficLabel])
	}
	return cmp.Or(WaypointTraffic(value), ServiceTraffic)
}
