package manifest

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/spelling"
	"aether.io/aether/internal/routing"
)

// kind describes how to decode one kind.
type kind struct {
	object.Descriptor
	// admit defaults and validates a built-in type. It is nil for custom resources, which use their
	// CRD.
	admit func(object.Object) []Finding
}

// lookup returns the supported kind with the given API group and name.
func lookup(group, name string) (kind, bool) {
	d, ok := routing.Describe(object.Kind(name))
	if !ok || d.Resource.Group != group {
		return kind{}, false
	}
	return kind{Descriptor: d, admit: builtinAdmitter(d.Kind)}, true
}

// builtinAdmitter returns the admission function of a built-in kind, or nil for a custom resource.
func builtinAdmitter(k object.Kind) func(object.Object) []Finding {
	switch k {
	case object.Namespace:
		return admitNamespace
	case object.Service:
		return admitService
	case object.Secret:
		return admitSecret
	case object.ConfigMap:
		return admitConfigMap
	case object.EndpointSlice:
		return admitEndpointSlice
	default:
		return nil
	}
}

// groupOf returns the API group of an apiVersion, or "" for the core group.
func groupOf(apiVersion string) string {
	if group, _, ok := strings.Cut(apiVersion, "/"); ok {
		return group
	}
	return ""
}

// identify sets the document's Key, or adds a finding that explains why it has none.
func identify(d Document) Document {
	reject := func(path, message string) Document {
		d.Findings = append(d.Findings, Finding{Severity: Refused, Path: path, Message: message})
		return d
	}
	apiVersion, _ := d.content["apiVersion"].(string)
	name, _ := d.content["kind"].(string)
	if apiVersion == "" {
		d.Nameless = d.content["apiVersion"] == nil && d.content["kind"] == nil
		return reject("apiVersion", "is required")
	}
	if name == "" {
		return reject("kind", "is required")
	}
	group := groupOf(apiVersion)
	k, ok := lookup(group, name)
	if !ok {
		if path, message := misnamed(group, name); path != "" {
			return reject(path, message)
		}
		d.Findings = append(d.Findings, Finding{Severity: Ignored, Message: fmt.Sprintf("%s %s is not a supported kind", apiVersion, name)})
		return d
	}
	meta, ok := d.content["metadata"].(map[string]any)
	if !ok {
		return reject("metadata", "is required and must be an object")
	}
	key := object.Key{Kind: k.Kind}
	if key.Name, ok = meta["name"].(string); !ok || key.Name == "" {
		return reject("metadata.name", "is required and must be a string (generateName is not supported in files)")
	}
	if key.Namespace, ok = meta["namespace"].(string); !ok && meta["namespace"] != nil {
		return reject("metadata.namespace", "must be a string")
	}
	switch {
	case !k.Kind.Namespaced() && key.Namespace != "":
		d.Findings = append(d.Findings, Finding{Severity: Warning, Path: "metadata.namespace", Message: fmt.Sprintf("is dropped because a %s is cluster-scoped", k.Kind)})
		key.Namespace = ""
	case k.Kind.Namespaced() && key.Namespace == "":
		key.Namespace = corev1.NamespaceDefault
	}
	d.Key = key
	return d
}

// maxGroupDistance is the largest edit distance at which a group counts as misspelled. It covers a
// missing "k8s.", as in gateway.networking.io.
const maxGroupDistance = 4

// misnamed detects a misspelled kind or group, and returns the field and a suggestion. It returns
// empty strings for unrelated kinds. Without this check, a typo would make the document ignored and so
// delete its object. A kind may differ by case and by one letter only, so that TCPRoute is not
// mistaken for HTTPRoute.
func misnamed(group, name string) (path, message string) {
	for _, k := range routing.Kinds() {
		if k.Resource.Group != gatewayv1.GroupName && k.Resource.Group != configv1.GroupName {
			continue // many other projects reuse built-in names such as Service
		}
		sameKind := string(k.Kind) == name
		nearGroup := spelling.Distance(group, k.Resource.Group) <= maxGroupDistance
		switch {
		case k.Resource.Group == group && spelling.Distance(string(k.Kind), name) <= 1:
			return "kind", fmt.Sprintf("%s has no kind %q; did you mean %s?", group, name, k.Kind)
		case sameKind && nearGroup:
			return "apiVersion", fmt.Sprintf("group %q has no kind %s; did you mean %s/v1?", group, name, k.Resource.Group)
		}
	}
	return "", ""
}

// gvk returns the type of decoded objects, regardless of the version in the manifest.
func (k kind) gvk() schema.GroupVersionKind {
	return k.Resource.GroupVersion().WithKind(string(k.Kind))
}
