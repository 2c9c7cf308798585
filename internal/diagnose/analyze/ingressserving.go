package analyze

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
func (a *analysis) lintServedClasses() {
	if !a.c.Live {
		return
	}
	named := map[string]bool{}
	for _, k := range a.keysOf(object.Ingress) {
		named[ptr.Deref(a.objects[k].(*networkingv1.Ingress).Spec.IngressClassName, "")] = true
	}
	for _, k := range a.keysOf(object.IngressParameters) {
		spec := &a.objects[k].(*configv1.IngressParameters).Spec
		for _, name := range spec.AdditionalClasses {
			if named[name] && a.listed(object.IngressClass) && !a.exists(object.Key{Kind: object.IngressClass, Name: name}) {
				a.report(k, code.IngressClassMissing, "spec.additionalClasses", "Ingresses name the class %s, which has no IngressClass, so the webhook of another controller may reject them; create it", name)
			}
		}
		if gw := gatewayOf(k, spec); ptr.Deref(spec.PublishStatus, true) && len(spec.PublishAddresses) == 0 && a.lacksLoadBalancer(key.NameOf(gw)) {
			a.report(k, code.IngressClusterIP, "spec.publishStatus", "%s has no load balancer, so Ingresses get its cluster IP as their address, and external-dns publishes that; set publishAddresses", gw)
		}
	}
}

func (a *analysis) lacksLoadBalancer(gateway key.Name) bool {
	for _, o := range a.objects {
		if s, is := o.(*corev1.Service); is && s.Spec.Type != corev1.ServiceTypeLoadBalancer && s.Annotations[infra.GatewayAnnotation] == gateway.String() {
			return true
		}
	}
	return false
}
