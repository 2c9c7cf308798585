package analyze

import (
	"cmp"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/key"
)

// Products returns the other gateways and meshes that the input configures or may configure, sorted.
func Products(c Config, documents []Document) []foreign.Product {
	found, settings := map[foreign.Product]bool{}, map[object.Key]object.Object{}
	annotated := func(annotations map[string]string) {
		found[foreign.Linkerd] = found[foreign.Linkerd] || len(foreign.LinkerdAnnotations(annotations)) > 0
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
		case isGateway && gw.Spec.GatewayClassName == foreign.IstioClass:
			found[foreign.Istio] = true
		case isClass:
			found[foreign.ProductOfClass(class)] = true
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

// otherMeshOf returns the mesh that a namespace outside Aether's mesh is marked for, or "".
func (a *analysis) otherMeshOf(namespace string) foreign.Product {
	if !a.outsideMesh(namespace) {
		return ""
	}
	return foreign.MeshOf(a.objects[object.Key{Kind: object.Namespace, Name: namespace}])
}

// deferConverted rewrites the findings that ask for a namespace to join the mesh, while the other mesh still enforces
// the originals. Following their advice would put pods in both meshes.
func (a *analysis) deferConverted(documents []Document) {
	for i := range a.findings {
		f := &a.findings[i]
		k := f.Key
		if a.objects[k] == nil || f.Fault != condition.OutsideMesh {
			continue
		}
		namespace := cmp.Or(k.Namespace, k.Name)
		other := a.otherMeshOf(namespace)
		enforces := func(o foreign.Origin) bool { return o.Product == other && !a.isDeleted(o, documents) }
		if other != "" && slices.ContainsFunc(foreign.Origins(a.objects[k]), enforces) {
			f.Code = code.AwaitsMesh
			f.Severity = code.Info
			f.Message = "has no effect until namespace " + namespace + " moves from " + other.Title() + " to Aether's mesh"
		}
	}
}

// isDeleted reports whether a cluster certainly lacks the original of a converted object.
func (a *analysis) isDeleted(o foreign.Origin, documents []Document) bool {
	d := a.documentOf(o, documents)
	exists := d.Foreign != nil || d.Key == o.Key || slices.ContainsFunc(a.c.Pods, func(w Workload) bool { return w.Owner == o.Key })
	return !exists && a.c.Live && len(a.c.Unlisted) == 0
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
