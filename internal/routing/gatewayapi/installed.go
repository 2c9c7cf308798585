// Package gatewayapi describes the Gateway API CRDs of a cluster: their releases, kinds and fields.
// The Kubernetes source supplies the description, and the routing graph derives statuses from it.
package gatewayapi

import (
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/features"

	"aether.io/aether/internal/model/object"
)

// Key returns the key of the only [Installed] object. Its kind is internal.
func Key() object.Key { return object.Key{Kind: "GatewayAPI", Name: "installed"} }

// Installed describes the CRDs of a cluster. A nil *Installed stands for the release that Aether is
// built with, against which manifest files are validated.
type Installed struct {
	metav1.TypeMeta
	metav1.ObjectMeta
	// Releases holds the bundle-version annotation of every Gateway API CRD, or "", by CRD name.
	Releases map[string]string
	// Fields holds the fields of each kind that can be read, in the notation of [Feature.Field].
	Fields map[object.Kind][]string
	// Unavailable lists the kinds that select pods and whose CRD is missing or unusable, sorted.
	Unavailable []object.Kind
}

// DeepCopyObject implements runtime.Object.
func (i *Installed) DeepCopyObject() runtime.Object {
	out := &Installed{TypeMeta: i.TypeMeta, ObjectMeta: *i.DeepCopy(), Releases: maps.Clone(i.Releases), Fields: maps.Clone(i.Fields), Unavailable: slices.Clone(i.Unavailable)}
	for kind, fields := range out.Fields {
		out.Fields[kind] = slices.Clone(fields)
	}
	return out
}

// Has reports whether a kind is installed and, unless field is empty, has that field.
func (i *Installed) Has(kind object.Kind, field string) bool {
	if i == nil {
		return true
	}
	fields, installed := i.Fields[kind]
	return installed && (field == "" || slices.Contains(fields, field))
}

// Feature is a conformance feature and the part of the API that it needs.
type Feature struct {
	Name features.FeatureName
	Kind object.Kind
	// Field is a path without list indexes, such as spec.rules.name. The suffix =value requires a value
	// of an enum, and the suffix ? requires the field to be optional. Field is empty if every supported
	// release of the kind has the feature.
	Field string
	// Dedicated means that only a GatewayClass with dedicated proxies has the feature.
	Dedicated bool
	// Since and Until are the first and last minor release that define the name. 0 means no bound.
	Since, Until uint
}

// Available returns the features that the installed CRDs can express, in the given order. dedicated
// reports whether the GatewayClass has dedicated proxies.
func (i *Installed) Available(all []Feature, dedicated bool) []gatewayv1.SupportedFeature {
	var out []gatewayv1.SupportedFeature
	minor := i.minor()
	for _, f := range all {
		if minor < f.Since || f.Until != 0 && minor > f.Until {
			continue
		}
		if i.Has(f.Kind, f.Field) && (dedicated || !f.Dedicated) {
			out = append(out, gatewayv1.SupportedFeature{Name: gatewayv1.FeatureName(f.Name)})
		}
	}
	return out
}
