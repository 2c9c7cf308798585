package trace

import (
	"slices"

	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
)

// RouteSpec holds the names in the spec of a route or an Ingress.
type RouteSpec struct {
	Key       object.Key
	Hostnames []string
	Backends  []key.Name // sorted
}

// RouteSpecs lists the valid routes and Ingresses of the input.
func RouteSpecs(in *analyze.Translation) []RouteSpec {
	t := newTracer(in, Installation{}, Request{})
	var list []RouteSpec
	for _, k := range t.keys {
		spec := RouteSpec{Key: k}
		if kind, isRoute := t.kinds.Find(k.Kind); isRoute {
			spec.Hostnames = t.hostnames(k)
			for _, ref := range kind.Backends(in.Objects[k]) {
				spec.Backends = append(spec.Backends, key.Resolve(k.Namespace, ref.To.Namespace, ref.To.Name))
			}
		} else if k.Kind == object.Ingress {
			spec = t.ingressSpec(k)
		} else {
			continue
		}
		slices.SortFunc(spec.Backends, key.Name.Compare)
		spec.Backends = slices.Compact(spec.Backends)
		list = append(list, spec)
	}
	return list
}

func (t *tracer) ingressSpec(k object.Key) RouteSpec {
	o, spec := t.in.Objects[k].(*networkingv1.Ingress), RouteSpec{Key: k}
	add := func(b *networkingv1.IngressBackend) {
		if b != nil && b.Service != nil {
			spec.Backends = append(spec.Backends, key.Name{Namespace: k.Namespace, Name: b.Service.Name})
		}
	}
	add(o.Spec.DefaultBackend)
	for _, p := range t.paths(k) {
		add(&p.Backend)
	}
	for _, r := range o.Spec.Rules {
		if name := expansion.HostName(r.Host); !slices.Contains(spec.Hostnames, name) {
			spec.Hostnames = append(spec.Hostnames, name)
		}
	}
	return spec
}

// Blocked returns the policies that make a rule of each route respond with an error, because they cannot be enforced.
func Blocked(in *analyze.Translation) map[object.Key][]object.Key {
	blocked := map[object.Key][]object.Key{}
	if !slices.ContainsFunc(in.Findings, func(f analyze.Finding) bool {
		return f.Severity == code.Error && routing.IsRoutePolicy(f.Key.Kind)
	}) {
		return blocked
	}
	t := newTracer(in, Installation{}, Request{})
	in.Graph.Inspect(func(v routing.View) {
		t.view = v
		for h := range t.virtualHosts() {
			for _, e := range v.Lookup(h.Table, h.Host).Entries {
				for _, p := range e.Policies {
					if p.Denies && !p.Inline && !slices.Contains(blocked[e.Origin], p.Policy) {
						blocked[e.Origin] = append(blocked[e.Origin], p.Policy)
					}
				}
			}
		}
	})
	return blocked
}

// virtualHosts returns the hosts of the HTTP routes and Ingresses on all Gateways.
func (t *tracer) virtualHosts() map[key.Host]bool {
	hosts := map[key.Host]bool{}
	gateways := slices.DeleteFunc(slices.Clone(t.keys), func(k object.Key) bool { return k.Kind != object.Gateway })
	for _, k := range t.keys {
		if kind, _ := t.kinds.Find(k.Kind); kind.Compile == nil && k.Kind != object.Ingress {
			continue
		}
		for _, gw := range gateways {
			for _, b := range t.view.Bindings(k, key.NameOf(gw)) {
				for _, h := range b.Hosts {
					hosts[h] = true
				}
			}
		}
	}
	return hosts
}
