package ingress

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// ClassAnnotation selects the class of an Ingress that has no ingressClassName.
const ClassAnnotation = "kubernetes.io/ingress.class"

// ClassName returns the class that an Ingress names, or "".
func ClassName(o *networkingv1.Ingress) string {
	return cmp.Or(ptr.Deref(o.Spec.IngressClassName, ""), o.Annotations[ClassAnnotation])
}

// classClaim is the offer of an IngressClass to serve the Ingresses that name a class.
type classClaim struct {
	class   *expansion.Class
	own     bool // the name is the class's own, or it is the default class
	created int64
}

// indexClass reads an IngressClass of this controller, and indexes it by the names that it serves.
func (in *Ingresses) indexClass(c *incremental.Node, n key.Name) none {
	o, exists := store.Get[*networkingv1.IngressClass](in.entries, c, n.Object(object.IngressClass))
	if !exists || o.Spec.Controller != configv1.IngressControllerName {
		return none{}
	}
	class := &expansion.Class{Name: n.Name}
	if why := in.readParameters(c, class, o.Spec.Parameters); why != "" {
		class.Invalid = fmt.Sprintf("IngressClass %s: %s", n.Name, why)
	}
	if class.Spec.Dialect == configv1.IngressDialectNginx {
		in.dialects.Put(c, class.Gateway(), n.Name, none{})
		in.byParameters.Put(c, class.Parameters, n.Name, class)
	}
	claims := map[string]bool{}
	for _, name := range class.Spec.AdditionalClasses {
		claims[name] = false
	}
	if isDefault := o.Annotations[networkingv1.AnnotationIsDefaultIngressClass] == "true"; isDefault || class.Spec.ServeWithoutClass {
		claims[""] = isDefault
	}
	claims[n.Name] = true
	for name, own := range claims {
		in.claims.Put(c, name, n.Name, classClaim{class, own, o.CreationTimestamp.Unix()})
	}
	return none{}
}

// readParameters fills in a class's parameters, or returns why it cannot.
func (in *Ingresses) readParameters(c *incremental.Node, class *expansion.Class, ref *networkingv1.IngressClassParametersReference) string {
	const kind = configv1.KindIngressParameters
	switch {
	case ref == nil || ptr.Deref(ref.APIGroup, "") != configv1.GroupName || ref.Kind != kind:
		return fmt.Sprintf("spec.parameters must name %s of the group %s", kind, configv1.GroupName)
	case ptr.Deref(ref.Namespace, "") == "":
		return "spec.parameters needs scope: Namespace and a namespace"
	}
	class.Parameters = key.Name{Namespace: *ref.Namespace, Name: ref.Name}
	k := class.Parameters.Object(object.IngressParameters)
	o, exists := store.Get[*configv1.IngressParameters](in.entries, c, k)
	switch rejection := in.entries.Rejection(c, k); {
	case exists:
		return in.applyParameters(c, class, o.Spec)
	case rejection != "":
		return fmt.Sprintf("%s %s is invalid: %s", kind, class.Parameters, rejection)
	}
	return fmt.Sprintf("%s %s does not exist", kind, class.Parameters)
}

// applyParameters is the part of readParameters for an object that exists.
func (in *Ingresses) applyParameters(c *incremental.Node, class *expansion.Class, spec configv1.IngressParametersSpec) string {
	if _, err := metav1.LabelSelectorAsSelector(spec.NamespaceSelector); err != nil {
		return fmt.Sprintf("%s %s: spec.namespaceSelector: %v", object.IngressParameters, class.Parameters, err)
	}
	class.Spec = spec
	if b, exists := class.DefaultBackend(); exists {
		class.Ungranted = !in.entries.GrantedToGroup(c, configv1.GroupName, object.IngressParameters, class.Parameters.Namespace, object.Service, b.Service)
	}
	return ""
}

// selects reports whether a class serves a namespace. While the Namespace is unknown, only its name can select it.
func (in *Ingresses) selects(c *incremental.Node, class *expansion.Class, namespace string) bool {
	if class.Spec.NamespaceSelector == nil {
		return true
	}
	selector, _ := metav1.LabelSelectorAsSelector(class.Spec.NamespaceSelector) // applyParameters has checked it
	name := labels.Set{corev1.LabelMetadataName: namespace}
	if o, exists := store.Get[*corev1.Namespace](in.entries, c, object.Key{Kind: object.Namespace, Name: namespace}); exists {
		return selector.Matches(labels.Merge(o.Labels, name))
	}
	requirements, _ := selector.Requirements()
	return selector.Matches(name) && !slices.ContainsFunc(requirements, func(r labels.Requirement) bool { return !name.Has(r.Key()) })
}

// ClassNamed returns the class that serves a class name in the namespaces that it selects, or nil.
func (in *Ingresses) ClassNamed(c *incremental.Node, name string) *expansion.Class {
	return in.class.Get(c, name)
}

// selectClass returns the class that serves a name: the one that has it, or else the oldest that lists it.
func (in *Ingresses) selectClass(c *incremental.Node, name string) *expansion.Class {
	var claims []classClaim
	for _, claim := range in.claims.Each(c, name) {
		claims = append(claims, claim)
	}
	if len(claims) == 0 {
		return nil
	}
	listed := func(c classClaim) int {
		if c.own {
			return 0
		}
		return 1
	}
	return slices.MinFunc(claims, func(a, b classClaim) int {
		return cmp.Or(cmp.Compare(listed(a), listed(b)), cmp.Compare(a.created, b.created), cmp.Compare(a.class.Name, b.class.Name))
	}).class
}
