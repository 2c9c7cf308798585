package manifest

import (
	"cmp"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/spelling"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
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
	if d.Kind == object.Ingress && group == formerIngressGroup { // it gets an error that names the object
		group = d.Resource.Group
	}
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
	case object.Ingress:
		return admitIngress
	case object.IngressClass:
		return admitIngressClass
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
		d.explain(d.Findings)
		return d
	}
	apiVersion, _ := d.content["apiVersion"].(string)
	name, _ := d.content["kind"].(string)
	for _, field := range []string{"apiVersion", "kind"} {
		if why := checkTypeField(d.content, field); why != "" {
			return reject(field, why)
		}
	}
	group := groupOf(apiVersion)
	k, ok := lookup(group, name)
	if !ok {
		if path, message := misnamed(group, name); path != "" {
			return reject(path, message)
		}
		d.Findings = append(d.Findings, Finding{
			Severity: Ignored, Message: fmt.Sprintf("%s %s is not a supported kind", apiVersion, name),
			UnsupportedKind: metav1.TypeMeta{APIVersion: apiVersion, Kind: name},
		})
		d.Foreign = foreign.Read(&unstructured.Unstructured{Object: d.content})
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

// checkTypeField returns what is wrong with a document's apiVersion or kind, or "".
func checkTypeField(content map[string]any, field string) string {
	value, _ := content[field].(string)
	if strings.ContainsFunc(value, isLookalike) || strings.TrimSpace(value) != value { // it would pass for an unrelated kind
		return fmt.Sprintf("%+q is not valid", value)
	}
	if value != "" {
		return ""
	}
	if typo := spelledLike(content, field); typo != "" && typo != field {
		return fmt.Sprintf("is required; the document has %+q instead", typo)
	}
	return "is required"
}

// maxGroupDistance is the largest edit distance at which a group counts as misspelled. It covers a
// missing "k8s.", as in gateway.networking.io.
const maxGroupDistance = 4

// misnamed detects a misspelled kind or group, and returns the field and a suggestion. It returns
// empty strings for unrelated kinds. Without this check, a typo would make the document ignored and so
// delete its object. A kind may differ by one typo only, because the names of route kinds are similar.
func misnamed(group, name string) (path, message string) {
	for _, k := range routing.Kinds() {
		// Many other projects reuse built-in names such as Service.
		distinctive := k.Resource.Group == gatewayv1.GroupName || k.Resource.Group == configv1.GroupName || k.Resource.Group == networkingv1.GroupName
		sameKind := string(k.Kind) == name
		nearGroup := distinctive && spelling.Distance(group, k.Resource.Group) <= maxGroupDistance || k.Kind == object.Ingress && group == ""
		switch {
		case k.Resource.Group == group && oneTypo(name, string(k.Kind)):
			return "kind", fmt.Sprintf("%s has no kind %q; did you mean %s?", cmp.Or(group, "the core API"), name, k.Kind)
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
