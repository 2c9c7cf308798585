//go:build component

package compat_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

const valuesSchema = "charts/aether/values.schema.json"

// schema is the part of a JSON or OpenAPI schema that defines names.
type schema struct {
	Ref                  string            `json:"$ref"`
	Defs                 map[string]schema `json:"$defs"`
	Type                 json.RawMessage   // a string or a list of strings
	AdditionalProperties json.RawMessage   // a schema or a boolean
	Enum                 []json.RawMessage
	Properties           map[string]schema
	Items                *schema
	AllOf, AnyOf, OneOf  []schema
}

// addSchema adds the path, type and enum values of every field in s.
func (n names) addSchema(path string, s schema, defs map[string]schema) {
	if s.Ref != "" {
		n.addSchema(path, defs[strings.TrimPrefix(s.Ref, "#/$defs/")], defs)
	} else {
		n.addf("%s %s", path, strings.ReplaceAll(string(s.Type), `"`, ""))
	}
	for _, value := range s.Enum {
		n.addf("%s = %s", path, value)
	}
	for name, property := range s.Properties {
		n.addSchema(path+"."+name, property, defs)
	}
	if s.Items != nil {
		n.addSchema(path+"[]", *s.Items, defs)
	}
	var values schema
	if json.Unmarshal(s.AdditionalProperties, &values) == nil {
		n.addSchema(path+".*", values, defs)
	}
	for _, part := range slices.Concat(s.AllOf, s.AnyOf, s.OneOf) {
		n.addSchema(path, part, defs)
	}
}

func readYAML[T any](t *testing.T, path string) (value T) {
	t.Helper()
	if err := yaml.Unmarshal(must(os.ReadFile(path))(t), &value); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return value
}

// helmValues extracts the chart's values from its schema. Helm rejects any other value.
func helmValues(t *testing.T, tr tree) names {
	found, s := names{}, readYAML[schema](t, filepath.Join(tr.root, valuesSchema))
	found.addSchema("values", s, s.Defs)
	return found
}

func crdFiles(t *testing.T, tr tree) []string {
	return must(filepath.Glob(filepath.Join(tr.root, "charts/crds/templates/*.yaml")))(t)
}

// crdFields extracts the resource names, printer columns and fields of the CRDs.
func crdFields(t *testing.T, tr tree) names {
	type crd struct {
		Spec struct {
			Group, Scope string
			Names        struct {
				Kind, Plural, Singular string
				ShortNames, Categories []string
			}
			Versions []struct {
				Name                     string
				AdditionalPrinterColumns []struct{ Name string }
				Schema                   struct{ OpenAPIV3Schema schema }
			}
		}
	}
	found := names{}
	for _, file := range crdFiles(t, tr) {
		spec := readYAML[crd](t, file).Spec
		kind := spec.Names.Kind
		for _, name := range slices.Concat([]string{spec.Names.Plural, spec.Names.Singular}, spec.Names.ShortNames, spec.Names.Categories) {
			found.addf("%s name %s.%s %s", kind, name, spec.Group, spec.Scope)
		}
		for _, v := range spec.Versions {
			found.addSchema(kind+"/"+v.Name, v.Schema.OpenAPIV3Schema, nil)
			for _, column := range v.AdditionalPrinterColumns {
				found.addf("%s/%s column %s", kind, v.Name, column.Name)
			}
		}
	}
	return found
}
