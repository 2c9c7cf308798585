// Package istio converts the objects of Istio into Gateway API objects and Aether's policies.
//
// It reads a [migrate.Conversion], and adds objects and notes to it. A condition that has no equivalent holds in a
// rule that denies, and fails in a rule that allows.
package istio

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/migrate/httpmatch"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

type converter struct {
	*migrate.Conversion
	settings     settings
	matcher      httpmatch.Matcher
	services     map[string][]*corev1.Service // The key is the namespace.
	pods         map[string][]*corev1.Pod     // The key is the namespace. Istio's gateways are left out.
	namespaces   []string                     // These namespaces get the settings of the root namespace.
	gateways     []*gateway
	bindings     map[string][]*binding // The key is the namespace.
	identities   []identity
	peers        []*peerPolicy
	laterPods    map[string]*configv1.AccessPolicy // The key describes the namespace and the selector.
	destinations []*destinationRule

	outboundFilters []outboundFilter
	egressGuards    []egressGuard
}

// Convert converts all objects of Istio.
func Convert(in *migrate.Conversion) {
	c := &converter{
		Conversion: in, matcher: httpmatch.NewMatcher(),
		services: map[string][]*corev1.Service{}, pods: map[string][]*corev1.Pod{}, bindings: map[string][]*binding{},
		laterPods: map[string]*configv1.AccessPolicy{},
	}
	for _, s := range migrate.All[*corev1.Service](in) {
		c.services[s.Namespace] = append(c.services[s.Namespace], s)
	}
	c.namespaces = slices.DeleteFunc(c.Namespaces(), func(name string) bool {
		isSystem := strings.HasPrefix(name, "kube-") || name == c.Config.Analysis.ReleaseNamespace
		return isSystem && !c.isLabeled(name)
	})
	c.readSettings()
	c.readGateways()
	c.readPods()
	c.readPeerPolicies()
	c.readPolicies()
	c.readTokenPolicies()
	c.readFilters()
	c.collectIdentities()

	c.convertAccess()
	c.convertPeerPolicies()
	c.convertDestinations()
	c.convertRoutes()
	c.convertEgress()
	c.convertTelemetry()
	c.noteDefaults()
	c.noteControllers()
}

func (c *converter) noteControllers() {
	for _, kind := range []object.Kind{object.Gateway, "VirtualService", "DestinationRule", "ServiceEntry", "Sidecar", "AuthorizationPolicy", "PeerAuthentication", "RequestAuthentication"} {
		for _, s := range c.Subjects(kind) {
			for _, owner := range s.Meta.OwnerReferences {
				c.Note(migrate.Warning, "the controller of the kind %s creates objects of Istio; its later changes have no effect on Aether", owner.Kind)
			}
		}
	}
}

func (c *converter) noteDefaults() {
	c.Note(migrate.Warning, "pods in Istio and pods in Aether have no identity for each other, so strict pods refuse the other mesh's calls; move callers together with their servers")
	if len(c.bindings) > 0 {
		c.Note(migrate.Warning, "the mesh does not normalize paths, so a rule for paths can deny a request with dot segments, repeated slashes or percent-encoding that Istio allows")
	}
	if len(c.bindings)+len(c.peers) > 0 {
		c.Note(migrate.Warning, "allows more than Istio: a call to a pod IP has its caller's identity, and a node can send any request to the probe ports of its pods")
		c.noteCallersOutsideIstio()
	}
}

// truth is the value of a condition that may be unknown. The built-in min and max combine such values.
type truth int8

const (
	no truth = iota
	maybe
	yes
)

func truthOf(holds bool) truth {
	if holds {
		return yes
	}
	return no
}

func (t truth) not() truth { return yes - t }

// distinct returns the sorted elements of lists.
func distinct[T cmp.Ordered](lists ...[]T) []T {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

// chunks splits a list for a field with a maximum length. An empty list stays one list, which often means "all".
func chunks[T any](list []T, size int) [][]T {
	if len(list) == 0 {
		return [][]T{nil}
	}
	return slices.Collect(slices.Chunk(list, size))
}

func indexed(field string, i int) string { return fmt.Sprintf("%s[%d]", field, i) }

func nameOf(o metav1.Object) key.Name {
	return key.Name{Namespace: o.GetNamespace(), Name: o.GetName()}
}
