package analyze

import (
	"fmt"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/diagnose/failure"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// maxFetched limits the Services whose pods one analysis reads outside Config.Namespace. Each takes several requests.
const maxFetched = 20

// explainBackends adds the causes to the findings for missing backends and for backends without endpoints. It returns
// the Services of the latter.
func (a *analysis) explainBackends() map[object.Key]bool {
	empty := map[object.Key]bool{}
	byObject := map[object.Key][]reference{}
	for _, r := range a.refs {
		if a.isKnownBackend(r) {
			byObject[r.From] = append(byObject[r.From], r)
		}
	}
	namespaces := map[string][]string{}
	for _, k := range a.keysOf(object.Service) {
		namespaces[k.Name] = append(namespaces[k.Name], k.Namespace)
	}
	for i := range a.findings {
		f := &a.findings[i]
		r, found := backendOf(f, byObject[f.Key])
		switch {
		case found && (f.Code == code.BackendNotFound || f.Code == code.IngressBackend):
			f.Cause = a.missingBackend(r, f, namespaces[r.To.Name])
		case found && f.Code == code.NoEndpoints:
			empty[r.To] = true
			f.Ref = r.To
			e, known := a.fetchBackend(r.To).Unavailable(a.portOf(r))
			if known && f.Effect != "" {
				f.Message = f.Effect + ": " + e.String()
				f.Cause = &e
			}
		}
	}
	return empty
}

func (a *analysis) isKnownBackend(r reference) bool {
	calls := isRoute(r.From.Kind) || r.From.Kind == object.Ingress || routing.IsRoutePolicy(r.From.Kind)
	return calls && r.To.Kind == object.Service && !r.Parent && !a.stubs[r.To]
}

// backendOf returns the reference that a finding is about. An Ingress has one reference for all paths with the same backend.
func backendOf(f *Finding, refs []reference) (reference, bool) {
	var named []reference
	for _, r := range refs {
		if strings.HasPrefix(f.Path, r.Path) {
			return r, true
		}
		if f.Ref == r.To {
			named = append(named, r)
		}
	}
	if len(named) != 1 {
		return reference{}, false
	}
	return named[0], true
}

// missingBackend explains a reference to a Service or port that does not exist, if the input suggests the intended one.
// The namespaces are those with a Service of the same name.
func (a *analysis) missingBackend(r reference, f *Finding, namespaces []string) *failure.Explanation {
	if s, exists := a.objects[r.To].(*corev1.Service); exists {
		var ports []string
		for _, p := range s.Spec.Ports {
			if r.UDP == (p.Protocol == corev1.ProtocolUDP) {
				ports = append(ports, strings.TrimSuffix(strconv.Itoa(int(p.Port))+" ("+p.Name+")", " ()"))
			}
		}
		namesPort := r.Port != 0 || r.PortName != ""
		if len(ports) == 0 || f.Fault != condition.NoPort || !namesPort {
			return nil
		}
		return &failure.Explanation{Cause: failure.NoServicePort, Message: f.Message, Fix: "refer to a port of the Service, not of its pods: " + report.Abbreviate(ports)}
	}
	if len(namespaces) == 0 {
		return nil
	}
	fix := "set the backend's namespace, and add a ReferenceGrant there"
	if r.From.Kind == object.Ingress {
		fix = "move the Ingress there"
	}
	return &failure.Explanation{
		Cause: failure.NoService, Message: f.Message,
		Fix: fmt.Sprintf("if you mean the Service %s in namespace %s, %s", r.To.Name, report.Abbreviate(namespaces), fix),
	}
}

// portOf returns the number of the Service port that a reference names.
func (a *analysis) portOf(r reference) uint16 {
	if s, exists := a.objects[r.To].(*corev1.Service); exists && r.PortName != "" {
		for _, p := range s.Spec.Ports {
			if p.Name == r.PortName {
				return uint16(p.Port)
			}
		}
	}
	return uint16(r.Port)
}

// fetchBackend returns a backend that explains nothing if the pods are not to be read.
func (a *analysis) fetchBackend(k object.Key) failure.Backend {
	wanted := a.c.Namespace == k.Namespace || a.fetched[k] || len(a.fetched) < maxFetched
	if a.c.FetchBackend == nil || !wanted {
		return failure.Backend{Unread: map[object.Kind]string{object.Service: ""}}
	}
	a.fetched[k] = true
	return a.c.FetchBackend(key.NameOf(k))
}

// lintUnreadyServices reports the Services in the mesh that have no endpoint, except those that a route has reported.
func (a *analysis) lintUnreadyServices(reported map[object.Key]bool) {
	if !a.c.Live || a.c.Mesh != MeshEnabled {
		return
	}
	endpoints := map[key.Name][]*discoveryv1.EndpointSlice{}
	for _, d := range a.documents {
		if s, is := d.Object.(*discoveryv1.EndpointSlice); is {
			service := key.Name{Namespace: s.Namespace, Name: s.Labels[discoveryv1.LabelServiceName]}
			endpoints[service] = append(endpoints[service], s)
		}
	}
	for _, k := range a.keysOf(object.Service) {
		s, _ := a.objects[k].(*corev1.Service)
		own := endpoints[key.NameOf(k)] // Kubernetes keeps an empty slice for a Service without pods.
		if s != nil && len(own) > 0 && !reported[k] && a.mayHaveMeshedPods(k.Namespace) {
			a.lintUnreadyPorts(k, failure.Backend{Name: key.NameOf(k).String(), Service: s, Slices: own, Unread: map[object.Kind]string{object.Pod: ""}})
		}
	}
}

// lintUnreadyPorts reports the first port without an endpoint. It reads the pods only to explain that.
func (a *analysis) lintUnreadyPorts(k object.Key, listed failure.Backend) {
	for _, p := range listed.Service.Spec.Ports {
		e, unready := listed.Unavailable(uint16(p.Port))
		if !unready || !mesh.IsTCP(&p) {
			continue
		}
		detailed, found := a.fetchBackend(k).Unavailable(uint16(p.Port))
		if found {
			e = detailed
		}
		a.add(a.documents[k], Finding{Code: code.UnreadyService, Severity: code.Warning, Message: fmt.Sprintf("calls to port %d are refused: %s", p.Port, e), Cause: &e})
		return
	}
}

// lintSuspectPorts reports the backends of Config.Namespace whose pods may not listen on the target port.
func (a *analysis) lintSuspectPorts() {
	for _, r := range a.refs {
		if r.To.Namespace != a.c.Namespace || !a.isKnownBackend(r) || a.documents[r.To] == nil {
			continue
		}
		e, found := a.fetchBackend(r.To).Suspect(a.portOf(r))
		if found {
			a.add(a.documents[r.To], Finding{Code: code.SuspectPort, Severity: code.Info, Path: "spec.ports", Message: e.String(), Cause: &e})
		}
	}
}
