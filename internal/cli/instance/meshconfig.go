package instance

import (
	"context"
	"fmt"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/inspect"
)

// MeshConfig is the mesh configuration of a running controller and the scopes it applies to.
type MeshConfig struct {
	release string
	System  meshconfig.System
	Objects map[string]*configv1.MeshConfig // by namespace
	Served  map[string][]string             // scopes that serve each namespace's Gateways and meshed pods
	Routed  map[string]bool                 // the Service ports that have routes, as namespace/name/port
}

// MeshValue is the value of one MeshConfig field in one namespace.
type MeshValue struct {
	Namespace string `json:"namespace"`
	meshconfig.Named
}

// MeshConfig fetches the live mesh configuration from the controller.
func (i *Instance) MeshConfig(ctx context.Context) (*MeshConfig, error) {
	return i.MeshConfigIn(ctx, "")
}

// MeshConfigIn is like MeshConfig, but considers only the resources of one scope, unless that is "".
func (i *Instance) MeshConfigIn(ctx context.Context, scopeName string) (*MeshConfig, error) {
	path := inspect.ResourcesPath
	if scopeName != "" {
		path += "?scope=" + scopeName
	}
	var c inspect.Config
	if err := i.Controller.Get(ctx, inspect.ConfigPath, &c); err != nil {
		return nil, err
	}
	var resources []inspect.Resource
	if err := i.Controller.Get(ctx, path, &resources); err != nil {
		return nil, err
	}
	return ParseMeshConfig(c, resources)
}

// ParseMeshConfig combines a controller's configuration page with its list of resources.
func ParseMeshConfig(c inspect.Config, resources []inspect.Resource) (*MeshConfig, error) {
	live := &MeshConfig{
		release: c.ReleaseNamespace, System: c.System.Model(),
		Objects: map[string]*configv1.MeshConfig{}, Served: map[string][]string{}, Routed: map[string]bool{},
	}
	for _, m := range c.MeshConfigs {
		spec, _, err := meshconfig.Parse(m.Spec)
		if err != nil {
			return nil, fmt.Errorf("parse the controller's MeshConfig for namespace %s: %w", m.Namespace, err)
		}
		live.Objects[m.Namespace] = MeshConfigObject(m.Namespace, spec)
	}
	for _, r := range resources {
		if r.Type == "Telemetry" && r.Scope == scope.Mesh().String() { // one for each managed namespace
			live.Served[r.Name] = append(live.Served[r.Name], r.Scope)
		}
		if r.Type == "RoutedPort" {
			live.Routed[r.Name] = true
		}
		if r.Type != "Listener" {
			continue
		}
		for _, o := range r.Origin {
			kind, namespace, _ := SplitObjectName(o)
			if kind == "Gateway" && !slices.Contains(live.Served[namespace], r.Scope) {
				live.Served[namespace] = append(live.Served[namespace], r.Scope)
			}
		}
	}
	return live, nil
}

// MeshConfigObject returns the MeshConfig object of a namespace, with no other metadata than its name.
func MeshConfigObject(namespace string, spec *configv1.MeshConfigSpec) *configv1.MeshConfig {
	return &configv1.MeshConfig{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: configv1.MeshConfigName}, Spec: spec}
}

// Namespaces returns the release namespace, followed in sorted order by every other namespace that has
// a MeshConfig or a Gateway, or that is in the mesh.
func (l *MeshConfig) Namespaces() []string {
	var out []string
	for n := range l.Objects {
		out = append(out, n)
	}
	for n := range l.Served {
		out = append(out, n)
	}
	slices.Sort(out)
	out = slices.DeleteFunc(slices.Compact(out), func(n string) bool { return n == l.release })
	return append([]string{l.release}, out...)
}

// Effective returns a namespace's configuration after inheritance.
func (l *MeshConfig) Effective(namespace string) meshconfig.Effective {
	return meshconfig.Resolve(l.System, l.Objects[l.release], l.Objects[namespace])
}

// Values returns the fields that each namespace's own MeshConfig sets, or all fields if effective is
// true.
func (l *MeshConfig) Values(namespaces []string, effective bool) []MeshValue {
	out := []MeshValue{}
	for _, n := range namespaces {
		for _, v := range l.Effective(n).Values() {
			if effective || v.From == n+"/"+configv1.MeshConfigName {
				out = append(out, MeshValue{n, v})
			}
		}
	}
	return out
}

// MeshDifference is the result of "config diff".
type MeshDifference struct {
	Changes []MeshChange `json:"changes"`
	Proxies []string     `json:"proxies"` // sorted IDs of the proxies whose configuration would change
}

// MeshChange is a field whose value or origin would change in one namespace.
type MeshChange struct {
	Namespace string           `json:"namespace"`
	Live      meshconfig.Named `json:"live"`
	File      meshconfig.Named `json:"file"`
}

// CompareMeshConfigs computes the effect of applying the given MeshConfigs.
func (i *Instance) CompareMeshConfigs(ctx context.Context, given map[string]*configv1.MeshConfig) (MeshDifference, error) {
	live, err := i.MeshConfig(ctx)
	if err != nil {
		return MeshDifference{}, err
	}
	var proxies []fleet.Proxy
	if err := i.Controller.Get(ctx, inspect.ProxiesPath, &proxies); err != nil {
		return MeshDifference{}, err
	}
	return live.compare(given, proxies), nil
}

func (l *MeshConfig) compare(given map[string]*configv1.MeshConfig, proxies []fleet.Proxy) MeshDifference {
	next := *l
	next.Objects = maps.Clone(l.Objects)
	maps.Copy(next.Objects, given)
	d := MeshDifference{Changes: []MeshChange{}, Proxies: []string{}}
	scopes := map[string]bool{}
	for _, n := range next.Namespaces() {
		before, after := l.Effective(n).Values(), next.Effective(n).Values()
		for f := range before {
			if before[f] == after[f] {
				continue
			}
			d.Changes = append(d.Changes, MeshChange{n, before[f], after[f]})
			if before[f].Value != after[f].Value {
				for _, s := range l.Served[n] {
					scopes[s] = true
				}
			}
		}
	}
	for _, p := range proxies {
		if scopes[p.ScopeName] {
			d.Proxies = append(d.Proxies, p.ID)
		}
	}
	slices.Sort(d.Proxies)
	return d
}
