package loader

import (
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
)

// CRDs returns the collection of CustomResourceDefinitions.
func CRDs() Collection {
	return Collection{Kind: foreign.CRDKind, Path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"}
}

// ForeignCollections returns the collections of the unsupported kinds that can target Gateways and
// routes or belong to a [foreign.Product], given a cluster's CRDs. Each kind is qualified by its group.
func ForeignCollections(crds []json.RawMessage) ([]Collection, error) {
	var out []Collection
	for _, item := range crds {
		var crd apiextensionsv1.CustomResourceDefinition
		if err := json.Unmarshal(item, &crd); err != nil {
			return nil, fmt.Errorf("decode a CRD from the API server: %w", err)
		}
		group, names := crd.Spec.Group, crd.Spec.Names
		if d, ok := routing.Describe(object.Kind(names.Kind)); ok && d.Resource.Group == group {
			continue
		}
		version := ""
		for _, v := range crd.Spec.Versions {
			if v.Served && (foreign.ProductOf(group) != "" || hasTargets(names.Kind, v.Schema)) && (version == "" || v.Storage) { // the stored version needs no conversion webhook
				version = v.Name
			}
		}
		if version != "" {
			out = append(out, Collection{Kind: object.Kind(names.Kind + "." + group), Path: path.Join("/apis", group, version, names.Plural)})
		}
	}
	return out, nil
}

// hasTargets reports whether a kind's spec has a target field. Without a schema, its name decides.
func hasTargets(kind string, schema *apiextensionsv1.CustomResourceValidation) bool {
	var fields map[string]apiextensionsv1.JSONSchemaProps
	if schema != nil && schema.OpenAPIV3Schema != nil {
		fields = schema.OpenAPIV3Schema.Properties["spec"].Properties
	}
	if len(fields) == 0 {
		return strings.HasSuffix(kind, "Policy") || strings.HasSuffix(kind, "Route")
	}
	return slices.ContainsFunc(foreign.Fields(), func(name string) bool { _, ok := fields[name]; return ok })
}

// Foreign converts the items of a collection from [ForeignCollections]. It omits those that [foreign.Read] does.
func Foreign(items []json.RawMessage) ([]analyze.Document, error) {
	var out []analyze.Document
	for _, item := range items {
		var u unstructured.Unstructured
		if err := u.UnmarshalJSON(item); err != nil {
			return nil, fmt.Errorf("decode an object from the API server: %w", err)
		}
		if o := foreign.Read(&u); o != nil {
			out = append(out, analyze.Document{Foreign: o})
		}
	}
	return out, nil
}
