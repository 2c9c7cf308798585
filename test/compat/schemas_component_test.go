//go:build component

package compat_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"aether.io/aether/test/framework/must"
)

const (
	valuesSchema = "charts/aether/values.schema.json"
	valuesFile   = "charts/aether/values.yaml"
	alertsFile   = "charts/aether/files/alerts.yaml"
)

// schema is the part of a JSON or OpenAPI schema that defines names.
type schema struct {
	Ref                  string            `json:"$ref"`
	Defs                 map[string]schema `json:"$defs"`
	Type                 json.RawMessage   // a string or a list of strings
	AdditionalProperties json.RawMessage   // a schema or a boolean
	Default              json.RawMessage
	Enum                 []json.RawMessage
	Properties           map[string]schema
	Items                *schema
	AllOf, AnyOf, OneOf  []schema
}

// addSchema adds the path, type, default and enum values of every field in s.
func (n names) addSchema(path string, s schema, defs map[string]schema) {
	if s.Ref != "" {
		n.addSchema(path, defs[strings.TrimPrefix(s.Ref, "#/$defs/")], defs)
	} else {
		n.addf("%s %s", path, strings.ReplaceAll(string(s.Type), `"`, ""))
	}
	if s.Default != nil {
		n.addf("%s default %s", path, s.Default)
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
	if err := yaml.Unmarshal(must.Get(os.ReadFile(path))(t), &value); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return value
}

var alertName = regexp.MustCompile(`(?m)^- alert: (\w+)$`)

// addDefaults adds each value of a values file that is not an object.
func (n names) addDefaults(path string, value json.RawMessage) {
	var object map[string]json.RawMessage
	if json.Unmarshal(value, &object) != nil || object == nil {
		n.addf("%s default %s", path, value)
	}
	for key, value := range object {
		n.addDefaults(path+"."+key, value)
	}
}

// helmValues extracts the chart's values from its schema, because Helm rejects any other value. It adds
// their defaults, and the alerts that disabledAlerts can name.
func helmValues(t *testing.T, tr tree) names {
	found, s := names{}, readYAML[schema](t, filepath.Join(tr.root, valuesSchema))
	found.addSchema("values", s, s.Defs)
	defaults := readYAML[map[string]json.RawMessage](t, filepath.Join(tr.root, valuesFile))
	delete(defaults, "images") // each release has its own
	for key, value := range defaults {
		found.addDefaults("values."+key, value)
	}
	if tr.since("0.2.0") {
		for _, m := range alertName.FindAllSubmatch(must.Get(os.ReadFile(filepath.Join(tr.root, alertsFile)))(t), -1) {
			found.addf("alert %s", m[1])
		}
	}
	return found
}

func crdFiles(t *testing.T, tr tree) []string {
	return must.Get(filepath.Glob(filepath.Join(tr.root, "charts/crds/templates/*.yaml")))(t)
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
