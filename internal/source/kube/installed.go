package kube

import (
	"maps"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/gatewayapi"
)

// experimentalGroup holds the Gateway API kinds whose names start with X.
const experimentalGroup = "gateway.networking.x-k8s.io"

func isGatewayAPI(crdName string) bool {
	_, group, _ := strings.Cut(crdName, ".")
	return group == gatewayv1.GroupName || group == experimentalGroup
}

// publish emits the description of the CRDs if it has changed.
func (d *crdWatcher) publish() {
	now := &gatewayapi.Installed{Releases: maps.Clone(d.releases), Fields: map[object.Kind][]string{}}
	for name, served := range d.served {
		if isGatewayAPI(name) {
			now.Fields[d.kinds[name][0].Name] = served.fields
		}
	}
	for _, kind := range routing.Kinds() {
		if _, served := d.served[kind.Resource.GroupResource().String()]; kind.SelectsPods() && !served {
			now.Unavailable = append(now.Unavailable, kind.Kind)
		}
	}
	if old := d.published; old != nil && slices.Equal(old.Unavailable, now.Unavailable) &&
		maps.Equal(old.Releases, now.Releases) && maps.EqualFunc(old.Fields, now.Fields, slices.Equal) {
		return
	}
	d.published = now
	d.batcher.add(0, "", "", []object.Change{{Key: gatewayapi.Key(), Object: now, Implied: true}}) // CRDs have no position
}

// schemaFields returns the fields of a CRD version in the notation of [gatewayapi.Feature], sorted.
func schemaFields(v *apiextensionsv1.CustomResourceDefinitionVersion) []string {
	var out []string
	var walk func(string, *apiextensionsv1.JSONSchemaProps)
	walk = func(path string, s *apiextensionsv1.JSONSchemaProps) {
		if s.Items != nil && s.Items.Schema != nil {
			walk(path, s.Items.Schema)
		}
		for _, value := range s.Enum {
			out = append(out, path+"="+string(value.Raw))
		}
		for name, property := range s.Properties {
			field := strings.TrimPrefix(path+"."+name, ".")
			out = append(out, field)
			if !slices.Contains(s.Required, name) {
				out = append(out, field+"?")
			}
			walk(field, &property)
		}
	}
	if v.Schema != nil && v.Schema.OpenAPIV3Schema != nil {
		walk("", v.Schema.OpenAPIV3Schema)
	}
	slices.Sort(out)
	return out
}
