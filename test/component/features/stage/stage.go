// Package stage prepares an example's manifests for the controller. It makes the only changes between
// the example as written and as run:
//
//   - EndpointSlice ports are replaced with the backends' actual ports.
//   - routeScopes is set for every GatewayClass, adding GatewayParameters if needed.
//   - Objects in a request's Without list are removed.
//   - The generated Secrets and ConfigMaps are added.
//   - A ConfigMap with a serial number is added, so that the controller reports a change even if
//     nothing else differs.
package stage

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"

	"aether.io/aether/test/component/features/example"
)

// parameters is the name of the GatewayParameters that are added.
const parameters = "route-scopes-of-the-test"

// Object is an unstructured object from a manifest.
type Object map[string]any

// Key returns Kind/namespace/name, or Kind/name for a cluster-scoped object.
func (o Object) Key() string {
	kind, _ := o["kind"].(string)
	name, _ := at(o, "metadata", "name").(string)
	if kind == "GatewayClass" || kind == "Namespace" {
		return kind + "/" + name
	}
	namespace, ok := at(o, "metadata", "namespace").(string)
	if !ok {
		namespace = "default"
	}
	return kind + "/" + namespace + "/" + name
}

// Kind returns the object's kind.
func (o Object) Kind() string { kind, _ := o["kind"].(string); return kind }

// Objects reads the example's manifests.
func Objects(e *example.Example) ([]Object, error) {
	var out []Object
	for _, name := range slices.Sorted(maps.Keys(e.Manifests)) {
		r := utilyaml.NewYAMLReader(bufio.NewReader(strings.NewReader(e.Manifests[name])))
		for {
			text, err := r.Read()
			if errors.Is(err, io.EOF) {
				break
			}
			var o Object
			if err == nil {
				err = yaml.UnmarshalStrict(text, &o)
			}
			if err != nil {
				return nil, fmt.Errorf("%s/%s: %w", e.Name, name, err)
			}
			if len(o) > 0 {
				out = append(out, o)
			}
		}
	}
	return out, nil
}

// Endpoint is the address on which a backend must listen.
type Endpoint struct {
	Slice   string // name of the EndpointSlice
	Address string
	Port    int
}

// Endpoints returns the first address of each EndpointSlice, once per port. It skips slices without
// endpoints.
func Endpoints(objects []Object) []Endpoint {
	var out []Endpoint
	for _, o := range objects {
		endpoints, _ := o["endpoints"].([]any)
		if o.Kind() != "EndpointSlice" || len(endpoints) == 0 {
			continue
		}
		name, _ := at(o, "metadata", "name").(string)
		first, _ := endpoints[0].(map[string]any)
		addresses, _ := first["addresses"].([]any)
		if len(addresses) == 0 {
			continue
		}
		address, _ := addresses[0].(string)
		for _, p := range ports(o) {
			if n, ok := p["port"].(float64); ok {
				out = append(out, Endpoint{Slice: name, Address: address, Port: int(n)})
			}
		}
	}
	return out
}

// Change describes how to modify an example's manifests.
type Change struct {
	Scopes  string      // routeScopes value; empty leaves it unchanged
	Ports   map[int]int // maps EndpointSlice ports to actual ports
	Without []string    // keys of objects to remove
	Serial  int
}

// Text applies the change and returns all objects as one YAML stream.
func Text(objects []Object, made []Object, c Change) (string, error) {
	all := slices.Concat(objects, made)
	for _, key := range c.Without {
		if !slices.ContainsFunc(all, func(o Object) bool { return o.Key() == key }) {
			return "", fmt.Errorf("without: the example has no object %s", key)
		}
	}
	added := []Object{{
		"apiVersion": "v1", "kind": "ConfigMap", "metadata": map[string]any{"name": "serial-of-the-test"},
		"data": map[string]any{"serial": strconv.Itoa(c.Serial)},
	}}
	if c.Scopes != "" {
		added = append(added, Object{
			"apiVersion": "config.aether.io/v1", "kind": "GatewayParameters", "metadata": map[string]any{"name": parameters},
			"spec": map[string]any{"routeScopes": c.Scopes},
		})
	}
	var out bytes.Buffer
	for _, o := range append(added, all...) {
		if slices.Contains(c.Without, o.Key()) {
			continue
		}
		o, err := change(o, c)
		if err != nil {
			return "", err
		}
		text, err := yaml.Marshal(o)
		if err != nil {
			return "", err
		}
		out.WriteString("---\n")
		out.Write(text)
	}
	return out.String(), nil
}

// change returns a copy of the object with c applied.
func change(o Object, c Change) (Object, error) {
	text, err := yaml.Marshal(o)
	if err != nil {
		return nil, err
	}
	var next Object
	if err := yaml.Unmarshal(text, &next); err != nil {
		return nil, err
	}
	switch next.Kind() {
	case "EndpointSlice":
		for _, p := range ports(next) {
			if n, ok := p["port"].(float64); ok && c.Ports[int(n)] != 0 {
				p["port"] = c.Ports[int(n)]
			}
		}
	case "GatewayClass":
		spec, ok := next["spec"].(map[string]any)
		if ok && c.Scopes != "" && spec["parametersRef"] == nil {
			spec["parametersRef"] = map[string]any{"group": "config.aether.io", "kind": "GatewayParameters", "name": parameters, "namespace": "default"}
		}
	case "GatewayParameters":
		if spec, ok := next["spec"].(map[string]any); ok && c.Scopes != "" {
			spec["routeScopes"] = c.Scopes
		}
	}
	return next, nil
}

func ports(o Object) []map[string]any {
	var out []map[string]any
	list, _ := o["ports"].([]any)
	for _, p := range list {
		if m, ok := p.(map[string]any); ok {
			out = append(out, m)
		}
	}
	return out
}

// at returns the value at a field path, or nil if it does not exist.
func at(o Object, path ...string) any {
	var v any = map[string]any(o)
	for _, name := range path {
		m, ok := v.(map[string]any)
		if !ok {
			return nil
		}
		v = m[name]
	}
	return v
}
