package cause

import (
	"cmp"
	"context"
	"strings"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"

	"aether.io/aether/internal/cli/loader"
	"aether.io/aether/internal/diagnose/failure"
	"aether.io/aether/internal/model/object"
)

// manifests holds the backends in the directory of a standalone instance, by the namespace/name of their Service.
type manifests struct {
	services map[string]*corev1.Service
	slices   map[string][]*discoveryv1.EndpointSlice
	err      error
}

func (r *Reader) readManifests(ctx context.Context) manifests {
	files, err := loader.New(strings.NewReader(""))
	if err != nil {
		return manifests{err: err}
	}
	files.Standalone = true
	documents, err := files.Read(ctx, []string{cmp.Or(r.instance.Settings.Dir, r.instance.Manifests)})
	m := manifests{services: map[string]*corev1.Service{}, slices: map[string][]*discoveryv1.EndpointSlice{}, err: err}
	for _, d := range documents {
		switch o := d.Object.(type) {
		case *corev1.Service:
			o.Spec.Selector = nil // only Kubernetes turns a selector into endpoints
			m.services[o.Namespace+"/"+o.Name] = o
		case *discoveryv1.EndpointSlice:
			service := o.Namespace + "/" + o.Labels[discoveryv1.LabelServiceName]
			m.slices[service] = append(m.slices[service], o)
		}
	}
	return m
}

func (m manifests) backend(service string) failure.Backend {
	switch {
	case m.err != nil:
		return unread(service, m.err.Error())
	case m.services[service] == nil: // the instance may still serve the last valid version
		return unread(service, "the directory has no valid manifest of Service "+service)
	}
	return failure.Backend{Name: service, Service: m.services[service], Slices: m.slices[service], Unread: map[object.Kind]string{object.Pod: ""}}
}
