package analyze

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
)

// Within returns the findings and verdicts that concern a namespace: those of its objects, of the objects that they
// reference or are affected by, and of the input as a whole.
func (t *Translation) Within(namespace string) (findings, verdicts []Finding) {
	referenced := map[object.Key]bool{{Kind: object.Namespace, Name: namespace}: true}
	for _, r := range t.analysis.refs {
		if r.From.Namespace == namespace {
			referenced[r.To] = true
		}
	}
	concerns := func(name string) bool {
		k, _ := object.ParseKey(name)
		return k.Name == "" || k.Namespace == namespace || referenced[k]
	}
	for _, f := range t.Findings {
		if concerns(f.Object) || slices.ContainsFunc(f.Affects, concerns) {
			findings = append(findings, f)
		}
	}
	return findings, t.analysis.verdicts(namespace)
}

// outsideMesh reports whether the input has a Namespace that is not in the mesh.
func (a *analysis) outsideMesh(namespace string) bool {
	k := object.Key{Kind: object.Namespace, Name: namespace}
	return a.objects[k] != nil && !a.stubs[k] && mesh.Policy{ReleaseNamespace: a.c.ReleaseNamespace}.ExcludeNamespace(namespace, a.objects[k].GetLabels()) != ""
}

func (a *analysis) labelsOfNamespace(name string) map[string]string {
	if o := a.objects[object.Key{Kind: object.Namespace, Name: name}]; o != nil {
		return o.GetLabels()
	}
	return nil
}

// joinsMesh reports whether a pod is in the mesh if its namespace is.
func (a *analysis) joinsMesh(pod *corev1.Pod) bool {
	return mesh.Policy{ExcludedRuntimeClasses: a.c.ExcludedRuntimeClasses}.ExcludeInManagedNamespace(pod) == ""
}
