package ingresscheck

import (
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// lintServedClasses reports the classes of a cluster that serve their Ingresses, but can break other controllers.
func (x *checker) lintServedClasses() {
	if !x.Live {
		return
	}
	named := map[string]bool{}
	for _, k := range x.Ingresses {
		named[ptr.Deref(x.Objects[k].(*networkingv1.Ingress).Spec.IngressClassName, "")] = true
	}
	for _, k := range x.Parameters {
		spec := &x.Objects[k].(*configv1.IngressParameters).Spec
		for _, name := range spec.AdditionalClasses {
			class := object.Key{Kind: object.IngressClass, Name: name}
			missing := x.ClassesListed && x.Objects[class] == nil && !x.Rejected[class]
			if named[name] && missing {
				x.report(k, code.IngressClassMissing, "spec.additionalClasses", "Ingresses name the class %s, which has no IngressClass, so the webhook of another controller may reject them; create it", name)
			}
		}
		if gw := GatewayOf(k, spec); ptr.Deref(spec.PublishStatus, true) && len(spec.PublishAddresses) == 0 && x.lacksLoadBalancer(key.NameOf(gw)) {
			x.report(k, code.IngressClusterIP, "spec.publishStatus", "%s has no load balancer, so Ingresses get its cluster IP as their address, and external-dns publishes that; set publishAddresses", gw)
		}
	}
}

func (x *checker) lacksLoadBalancer(gateway key.Name) bool {
	for _, o := range x.Objects {
		if s, is := o.(*corev1.Service); is && s.Spec.Type != corev1.ServiceTypeLoadBalancer && s.Annotations[infra.GatewayAnnotation] == gateway.String() {
			return true
		}
	}
	return false
}

// GatewayOf returns the Gateway that IngressParameters name.
func GatewayOf(parameters object.Key, spec *configv1.IngressParametersSpec) object.Key {
	return object.Key{Kind: object.Gateway, Namespace: parameters.Namespace, Name: string(spec.GatewayRef.Name)}
}
