package meshcheck

import (
	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
)

// lintNamespace reports values of the mesh's labels that are probably misspelled.
func (x *checker) lintNamespace(k object.Key, o *corev1.Namespace) {
	managed, hasManaged := o.Labels[mesh.ManagedLabel]
	if hasManaged && managed != "true" && managed != "false" {
		x.report(k, code.MeshLabel, "metadata.labels", `label %s has the value %q, so the namespace is not in the mesh; use "true" or "false"`, mesh.ManagedLabel, managed)
	}
	switch mode, hasMode := o.Labels[mesh.MTLSLabel]; {
	case hasMode && mode != mesh.MTLSStrict && mode != mesh.MTLSPermissive:
		x.report(k, code.MeshLabel, "metadata.labels", "label %s has the value %q, which counts as strict; use %q or %q", mesh.MTLSLabel, mode, mesh.MTLSStrict, mesh.MTLSPermissive)
	case mode == mesh.MTLSStrict && (!hasManaged || managed == "false"):
		x.reportOutsideMesh(k, code.MeshLabel, "metadata.labels", "label %s has no effect, because the namespace is not in the mesh; add the label %s=true", mesh.MTLSLabel, mesh.ManagedLabel)
	}
}

// lintDefaultAccess reports an unknown default of a namespace.
func (x *checker) lintDefaultAccess(k object.Key, o *corev1.Namespace) {
	if value, set := o.Labels[mesh.DefaultAccessLabel]; set && !mesh.DefaultAccess(value).IsValid() {
		x.report(k, code.UnknownDefaultAccess, "metadata.labels", "label %s has the value %q, which counts as deny; use %q, %q or %q",
			mesh.DefaultAccessLabel, value, mesh.DefaultAllow, mesh.DefaultAudit, mesh.DefaultDeny)
	}
}

// lintHTTPLabel reports an unknown HTTP mode of a Namespace or a Service.
func (x *checker) lintHTTPLabel(k object.Key, labels map[string]string) {
	if mode, set := labels[mesh.HTTPLabel]; set && !mesh.HTTPMode(mode).IsValid() {
		x.report(k, code.UnknownHTTPMode, "metadata.labels", "label %s has the value %q, which counts as declared; use %q or %q", mesh.HTTPLabel, mode, mesh.HTTPDeclared, mesh.HTTPOnDemand)
	}
}
