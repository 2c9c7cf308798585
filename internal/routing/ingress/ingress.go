// Package ingress adds Ingresses to the routing graph. It finds the class of each Ingress, and returns the expander
// of the class's dialect. Package route attaches and compiles the result (ADR 0079).
package ingress

import (
	"maps"
	"slices"

	networkingv1 "k8s.io/api/networking/v1"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/routing/ingress/standard"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/store"
)

// RejectedAnnotations is the annotation with which a source marks the last good version of an Ingress, if the rejected
// version has other annotations. Those may restrict access.
const RejectedAnnotations = "internal.aether.io/rejected-annotations"

// Ingresses computes the classes, and what the Ingresses of a host decide together.
type Ingresses struct {
	entries *store.Entries

	claims   incremental.Group[string, string, classClaim] // IngressClasses by the class names that they serve
	dialects incremental.Group[key.Name, string, none]     // IngressClasses with the dialect IngressNginx, by Gateway
	members  incremental.Group[hostKey, key.Name, *nginx.Ingress]
	// byParameters holds the IngressClasses with the dialect IngressNginx.
	byParameters incremental.Group[key.Name, string, *expansion.Class]

	class     *incremental.Collection[string, *expansion.Class] // by the name in an Ingress
	read      *incremental.Collection[key.Name, reading]
	server    *incremental.Collection[hostKey, *nginx.Server]
	locations *incremental.Collection[hostKey, nginx.Locations]
}

type none = struct{}

// hostKey is a host on a Gateway.
type hostKey struct {
	gateway key.Name
	host    string
}

// reading is an Ingress on its own.
type reading struct {
	class    *expansion.Class // nil if the Ingress belongs to another controller
	nginx    *nginx.Ingress   // nil for the dialect Standard
	findings []condition.Problem
	rejected condition.Problem // why the class does not serve the Ingress
}

// New adds the Ingress collections to a graph.
func New(s *incremental.Graph, entries *store.Entries) *Ingresses {
	in := &Ingresses{entries: entries}
	entries.Root(object.IngressClass, incremental.NewCollection(s, in.indexClass))
	in.class = incremental.NewCollection(s, in.selectClass)
	in.read = incremental.NewCollection(s, in.readIngress)
	entries.Root(object.Ingress, in.read)
	in.server = incremental.NewCollection(s, func(c *incremental.Node, k hostKey) *nginx.Server { return nginx.Merge(k.host, in.membersOf(c, k)) })
	in.locations = incremental.NewCollection(s, func(c *incremental.Node, k hostKey) nginx.Locations {
		return nginx.AllLocations(k.host, in.server.Get(c, k), in.membersOf(c, k))
	})
	return in
}

func (in *Ingresses) membersOf(c *incremental.Node, k hostKey) []*nginx.Ingress {
	return slices.Collect(maps.Values(in.members.All(c, k)))
}

func (in *Ingresses) readIngress(c *incremental.Node, n key.Name) reading {
	o, entry, exists := store.Lookup[*networkingv1.Ingress](in.entries, c, n.Object(object.Ingress))
	if !exists {
		return reading{}
	}
	out := reading{class: in.class.Get(c, ClassName(o))}
	var blocked condition.Problem
	switch {
	case out.class == nil || out.class.Invalid != "":
		return out
	case !in.selects(c, out.class, n.Namespace):
		return reading{}
	case entry.Quarantined:
		blocked = condition.Problemf(report.ReasonUnsupportedSetting, "Envoy rejected the configuration of the Ingress, so all paths answer 503").At("spec")
	case entry.Rejection != "" && o.Annotations[RejectedAnnotations] != "":
		blocked = condition.Problemf(report.ReasonUnsupportedSetting, "an invalid version changes the annotations, so all paths answer 503: %s", entry.Rejection).At("metadata.annotations")
	}
	if out.class.Spec.Dialect != configv1.IngressDialectNginx {
		if out.findings = nginx.Unread(o, out.class); !blocked.IsZero() {
			out.findings = append(out.findings, blocked)
		}
		return out
	}
	out.rejected = nginx.Rejection(o, out.class)
	if !out.rejected.IsZero() {
		return out
	}
	out.nginx = nginx.Read(o, out.class, blocked)
	for _, host := range out.nginx.Hosts() {
		in.members.Put(c, hostKey{out.class.Gateway(), host}, n, out.nginx)
	}
	return out
}

// Class returns the class of an Ingress, or nil if it does not exist or belongs to another controller.
func (in *Ingresses) Class(c *incremental.Node, n key.Name) *expansion.Class {
	return in.read.Get(c, n).class
}

// Rejection returns why a valid class does not serve an Ingress, or zero.
func (in *Ingresses) Rejection(c *incremental.Node, n key.Name) condition.Problem {
	return in.read.Get(c, n).rejected
}

// DefaultBackendClass returns a class of the given parameters if their default backend answers unknown hosts, or nil.
func (in *Ingresses) DefaultBackendClass(c *incremental.Node, parameters key.Name) *expansion.Class {
	classes := in.byParameters.All(c, parameters)
	for _, name := range slices.Sorted(maps.Keys(classes)) {
		if classes[name].Spec.DefaultBackend != nil {
			return classes[name]
		}
	}
	return nil
}

// Expander returns the expander of an Ingress that a valid class does not reject. It is valid until the node's run ends.
func (in *Ingresses) Expander(c *incremental.Node, o *networkingv1.Ingress, env expansion.Env) expansion.Expander {
	r := in.read.Get(c, key.Name{Namespace: o.Namespace, Name: o.Name})
	if r.nginx == nil {
		return standard.New(o, r.class, slices.Clip(r.findings))
	}
	return nginx.NewExpander(r.nginx, env, nginx.Servers{
		Server:    func(host string) *nginx.Server { return in.server.Get(c, hostKey{r.class.Gateway(), host}) },
		Locations: func(host string) nginx.Locations { return in.locations.Get(c, hostKey{r.class.Gateway(), host}) },
	})
}

// Excludes reports whether a host has Ingresses whose dialect keeps its requests from those of broader hosts.
func (in *Ingresses) Excludes(c *incremental.Node, gateway key.Name, host string) bool {
	return in.server.Get(c, hostKey{gateway, host}) != nil
}

// HasNginxClass reports whether a Gateway serves an IngressClass with the dialect IngressNginx.
func (in *Ingresses) HasNginxClass(c *incremental.Node, gateway key.Name) bool {
	return in.dialects.Len(c, gateway) > 0
}

// Tuning returns the settings of an Ingress that select clusters, or false if it has none.
func (in *Ingresses) Tuning(c *incremental.Node, n key.Name) (*trafficv1.TrafficPolicy, bool) {
	if r := in.read.Get(c, n); r.nginx != nil && r.nginx.Tuning() != nil {
		return &trafficv1.TrafficPolicy{Spec: *r.nginx.Tuning()}, true
	}
	return nil, false
}

// Credentials implements [object.Descriptor.Credentials] for Ingresses.
func Credentials(o object.Object) (keys []object.Key) {
	ingress := o.(*networkingv1.Ingress)
	for _, entry := range ingress.Spec.TLS {
		if entry.SecretName != "" {
			keys = append(keys, object.Key{Kind: object.Secret, Namespace: ingress.Namespace, Name: entry.SecretName})
		}
	}
	for _, n := range nginx.Secrets(ingress) {
		keys = append(keys, n.Object(object.Secret))
	}
	for _, n := range nginx.ConfigMaps(ingress) {
		keys = append(keys, n.Object(object.ConfigMap))
	}
	return keys
}
