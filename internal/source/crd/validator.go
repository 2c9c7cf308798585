// Package crd admits custom resources as a Kubernetes API server would. It prunes unknown fields,
// applies defaults, and checks the schema and its CEL rules. It embeds Aether's CRDs from charts/crds.
// The Gateway API CRDs come from their Go module; see [GatewayAPI].
//
// It does not handle metadata, version conversion, validation ratcheting or built-in types.
package crd

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"sync"

	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"

	"aether.io/aether/charts/crds"
)

// Validator admits objects against their CRDs. It compiles each schema on first use and is safe
// for concurrent use.
type Validator struct {
	versions map[schema.GroupVersionKind]func() (*version, error)
	served   map[schema.GroupKind][]string
}

// New returns the Validator of Aether's CRDs and those of the Gateway API. It returns ErrMissing if the latter
// are absent. A process loads them only once.
func New() (*Validator, error) { return loaded() }

var loaded = sync.OnceValues(load)

func load() (*Validator, error) {
	files, err := GatewayAPI()
	if err != nil {
		return nil, err
	}
	v, err := Own()
	if err != nil {
		return nil, err
	}
	if err := v.addAll(files, "."); err != nil {
		return nil, err
	}
	return v, nil
}

// Own loads only Aether's own CRDs.
func Own() (*Validator, error) {
	v := &Validator{
		versions: map[schema.GroupVersionKind]func() (*version, error){},
		served:   map[schema.GroupKind][]string{},
	}
	if err := v.addAll(crds.FS, crds.Dir); err != nil {
		return nil, err
	}
	return v, nil
}

// Served returns the sorted served versions of a kind, or nil if its CRD is not loaded.
func (v *Validator) Served(gk schema.GroupKind) []string { return v.served[gk] }

func (v *Validator) addAll(files fs.FS, dir string) error {
	names, err := fs.Glob(files, path.Join(dir, "*.yaml"))
	if err != nil {
		return err
	}
	for _, name := range names {
		data, err := fs.ReadFile(files, name)
		if err != nil {
			return err
		}
		if err := v.add(data); err != nil {
			return fmt.Errorf("read CRD %s: %w", name, err)
		}
	}
	return nil
}

func (v *Validator) add(data []byte) error {
	var external apiextensionsv1.CustomResourceDefinition
	if err := yaml.Unmarshal(data, &external); err != nil {
		return err
	}
	if external.Kind != "CustomResourceDefinition" {
		return nil // the Gateway API ships an admission policy with its CRDs
	}
	var in apiextensions.CustomResourceDefinition
	if err := apiextensionsv1.Convert_v1_CustomResourceDefinition_To_apiextensions_CustomResourceDefinition(&external, &in, nil); err != nil {
		return err
	}
	gk := schema.GroupKind{Group: in.Spec.Group, Kind: in.Spec.Names.Kind}
	for _, ver := range in.Spec.Versions {
		if !ver.Served && !IsAlphaRoute(gk.WithVersion(ver.Name)) {
			continue
		}
		// The conversion moves a schema shared by all versions to the spec level.
		props, sub := in.Spec.Validation, in.Spec.Subresources
		if ver.Schema != nil {
			props = ver.Schema
		}
		if ver.Subresources != nil {
			sub = ver.Subresources
		}
		if props == nil || props.OpenAPIV3Schema == nil {
			return fmt.Errorf("version %s has no schema", ver.Name)
		}
		addExperimentalFields(gk, props.OpenAPIV3Schema)
		hasStatus := sub != nil && sub.Status != nil
		v.versions[gk.WithVersion(ver.Name)] = sync.OnceValues(func() (*version, error) {
			return compile(props.OpenAPIV3Schema, hasStatus)
		})
		v.served[gk] = append(v.served[gk], ver.Name)
	}
	slices.Sort(v.served[gk])
	return nil
}
