package envoygateway

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	gatewayv1beta1 "sigs.k8s.io/gateway-api/apis/v1beta1"

	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// reference names a Secret, ConfigMap, Service or Backend.
type reference struct {
	Group     string      `json:"group"`
	Kind      object.Kind `json:"kind"`
	Namespace string      `json:"namespace"`
	Name      string      `json:"name"`

	// From is the namespace of the object that has the reference. applyDefaults sets it.
	From string `json:"$from"`
}

func (r reference) name() key.Name {
	return key.Name{Namespace: cmp.Or(r.Namespace, r.From), Name: r.Name}
}

// granted reports whether the input lets an object refer to another. The result gets a ReferenceGrant only in place
// of such a permission.
func (c *converter) granted(from, to object.Key) bool {
	if from.Namespace == to.Namespace {
		return true
	}
	grants := migrate.All[*gatewayv1.ReferenceGrant](c.Conversion)
	for _, g := range migrate.All[*gatewayv1beta1.ReferenceGrant](c.Conversion) {
		grants = append(grants, (*gatewayv1.ReferenceGrant)(g))
	}
	allowsFrom := func(f gatewayv1.ReferenceGrantFrom) bool {
		return f.Group == groupOf(from.Kind) && object.Kind(f.Kind) == from.Kind && string(f.Namespace) == from.Namespace
	}
	allowsTo := func(t gatewayv1.ReferenceGrantTo) bool {
		return t.Group == groupOf(to.Kind) && object.Kind(t.Kind) == to.Kind && (t.Name == nil || string(*t.Name) == to.Name)
	}
	return slices.ContainsFunc(grants, func(g *gatewayv1.ReferenceGrant) bool {
		return g.Namespace == to.Namespace && slices.ContainsFunc(g.Spec.From, allowsFrom) && slices.ContainsFunc(g.Spec.To, allowsTo)
	})
}

func groupOf(kind object.Kind) gatewayv1.Group {
	switch {
	case kind == object.Service, kind == object.Secret, kind == object.ConfigMap:
		return ""
	case kind == "Backend", strings.HasSuffix(string(kind), "Policy"):
		return group
	}
	return gatewayv1.GroupName
}

// content is a text, or a reference to the ConfigMap that holds it.
type content struct {
	Type     string     `json:"type"`
	Inline   *string    `json:"inline"`
	ValueRef *reference `json:"valueRef"`
}

// text returns the content. Like Envoy Gateway, it accepts a ConfigMap's only entry under any name.
func (c *converter) text(in content, entry string) (string, error) {
	if in.ValueRef == nil {
		return ptr.Deref(in.Inline, ""), nil
	}
	name := key.Name{Namespace: in.ValueRef.From, Name: in.ValueRef.Name}
	configMap, err := c.ConfigMap(name)
	if err != nil {
		return "", err
	}
	if configMap == nil {
		return "", fmt.Errorf("the input lacks ConfigMap %s; add it", name)
	}
	for have, text := range configMap.Data {
		if have == entry || len(configMap.Data) == 1 {
			return text, nil
		}
	}
	return "", fmt.Errorf("the entry %s is missing from ConfigMap %s", entry, name)
}
