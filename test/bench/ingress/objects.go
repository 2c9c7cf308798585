package ingress

import (
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/test/bench/rig"
)

// Names of the objects that all hosts share.
const (
	gatewayName        = "web"
	className          = "nginx"
	serviceName        = "app" // one in each namespace
	defaultCertificate = "default"
)

func meta(namespace, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: name}
}

// tenant returns a namespace and its Service, in the order of their creation.
func tenant(namespace string, backend *rig.Backend) []rig.Object {
	slice := &discoveryv1.EndpointSlice{
		ObjectMeta: meta(namespace, serviceName), AddressType: discoveryv1.AddressTypeIPv4,
		Ports:     []discoveryv1.EndpointPort{{Name: ptr.To("http"), Port: ptr.To(backend.Port)}},
		Endpoints: []discoveryv1.Endpoint{{Addresses: []string{backend.IP}, Conditions: discoveryv1.EndpointConditions{Ready: ptr.To(true), Serving: ptr.To(true)}}},
	}
	slice.Labels = map[string]string{discoveryv1.LabelServiceName: serviceName}
	return []rig.Object{
		&corev1.Namespace{ObjectMeta: meta("", namespace)},
		&corev1.Service{ObjectMeta: meta(namespace, serviceName), Spec: corev1.ServiceSpec{
			Ports: []corev1.ServicePort{{Name: "http", Port: 80, TargetPort: intstr.FromInt32(backend.Port)}},
		}},
		slice,
	}
}

func secret(namespace, name string, pair *keyPair) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: meta(namespace, name), Type: corev1.SecretTypeTLS, Data: map[string][]byte{
		corev1.TLSCertKey: pair.certificate, corev1.TLSPrivateKeyKey: pair.key,
	}}
}

func terminate(secret string) *gatewayv1.ListenerTLSConfig {
	return &gatewayv1.ListenerTLSConfig{CertificateRefs: []gatewayv1.SecretObjectReference{{Name: gatewayv1.ObjectName(secret)}}}
}

// gateway returns a Gateway with default parameters that admits the routes and ListenerSets of all namespaces.
func gateway() *gatewayv1.Gateway {
	all := ptr.To(gatewayv1.NamespacesFromAll)
	routes := &gatewayv1.AllowedRoutes{Namespaces: &gatewayv1.RouteNamespaces{From: all}}
	return &gatewayv1.Gateway{ObjectMeta: meta(rig.Namespace, gatewayName), Spec: gatewayv1.GatewaySpec{
		GatewayClassName: "coxswain",
		AllowedListeners: &gatewayv1.AllowedListeners{Namespaces: &gatewayv1.ListenerNamespaces{From: all}},
		Listeners: []gatewayv1.Listener{
			{Name: "http", Port: 80, Protocol: gatewayv1.HTTPProtocolType, AllowedRoutes: routes},
			{Name: "https", Port: 443, Protocol: gatewayv1.HTTPSProtocolType, AllowedRoutes: routes, TLS: terminate(defaultCertificate)},
		},
	}}
}

// gatewayWithHTTP3 is like gateway, but also returns parameters that enable HTTP/3.
func gatewayWithHTTP3() []rig.Object {
	parameters := &configv1.GatewayParameters{ObjectMeta: meta(rig.Namespace, gatewayName)}
	parameters.Spec.Clients = &configv1.ClientPolicy{HTTP3: &configv1.HTTP3{Enabled: ptr.To(true)}}
	gw := gateway()
	gw.Spec.Infrastructure = &gatewayv1.GatewayInfrastructure{
		ParametersRef: &gatewayv1.LocalParametersReference{Group: configv1.GroupName, Kind: "GatewayParameters", Name: gatewayName},
	}
	return []rig.Object{parameters, gw}
}

