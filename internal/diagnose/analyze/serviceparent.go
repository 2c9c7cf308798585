package analyze

import (
	"maps"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/route"
)

// serviceParent returns the Service that a parentRef of a route names, or false for other parents.
func serviceParent(from object.Key, ref *gatewayv1.ParentReference) (object.Key, bool) {
	parent, supported := route.ParentOf(from.Namespace, ref)
	return parent.Object(parent.Kind), supported && parent.Kind == object.Service
}

// inferMesh treats the mesh as enabled if its state is unknown and a Namespace in the input joins it.
func (a *analysis) inferMesh() {
	for k, o := range a.objects {
		if a.c.Mesh == MeshUnknown && k.Kind == object.Namespace && o.GetLabels()[mesh.ManagedLabel] == "true" {
			a.c.Mesh = MeshEnabled
		}
	}
}

// softenUnlessMesh turns errors into warnings unless the mesh is known to be enabled. The routes may be
// meant for another mesh, which has its own rules.
func (a *analysis) softenUnlessMesh(list []Finding) {
	for i := range list {
		if a.c.Mesh != MeshEnabled && list[i].Severity == code.Error {
			list[i].Severity = code.Warning
		}
	}
}

// labelsMissing reports whether the input lacks a Namespace that may exist. Even complete manifests often
// leave the creation of their namespace to another tool.
func (a *analysis) labelsMissing(namespace string) bool {
	k := object.Key{Kind: object.Namespace, Name: namespace}
	return (a.objects[k] == nil || a.stubs[k]) && (!a.c.Live || !a.listed(object.Namespace))
}

// mayBeManaged reports whether the mesh is enabled and the pods of a namespace may belong in it.
func (a *analysis) mayBeManaged(namespace string) bool {
	o := a.objects[object.Key{Kind: object.Namespace, Name: namespace}]
	return a.c.Mesh == MeshEnabled && (a.labelsMissing(namespace) || o != nil && o.GetLabels()[mesh.ManagedLabel] == "true")
}

// completeServiceParents supplies the cluster IPs, Namespaces and stub ports that Service parents would have
// on a cluster.
func (a *analysis) completeServiceParents() {
	if a.c.Mesh == MeshDisabled {
		return
	}
	address := netip.MustParseAddr("198.18.0.0") // reserved for benchmarks (RFC 2544)
	for _, k := range slices.SortedFunc(maps.Keys(a.routes), object.Key.Compare) {
		for i, ref := range a.routes[k].Parents {
			to, is := serviceParent(k, &ref)
			s, exists := a.objects[to].(*corev1.Service)
			if !is || !exists {
				continue
			}
			s = s.DeepCopy() // the input is immutable
			if s.Spec.ClusterIP == "" && len(s.Spec.ClusterIPs) == 0 {
				address = address.Next()
				s.Spec.ClusterIP = address.String()
			}
			if a.stubs[to] {
				addParentPort(s, &ref)
			}
			a.objects[to] = s
			if to.Namespace != k.Namespace {
				a.assumeManaged(k, parentPath(i), k.Namespace)
				a.assumeManaged(k, parentPath(i), to.Namespace)
			}
		}
	}
}

// addParentPort makes a stub Service a valid parent for a parentRef.
func addParentPort(s *corev1.Service, ref *gatewayv1.ParentReference) {
	number, name := ptr.Deref(ref.Port, 0), string(ptr.Deref(ref.SectionName, ""))
	i := slices.IndexFunc(s.Spec.Ports, func(p corev1.ServicePort) bool {
		return p.Port == number || number == 0 && (name == "" || p.Name == name)
	})
	if i < 0 {
		if i = len(s.Spec.Ports); number == 0 {
			number = 65535 - int32(i) // unlikely to be in use
		}
		s.Spec.Ports = append(s.Spec.Ports, corev1.ServicePort{Port: number, Name: stubPortName(number), Protocol: corev1.ProtocolTCP})
	}
	if name != "" {
		s.Spec.Ports[i].Name = name
	}
	s.Spec.Ports[i].AppProtocol, s.Spec.Selector = new("http"), map[string]string{"app": s.Name}
}

// assumeManaged creates a stub for a missing Namespace that a consumer route needs to be in the mesh.
func (a *analysis) assumeManaged(from object.Key, path, namespace string) {
	if !a.labelsMissing(namespace) {
		return
	}
	k := object.Key{Kind: object.Namespace, Name: namespace}
	a.objects[k], a.stubs[k] = &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{
		Name: namespace, Labels: map[string]string{corev1.LabelMetadataName: namespace, mesh.ManagedLabel: "true"},
	}}, true
	a.report(from, code.Absent, path, "%s is not in the input; assuming that it has the label %s=true", k, mesh.ManagedLabel)
}

// lintServiceParent reports the problems of a parentRef to a Service that its status does not show.
func (a *analysis) lintServiceParent(k object.Key, index int, to object.Key) {
	r, path := a.routes[k], parentPath(index)
	if a.c.Mesh == MeshDisabled {
		fix := "set the Helm value mesh.enabled=true, unless another mesh serves the route"
		if a.c.Standalone {
			fix = "attach the route to a Gateway, because standalone mode has no mesh"
		}
		a.report(k, code.Unattached, path, "the route has no effect on %s in Aether, because the mesh is not enabled; %s", to, fix)
		return
	}
	if r.Layer4 { // its status reports that the mesh does not support it
		return
	}
	onGateway := func(ref gatewayv1.ParentReference) bool { _, is := serviceParent(k, &ref); return !is }
	if len(r.Hostnames) > 0 && !slices.ContainsFunc(r.Parents, onGateway) {
		a.report(k, code.HostnamesIgnored, "spec.hostnames", "has no effect on a Service parent: the route applies to every request for the Service's cluster IP")
	}
	s, exists := a.objects[to].(*corev1.Service)
	if !exists || to.Namespace != k.Namespace {
		return
	}
	for i := range s.Spec.Ports {
		if p := &s.Spec.Ports[i]; p.Port == ptr.Deref(r.Parents[index].Port, 0) && mesh.IsTCP(p) && !mesh.DeclaresHTTP(p) {
			a.report(k, code.PortBecomesHTTP, path+".port", "port %d of %s does not declare HTTP, so this route makes the mesh accept only plaintext HTTP on it; if the port serves HTTP, set its appProtocol to http", p.Port, to)
		}
	}
}
