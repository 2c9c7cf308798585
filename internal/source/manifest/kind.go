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

// kind is how one kind is read.
type kind struct {
	object.Descriptor
	// defaults and validates a core type after decoding; nil for a custom resource,
	// which its definition defaults and validates.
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

// groupOf is the API group of an apiVersion; the core group has no name.
func groupOf(apiVersion string) string {
	if group, _, ok := strings.Cut(apiVersion, "/"); ok {
		return group
	}
	return ""
}

// identify sets Key, or the findings that say why there is none.
func identify(d Document) Document {
	refuse := func(path, message string) Document {
		d.Findings = append(d.Findings, Finding{Severity: Refused, Path: path, Message: message})
		return d
	}
	apiVersion, _ := d.content["apiVersion"].(string)
	name, _ := d.content["kind"].(string)
	if apiVersion == "" {
		d.Nameless = d.content["apiVersion"] == nil && d.content["kind"] == nil
		return refuse("apiVersion", "is required")
	}
	if name == "" {
		return refuse("kind", "is required")
	}
	group := groupOf(apiVersion)
	k, ok := lookup(group, name)
	if !ok {
		if path, message := misnamed(group, name); path != "" {
			return refuse(path, message)
		}
		d.Findings = append(d.Findings, Finding{Severity: Ignored, Message: fmt.Sprintf("%s %s is not a kind that is read", apiVersion, name)})
		return d
	}
	meta, ok := d.content["metadata"].(map[string]any)
	if !ok {
		return refuse("metadata", "is required and is an object")
	}
	key := object.Key{Kind: k.Kind}
	if key.Name, ok = meta["name"].(string); !ok || key.Name == "" {
		return refuse("metadata.name", "is required and is a string (generateName is not for files)")
	}
	if key.Namespace, ok = meta["namespace"].(string); !ok && meta["namespace"] != nil {
		return refuse("metadata.namespace", "is a string")
	}
	switch {
	case !k.Kind.Namespaced() && key.Namespace != "":
		d.Findings = append(d.Findings, Finding{Severity: Warning, Path: "metadata.namespace", Message: fmt.Sprintf("is dropped: a %s is not in a namespace", k.Kind)})
		key.Namespace = ""
	case k.Kind.Namespaced() && key.Namespace == "":
		key.Namespace = corev1.NamespaceDefault
	}
	d.Key = key
	return d
}

// maxGroupDistance is how many letters a group may differ in from the one that is meant: a part
// of its name may be missing (gateway.networking.io).
const maxGroupDistance = 4

// misnamed says which kind is meant where a name is almost that of one that is read, and where
// in the document; nothing if it is another program's. What was meant to be read and is not
// would otherwise be taken for an object that is gone. Names of kinds may differ by a letter,
// and by letter case: TCPRoute is no misspelt HTTPRoute.
func misnamed(group, name string) (path, message string) {
	for _, k := range routing.Kinds() {
		if k.Resource.Group != gatewayv1.GroupName && k.Resource.Group != configv1.GroupName {
			continue // so many things are called like a Service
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

// gvk is the type that comes out, whichever served version came in.
func (k kind) gvk() schema.GroupVersionKind {
	return k.Resource.GroupVersion().WithKind(string(k.Kind))
}
