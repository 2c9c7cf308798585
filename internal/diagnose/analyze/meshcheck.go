package analyze

import (
	"cmp"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/diagnose/analyze/meshcheck"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/podpolicy"
)

// lintMesh reports the findings of package meshcheck.
func (a *analysis) lintMesh(documents []Document) {
	in := a.meshInput(documents)
	var found []meshcheck.Finding
	a.graph.Inspect(func(v routing.View) {
		in.View = v
		found = meshcheck.Find(in)
	})
	for _, f := range found {
		severity := cmp.Or(f.Severity, a.severity(f.Code))
		a.findings = append(a.findings, a.locate(f.Object, Finding{Code: f.Code, Severity: severity, Path: f.Path, Message: f.Message, Fault: f.Fault}))
	}
}

func (a *analysis) meshInput(documents []Document) meshcheck.Input {
	callers := slices.Clone(a.c.Callers)
	for i := range documents {
		callers = append(callers, documents[i].Callers...)
	}
	return meshcheck.Input{
		Written: a.written(), Objects: a.objects, Stubs: a.stubs, Templates: a.workloads, Pods: a.c.Pods, Callers: callers, Backends: a.gatewayBackends(),
		Disabled: a.c.Mesh == MeshDisabled, ReleaseNamespace: a.c.ReleaseNamespace, DefaultAccess: a.c.DefaultAccess, NoPlaintextPorts: a.c.NoPlaintextPorts,
		Complete: a.c.Complete, Live: a.c.Live, PodsListed: a.c.PodsListed, Unlisted: a.c.Unlisted, Lists: a.c.Lists,
		NamespaceLabels: a.labelsOfNamespace, OutsideMesh: a.outsideMesh, MayHaveMeshedPods: a.mayHaveMeshedPods, JoinsMesh: a.joinsMesh,
		Policies: func(kind object.Kind, namespace string) []podpolicy.Policy {
			return a.podPolicies(kind, namespace, standInDomain)
		},
	}
}

// written returns the objects of the documents. An invalid one is nil.
func (a *analysis) written() map[object.Key]object.Object {
	objects := make(map[object.Key]object.Object, len(a.documents))
	for k, d := range a.documents {
		objects[k] = d.Object
	}
	return objects
}

// OutsideEndpoints returns the endpoints of a Service that refer to no pod or node, by the name of their TCP port.
// It returns nil if the input has no EndpointSlice of the Service.
func (t *Translation) OutsideEndpoints(s *corev1.Service) map[string][]netip.AddrPort {
	return meshcheck.OutsideEndpoints(t.analysis.written())[key.Name{Namespace: s.Namespace, Name: s.Name}]
}
