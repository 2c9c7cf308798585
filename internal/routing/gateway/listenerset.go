package gateway

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// AllowsAnySet reports whether the Gateway allows ListenerSets from any namespace. By default it
// allows none.
func AllowsAnySet(gw *gatewayv1.Gateway) bool {
	from, _ := allowedSets(gw)
	return from != gatewayv1.NamespacesFromNone
}

func allowedSets(gw *gatewayv1.Gateway) (gatewayv1.FromNamespaces, *metav1.LabelSelector) {
	if a := gw.Spec.AllowedListeners; a != nil && a.Namespaces != nil {
		return ptr.Deref(a.Namespaces.From, gatewayv1.NamespacesFromNone), a.Namespaces.Selector
	}
	return gatewayv1.NamespacesFromNone, nil
}

// Attached returns the ListenerSets that the Gateway allows, oldest first, then by namespace/name.
// labelsOf returns a namespace's labels, and is called only for selectors.
func Attached(gw *gatewayv1.Gateway, sets map[key.Name]*gatewayv1.ListenerSet, labelsOf func(string) labels.Set) []*gatewayv1.ListenerSet {
	from, selector := allowedSets(gw)
	var list []*gatewayv1.ListenerSet
	for _, s := range sets {
		if allows(from, selector, gw.Namespace, s.Namespace, labelsOf) {
			list = append(list, s)
		}
	}
	slices.SortFunc(list, func(a, b *gatewayv1.ListenerSet) int {
		if byAge := a.CreationTimestamp.Compare(b.CreationTimestamp.Time); byAge != 0 {
			return byAge
		}
		if a.Namespace != b.Namespace {
			return strings.Compare(a.Namespace+"/", b.Namespace+"/")
		}
		return strings.Compare(a.Name, b.Name)
	})
	return list
}

// GatewayOf returns a ListenerSet's parent, or false if the parent is not a Gateway.
func GatewayOf(s *gatewayv1.ListenerSet) (key.Name, bool) {
	ref := s.Spec.ParentRef
	if ptr.Deref(ref.Group, gatewayv1.GroupName) != gatewayv1.GroupName || string(ptr.Deref(ref.Kind, "Gateway")) != string(object.Gateway) {
		return key.Name{}, false
	}
	return key.Resolve(s.Namespace, ref.Namespace, ref.Name), true
}

// allows reports whether objects in namespace may attach to a parent in namespace own.
func allows(from gatewayv1.FromNamespaces, selector *metav1.LabelSelector, own, namespace string, labelsOf func(string) labels.Set) bool {
	switch from {
	case gatewayv1.NamespacesFromAll:
		return true
	case gatewayv1.NamespacesFromSame:
		return namespace == own
	case gatewayv1.NamespacesFromSelector:
		s, err := metav1.LabelSelectorAsSelector(selector)
		return err == nil && s.Matches(labelsOf(namespace))
	case gatewayv1.NamespacesFromNone:
	}
	return false
}
