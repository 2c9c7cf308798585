package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/cli/slice"
	"aether.io/aether/internal/cli/tap"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/spelling"
	"aether.io/aether/internal/process/inspect"
)

// tapRouteKinds lists the kinds of routes that have requests.
var tapRouteKinds = []string{"HTTPRoute", "GRPCRoute", "Ingress"}

// tapSubject names the route or Service of a filter in a message.
func tapSubject(f tap.Filter) string {
	if f.Service != "" {
		return "Service " + f.Service
	}
	return cmp.Or(f.RouteKind, "route") + " " + f.Route
}

// checkTap returns the reasons why a tap may show nothing. It fails only if the route or Service is known not to exist.
func (i *instance) checkTap(ctx context.Context, f tap.Filter) (notes []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, controllerTimeout)
	defer cancel()
	if f.Service != "" {
		return i.checkTappedService(ctx, f)
	}
	found, err := i.findings(ctx)
	if err != nil {
		return i.cannotCheck(f, err), nil
	}
	var names []string
	for _, object := range found.objects() {
		kind, namespace, name := splitObjectName(object)
		if kind != f.RouteKind && (f.RouteKind != "" || !slices.Contains(tapRouteKinds, kind)) {
			continue
		}
		if names = append(names, namespace+"/"+name); namespace+"/"+name == f.Route {
			picked, _ := found.pick(query{kind, namespace, name}) // the object exists
			notes = append(notes, picked.problemLines()...)
		}
	}
	if found.settled && !slices.Contains(names, f.Route) {
		return nil, errors.New(tapSubject(f) + " was not found" + alternatives(f.Route, names))
	}
	return notes, nil
}

func (i *instance) cannotCheck(f tap.Filter, err error) []string {
	return []string{fmt.Sprintf("cannot check that %s exists: %v", tapSubject(f), i.explain(err))}
}

// checkTappedService asks the API server first. The controller knows only the Services that routes or the mesh use.
func (i *instance) checkTappedService(ctx context.Context, f tap.Filter) (notes []string, err error) {
	var names []string
	if i.cluster != nil {
		namespace, _, _ := strings.Cut(f.Service, "/")
		services, _ := i.cluster.Services(ctx, namespace) // the permission is optional
		for n := range services {
			if names = append(names, namespace+"/"+services[n].Name); names[n] == f.Service {
				return i.portNotes(ctx, &services[n]), nil
			}
		}
	}
	var resources []inspect.Resource
	if err := i.controller.Get(ctx, inspect.ResourcesPath, &resources); err != nil {
		return i.cannotCheck(f, err), nil
	}
	for _, r := range resources {
		if r.Type == "Service" { // a record of the mesh
			names = append(names, r.Name)
		}
		for _, origin := range r.Origin {
			if name, is := strings.CutPrefix(origin, "Service/"); is {
				names = append(names, name)
			}
		}
	}
	if !slices.Contains(names, f.Service) {
		return nil, errors.New(tapSubject(f) + " was not found among the backends of routes or in the mesh" + alternatives(f.Service, names))
	}
	return nil, nil
}

// portNotes describes the ports of a Service that the mesh carries as TCP, or sends to a route.
func (i *instance) portNotes(ctx context.Context, s *corev1.Service) (notes []string) {
	v, _, err := readMeshView(ctx, i.cluster, s.Namespace)
	if err != nil || v.settings == nil || !v.settings.MeshEnabled {
		return nil
	}
	v.services = map[string][]*corev1.Service{s.Namespace: {s}}
	v.readController(ctx, i) // without it, describePort names no port as TCP that may be HTTP
	for n := range s.Spec.Ports {
		if port := &s.Spec.Ports[n]; mesh.IsTCP(port) {
			if p := v.describePort(s, port); p.CarriedAs == "TCP" {
				notes = append(notes, fmt.Sprintf("the mesh carries port %d as TCP, so calls from pods have no requests to show: %s", p.Port, p.Message))
			} else if p.Reason == string(mesh.HTTPForRoute) {
				notes = append(notes, fmt.Sprintf("a route is attached to port %d; to see the requests that it sends to other Services, tap the route", p.Port))
			}
		}
	}
	return notes
}

// alternatives returns the end of a message about a missing namespace/name.
func alternatives(missing string, names []string) string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	_, name, _ := strings.Cut(missing, "/")
	if elsewhere := slice.Filter(names, func(n string) bool { return strings.HasSuffix(n, "/"+name) }); len(elsewhere) > 0 {
		return "; did you mean " + strings.Join(abridge.List(elsewhere, maxListed), " or ") + "?"
	}
	if nearest, found := spelling.Nearest(missing, names); found {
		return "; did you mean " + nearest + "?"
	}
	if len(names) == 0 {
		return ""
	}
	return "; available: " + strings.Join(abridge.List(names, maxListed), ", ")
}
