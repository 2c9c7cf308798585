package check

import (
	"maps"
	"path"
	"slices"
	"strings"

	"k8s.io/apiextensions-apiserver/pkg/apihelpers"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/util/version"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/consts"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/charts/crds"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/gatewayapi"
)

// oldestKubernetes is the chart's kubeVersion.
const oldestKubernetes = "1.30"

func checkKubernetes(f *facts, v *verdict) {
	got, err := version.ParseGeneric(f.version)
	if v.known(err) && got.LessThan(version.MustParseGeneric(oldestKubernetes)) {
		v.fail("the API server runs Kubernetes %s", f.version).fix("upgrade the cluster to Kubernetes %s or newer", oldestKubernetes)
	}
	v.ok("the API server runs Kubernetes %s", f.version)
}

// customKinds returns the kinds that Aether reads and that need a CRD.
func customKinds() []object.Descriptor {
	return append(kindsOf(gatewayv1.GroupName), kindsOf(configv1.GroupVersion().Group)...)
}

func kindsOf(group string) []object.Descriptor {
	return slice.Filter(routing.Kinds(), func(d object.Descriptor) bool { return d.Resource.Group == group })
}

func crdName(d object.Descriptor) string { return d.Resource.GroupResource().String() }

// unusable returns why a kind cannot be read through a CRD, which may be nil, or "".
func unusable(d object.Descriptor, crd *apiextensionsv1.CustomResourceDefinition) string {
	switch {
	case crd == nil:
		return "not installed"
	case crd.DeletionTimestamp != nil:
		return "being deleted"
	case !slices.ContainsFunc(d.Versions(), func(name string) bool { return apihelpers.HasServedCRDVersion(crd, name) }):
		return "does not serve version " + strings.Join(d.Versions(), " or ")
	case !apihelpers.IsCRDConditionTrue(crd, apiextensionsv1.Established):
		return "not established"
	}
	return ""
}

func checkGatewayAPI(f *facts, v *verdict) {
	if !v.known(f.crds.err) {
		return
	}
	fix := "install the CRDs of Gateway API " + gatewayapi.SupportedRange() + " (docs/operations/install.md)"
	releases := map[string]bool{}
	var absent []string
	for _, d := range kindsOf(gatewayv1.GroupName) {
		crd, name := f.crds.value[crdName(d)], "CRD "+crdName(d)
		switch why := unusable(d, crd); {
		case why != "" && d.Optional:
			absent = append(absent, string(d.Kind))
		case why != "":
			v.fail("%s", why).about(name).fix("%s", fix)
		default:
			release := crd.Annotations[consts.BundleVersionAnnotation]
			if releases[release] = true; !gatewayapi.Supported(release) {
				v.warn("Gateway API release %q is not supported", release).about(name).fix("%s", fix)
			}
		}
	}
	v.ok("Gateway API %s", strings.Join(slices.Sorted(maps.Keys(releases)), ", "))
	if len(absent) > 0 {
		v.summary += ", without the optional kinds " + some(absent)
	}
}

func checkAetherCRDs(f *facts, v *verdict) {
	if !v.known(f.crds.err) {
		return
	}
	const fix = "helm upgrade --install aether-crds charts/crds --namespace %s --create-namespace"
	for _, d := range kindsOf(configv1.GroupVersion().Group) {
		crd, name := f.crds.value[crdName(d)], "CRD "+crdName(d)
		if why := unusable(d, crd); why != "" {
			result := Failed
			if crd == nil && (f.pre || d.Optional) { // before an installation, installing them is the next step
				result = Warning
			}
			v.add(result, "%s", why).about(name).fix(fix, f.namespace)
			continue
		}
		own, err := embeddedCRD(d)
		if !v.known(err) {
			continue
		}
		if missing := missingFields("", schemaOf(own, d), schemaOf(crd, d)); len(missing) > 0 {
			v.warn("is older than aetherctl and lacks %s", some(missing)).about(name).fix(fix, f.namespace)
		}
	}
	v.ok("the CRDs of %s have all fields that aetherctl knows", configv1.GroupVersion())
}

func embeddedCRD(d object.Descriptor) (*apiextensionsv1.CustomResourceDefinition, error) {
	text, err := crds.FS.ReadFile(path.Join(crds.Dir, d.Resource.Group+"_"+d.Resource.Resource+".yaml"))
	if err != nil {
		return nil, err
	}
	var crd apiextensionsv1.CustomResourceDefinition
	return &crd, yaml.Unmarshal(text, &crd)
}

// schemaOf returns the schema of the version that Aether reads, or an empty schema.
func schemaOf(crd *apiextensionsv1.CustomResourceDefinition, d object.Descriptor) apiextensionsv1.JSONSchemaProps {
	s, err := apihelpers.GetSchemaForVersion(crd, d.Resource.Version)
	if err != nil || s == nil || s.OpenAPIV3Schema == nil {
		return apiextensionsv1.JSONSchemaProps{}
	}
	return *s.OpenAPIV3Schema
}

// missingFields returns the paths of the fields that want has and got lacks.
func missingFields(prefix string, want, got apiextensionsv1.JSONSchemaProps) []string {
	if want.Items != nil && want.Items.Schema != nil && got.Items != nil && got.Items.Schema != nil {
		return missingFields(prefix, *want.Items.Schema, *got.Items.Schema)
	}
	var out []string
	for _, name := range slices.Sorted(maps.Keys(want.Properties)) {
		if field, has := got.Properties[name]; has {
			out = append(out, missingFields(prefix+name+".", want.Properties[name], field)...)
		} else {
			out = append(out, prefix+name)
		}
	}
	return out
}