// aetherClass returns the IngressClass and its parameters, which select the dialect IngressNginx.
func aetherClass() []rig.Object {
	return []rig.Object{
		&configv1.IngressParameters{ObjectMeta: meta(rig.Namespace, className), Spec: configv1.IngressParametersSpec{
			GatewayRef: configv1.IngressGatewayReference{Name: gatewayName}, Dialect: configv1.IngressDialectNginx,
		}},
		&networkingv1.IngressClass{ObjectMeta: meta("", className), Spec: networkingv1.IngressClassSpec{
			Controller: configv1.IngressControllerName,
			Parameters: &networkingv1.IngressClassParametersReference{
				APIGroup: ptr.To(configv1.GroupName), Kind: "IngressParameters", Name: className,
				Scope: ptr.To(networkingv1.IngressClassParametersReferenceScopeNamespace), Namespace: ptr.To(rig.Namespace),
			},
		}},
	}
}

// nginxClass returns the IngressClass of ingress-nginx, which Traefik serves.
func nginxClass() *networkingv1.IngressClass {
	return &networkingv1.IngressClass{ObjectMeta: meta("", className), Spec: networkingv1.IngressClassSpec{Controller: "k8s.io/ingress-nginx"}}
}

// asIngress returns the host's Ingress.
func asIngress(h Host) []rig.Object {
	o := &networkingv1.Ingress{ObjectMeta: meta(h.namespace, h.Name), Spec: networkingv1.IngressSpec{
		IngressClassName: ptr.To(className),
		Rules: []networkingv1.IngressRule{{Host: h.Name, IngressRuleValue: networkingv1.IngressRuleValue{HTTP: &networkingv1.HTTPIngressRuleValue{
			Paths: []networkingv1.HTTPIngressPath{{Path: "/", PathType: ptr.To(networkingv1.PathTypePrefix), Backend: networkingv1.IngressBackend{
				Service: &networkingv1.IngressServiceBackend{Name: serviceName, Port: networkingv1.ServiceBackendPort{Number: 80}},
			}}},
		}}}},
	}}
	if h.OwnCertificate() {
		o.Spec.TLS = []networkingv1.IngressTLS{{Hosts: []string{h.Name}, SecretName: h.Name}}
	}
	return []rig.Object{o}
}

// asHTTPRoute returns the host's HTTPRoute for HTTP and HTTPS. A host with its own certificate also gets a ListenerSet.
func asHTTPRoute(h Host) []rig.Object {
	name, hostname, gatewayNamespace := gatewayv1.ObjectName(h.Name), gatewayv1.Hostname(h.Name), ptr.To(gatewayv1.Namespace(rig.Namespace))
	route := &gatewayv1.HTTPRoute{ObjectMeta: meta(h.namespace, h.Name), Spec: gatewayv1.HTTPRouteSpec{
		CommonRouteSpec: gatewayv1.CommonRouteSpec{ParentRefs: []gatewayv1.ParentReference{{Namespace: gatewayNamespace, Name: gatewayName}}},
		Hostnames:       []gatewayv1.Hostname{hostname},
		Rules: []gatewayv1.HTTPRouteRule{{BackendRefs: []gatewayv1.HTTPBackendRef{{BackendRef: gatewayv1.BackendRef{
			BackendObjectReference: gatewayv1.BackendObjectReference{Name: serviceName, Port: ptr.To(gatewayv1.PortNumber(80))},
		}}}}},
	}}
	if !h.OwnCertificate() {
		return []rig.Object{route}
	}
	route.Spec.ParentRefs[0].SectionName = ptr.To(gatewayv1.SectionName("http"))
	route.Spec.ParentRefs = append(route.Spec.ParentRefs, gatewayv1.ParentReference{Kind: ptr.To(gatewayv1.Kind("ListenerSet")), Name: name})
	return []rig.Object{route, &gatewayv1.ListenerSet{ObjectMeta: meta(h.namespace, h.Name), Spec: gatewayv1.ListenerSetSpec{
		ParentRef: gatewayv1.ParentGatewayReference{Namespace: gatewayNamespace, Name: gatewayName},
		Listeners: []gatewayv1.ListenerEntry{{Name: "https", Hostname: &hostname, Port: 443, Protocol: gatewayv1.HTTPSProtocolType, TLS: terminate(h.Name)}},
	}}}
}
