package tap

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/workload"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/model/spelling"
)

// RouteKinds lists the kinds of routes that have requests.
var RouteKinds = []string{"HTTPRoute", "GRPCRoute", "Ingress"}

// Subject names the route, Service or Gateway of a filter in a message.
func Subject(f Filter) string {
	if f.Service != "" {
		return "Service " + f.Service
	}
	if f.Gateway != "" {
		return "Gateway " + f.Gateway
	}
	return cmp.Or(f.RouteKind, "route") + " " + f.Route
}

// Check returns the reasons why a tap may show nothing. It fails only if its subject is known not to exist.
func Check(ctx context.Context, i *instance.Instance, f Filter) (notes []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, instance.OptionalTimeout)
	defer cancel()
	if f.Service != "" {
		return checkService(ctx, i, f)
	}
	found, err := i.Findings(ctx)
	if err != nil {
		return cannotCheck(i, f, err), nil
	}
	kinds, wanted := RouteKinds, f.Route
	switch {
	case f.Gateway != "":
		kinds, wanted = []string{"Gateway"}, f.Gateway
	case f.RouteKind != "":
		kinds = []string{f.RouteKind}
	}
	var names []string
	for _, object := range found.Objects() {
		kind, namespace, name := instance.SplitObjectName(object)
		if !slices.Contains(kinds, kind) {
			continue
		}
		names = append(names, namespace+"/"+name)
		if namespace+"/"+name == wanted {
			picked, _ := found.Pick(instance.Query{Kind: kind, Namespace: namespace, Name: name}) // the object exists
			notes = append(notes, picked.ProblemLines()...)
		}
	}
	if found.Settled && !slices.Contains(names, wanted) {
		return nil, errors.New(Subject(f) + " was not found" + alternatives(wanted, names))
	}
	return notes, nil
}

func cannotCheck(i *instance.Instance, f Filter, err error) []string {
	return []string{fmt.Sprintf("cannot check that %s exists: %v", Subject(f), i.Explain(err))}
}

// checkService asks the API server first. The controller knows only the Services that routes or the mesh use.
func checkService(ctx context.Context, i *instance.Instance, f Filter) (notes []string, err error) {
	var names []string
	if i.Cluster != nil {
		namespace, _, _ := strings.Cut(f.Service, "/")
		services, _ := i.Cluster.Services(ctx, namespace) // the permission is optional
		for n := range services {
			if names = append(names, namespace+"/"+services[n].Name); names[n] == f.Service {
				return portNotes(ctx, i, &services[n]), nil
			}
		}
	}
	resources, err := i.Resources(ctx)
	if err != nil {
		return cannotCheck(i, f, err), nil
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
		return nil, errors.New(Subject(f) + " was not found among the backends of routes or in the mesh" + alternatives(f.Service, names))
	}
	return nil, nil
}

// portNotes describes the ports of a Service that the mesh carries as TCP, or sends to a route.
func portNotes(ctx context.Context, i *instance.Instance, s *corev1.Service) (notes []string) {
	for _, p := range workload.ServicePorts(ctx, i, s) {
		if p.CarriedAs == "TCP" {
			notes = append(notes, fmt.Sprintf("the mesh carries port %d as TCP, so calls from pods have no requests to show: %s", p.Port, p.Message))
		} else if p.Reason == string(mesh.HTTPForRoute) {
			notes = append(notes, fmt.Sprintf("a route is attached to port %d; to see the requests that it sends to other Services, tap the route", p.Port))
		}
	}
	return notes
}

// alternatives returns the end of a message about a missing namespace/name.
func alternatives(missing string, names []string) string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	_, name, _ := strings.Cut(missing, "/")
	if elsewhere := slice.Filter(names, func(n string) bool { return strings.HasSuffix(n, "/"+name) }); len(elsewhere) > 0 {
		return "; did you mean " + strings.Join(abridge.List(elsewhere, printer.MaxListed), " or ") + "?"
	}
	if nearest, found := spelling.Nearest(missing, names); found {
		return "; did you mean " + nearest + "?"
	}
	if len(names) == 0 {
		return ""
	}
	return "; available: " + strings.Join(abridge.List(names, printer.MaxListed), ", ")
}
