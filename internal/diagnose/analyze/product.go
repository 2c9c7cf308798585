package analyze

import (
	"cmp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
)

// Products returns the other gateways and meshes that the input configures or may configure, sorted.
func Products(c Config, documents []Document) []foreign.Product {
	found, settings := map[foreign.Product]bool{}, map[object.Key]object.Object{}
	annotated := func(annotations map[string]string) {
		found[foreign.Linkerd] = found[foreign.Linkerd] || len(linkerdAnnotations(annotations)) > 0
	}
	for kind := range c.Unlisted {
		found[foreign.ProductOfKind(kind)] = true
	}
	for _, w := range c.Pods {
		annotated(w.Pod.Annotations)
	}
	for _, d := range documents {
		gw, isGateway := d.Object.(*gatewayv1.Gateway)
		switch class, isClass := d.Object.(*gatewayv1.GatewayClass); {
		case d.Foreign != nil:
			found[d.Foreign.Product] = true
		case d.Workload != nil:
			annotated(d.Workload.Pod.Annotations)
		case isGateway && gw.Spec.GatewayClassName == "istio":
			found[foreign.Istio] = true
		case isClass:
			found[productOfClass(class)] = true
		case d.Key.Kind == object.Namespace && d.Object != nil:
			annotated(d.Object.GetAnnotations())
		case foreign.IsSettings(d.Key):
			settings[d.Key] = d.Object
		}
	}
	found[foreign.Istio] = found[foreign.Istio] || foreign.ReadIstioMesh(settings, nil).Source.Name != ""
	found[foreign.Linkerd] = found[foreign.Linkerd] || foreign.ReadLinkerdMesh(settings).Source.Name != ""
	return slices.DeleteFunc(key.Sorted(found, cmp.Compare), func(p foreign.Product) bool { return p == "" || !found[p] })
}

// productOfClass returns "" for Aether, for unknown controllers and for Istio's waypoints.
func productOfClass(class *gatewayv1.GatewayClass) foreign.Product {
	domain, _, _ := strings.Cut(string(class.Spec.ControllerName), "/")
	switch {
	case class.Spec.ControllerName == "istio.io/gateway-controller":
		return foreign.Istio
	case class.Spec.ParametersRef != nil:
		return cmp.Or(foreign.ProductOf(domain), foreign.ProductOf(string(class.Spec.ParametersRef.Group)))
	}
	return foreign.ProductOf(domain)
}

// linkerdAnnotations returns the annotations that configure Linkerd's proxy, or nil.
func linkerdAnnotations(all map[string]string) (own map[string]string) {
	for name, value := range all {
		if name == "linkerd.io/inject" || strings.HasPrefix(name, "config.linkerd.io/") {
			own = labels.Merge(own, labels.Set{name: value})
		}
	}
	return own
}

// Namespaces returns the sorted names of the Namespaces among the documents, and of the namespaces of the others.
func Namespaces(documents []Document) []string {
	names := map[string]bool{}
	for _, d := range documents {
		switch {
		case d.Key.Kind == object.Namespace:
			names[d.Key.Name] = true
		case d.Foreign != nil:
			names[d.Foreign.Key.Namespace] = true
		case d.Workload != nil:
			names[d.Workload.Owner.Namespace] = true
		default:
			names[d.Key.Namespace] = true
		}
	}
	delete(names, "")
	return key.Sorted(names, strings.Compare)
}
