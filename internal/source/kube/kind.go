package kube

import (
	"maps"
	"regexp"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/certs"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/source"
	"aether.io/aether/internal/source/crd"
)

// kind describes how to watch and decode one kind.
type kind struct {
	Name     object.Kind
	Resource schema.GroupVersionResource
	New      func() object.Object
	// Versions lists the readable API versions, best first. Served is the one to request.
	Versions []string
	Served   string
	// Selector excludes objects that Aether never uses.
	Selector fields.Selector
	// Cluster is true for cluster-scoped kinds.
	Cluster bool
	// Optional is true if a cluster without the kind's CRD is healthy.
	Optional bool
	// Policy is true for policy kinds.
	Policy bool
	// FailClosed is true for policy kinds that restrict access.
	FailClosed bool
	// Namespace restricts the watch to one namespace. Empty means all namespaces.
	Namespace string
	// Trim removes unused kind-specific fields in place, to save memory. It may be nil.
	Trim func(object.Object)
	// Decoder converts unstructured objects. It is nil if the client returns typed objects.
	Decoder decoder
}

// custom reports whether the kind is defined by a CRD, which may not be installed.
func (k kind) custom() bool {
	return k.Resource.Group == gatewayv1.GroupName || k.Resource.Group == configv1.GroupName
}

// watchKey identifies one watch: a kind in one namespace or in all of them.
type watchKey struct {
	Kind      object.Kind
	Namespace string // empty means all namespaces
}

func (k kind) watchKey() watchKey { return watchKey{k.Name, k.Namespace} }

// covers reports whether the watch delivers an object.
func (f watchKey) covers(k object.Key) bool {
	return f.Kind == k.Kind && (f.Namespace == "" || f.Namespace == k.Namespace)
}

// String names the watch in messages.
func (f watchKey) String() string {
	if f.Namespace == "" {
		return string(f.Kind)
	}
	return string(f.Kind) + " of namespace " + f.Namespace
}

// subject returns the name under which problems with the watch are reported.
func (k kind) subject() string {
	if k.Namespace == "" {
		return k.crdName()
	}
	return k.crdName() + " of namespace " + k.Namespace
}

// positionKey returns the watch's key in watermarks. Proxies persist it, so it must not change.
func (k kind) positionKey() string {
	if k.Namespace == "" {
		return k.crdName()
	}
	return k.crdName() + "/" + k.Namespace
}

// restrict splits each namespaced kind into one watch per namespace, and limits GatewayClasses to the
// named one. It changes nothing if namespaces is empty.
func restrict(all []kind, namespaces []string, class string) []kind {
	if len(namespaces) == 0 {
		return all
	}
	var out []kind
	for _, k := range all {
		if k.Name == object.GatewayClass {
			k.Selector = fields.OneTermEqualSelector("metadata.name", class)
		}
		if k.Cluster {
			out = append(out, k)
			continue
		}
		for _, n := range namespaces {
			one := k
			one.Namespace = n
			out = append(out, one)
		}
	}
	return out
}

// crdName returns the name of the kind's CRD, which is its resource and group.
func (k kind) crdName() string { return k.Resource.GroupResource().String() }

// kinds returns every kind in the order of [routing.Kinds]. The content of the withheld Secret is
// discarded.
func kinds(withheld types.NamespacedName, crds *crd.Validator) []kind {
	var out []kind
	for _, d := range routing.Kinds() {
		out = append(out, newKind(d, withheld, crds))
	}
	return out
}

func newKind(d object.Descriptor, withheld types.NamespacedName, crds *crd.Validator) kind {
	k := kind{
		Name: d.Kind, Resource: d.Resource, New: newWire(d), Cluster: !d.Kind.Namespaced(),
		Versions: d.Versions(), Served: d.Resource.Version, Optional: d.Optional, Policy: d.IsPolicy() || d.SelectsPods(),
		FailClosed: d.FailClosed, Selector: source.FieldSelector(d.Kind), Trim: trimmer(d, withheld),
	}
	if d.FailClosed {
		k.New, k.Decoder = newUnstructured, failClosedDecoder{d, crds}
	}
	switch d.Kind {
	case object.GatewayParameters, object.IngressParameters:
		k.New, k.Decoder = newUnstructured, parametersDecoder{d, crds}
	case object.MeshConfig:
		k.New, k.Decoder = newUnstructured, meshConfigDecoder{}
	default:
	}
	return k
}

func newUnstructured() object.Object { return &unstructured.Unstructured{} }

// newScheme returns a scheme that decodes watch events of every readable version of the kinds.
func newScheme(all []kind) *runtime.Scheme {
	s := runtime.NewScheme()
	for _, k := range all {
		for _, version := range k.Versions {
			gv := schema.GroupVersion{Group: k.Resource.Group, Version: version}
			s.AddKnownTypeWithName(gv.WithKind(string(k.Name)), k.New())
			metav1.AddToGroupVersion(s, gv)
		}
	}
	return s
}

// trimmer returns the function that removes unused fields from objects of a kind, or nil if there
// are none. Status is removed because proxy configuration does not depend on it.
func trimmer(d object.Descriptor, withheld types.NamespacedName) func(object.Object) {
	switch {
	case d.IsRoute():
		return func(o object.Object) { *d.RouteStatus(o) = gatewayv1.RouteStatus{} }
	case d.IsPolicy():
		return func(o object.Object) { *d.PolicyStatus(o) = gatewayv1.PolicyStatus{} }
	case d.SelectsPods():
		return func(o object.Object) { *d.PodPolicyStatus(o) = configv1.AccessPolicyStatus{} }
	}
	return map[object.Kind]func(object.Object){
		object.Namespace:     trimNamespace,
		object.GatewayClass:  trimGatewayClass,
		object.MeshConfig:    trimMeshConfig,
		object.Secret:        trimSecret(withheld),
		object.ConfigMap:     trimConfigMap,
		object.Service:       trimService,
		object.EndpointSlice: trimEndpointSlice,
		object.Pod:           func(o object.Object) { mesh.Trim(o.(*corev1.Pod)) },
		object.Gateway:       trimGateway,
		object.ListenerSet:   trimListenerSet,
		object.Ingress:       trimIngress,
	}[d.Kind]
}

func trimNamespace(o object.Object) {
	n := o.(*corev1.Namespace)
	n.Spec, n.Status = corev1.NamespaceSpec{}, corev1.NamespaceStatus{}
}

func trimGatewayClass(o object.Object) {
	o.(*gatewayv1.GatewayClass).Status = gatewayv1.GatewayClassStatus{}
}

func trimMeshConfig(o object.Object) { o.(*configv1.MeshConfig).Status = configv1.MeshConfigStatus{} }

func trimGateway(o object.Object) { o.(*gatewayv1.Gateway).Status = gatewayv1.GatewayStatus{} }

func trimListenerSet(o object.Object) {
	o.(*gatewayv1.ListenerSet).Status = gatewayv1.ListenerSetStatus{}
}

func trimIngress(o object.Object) { o.(*networkingv1.Ingress).Status = networkingv1.IngressStatus{} }

// trimService clears the status, except for the load balancer addresses of Services that Aether
// creates for Gateways.
func trimService(o object.Object) {
	s := o.(*corev1.Service)
	keep := corev1.ServiceStatus{}
	if s.Labels[infra.ManagedByLabel] == infra.FieldManager {
		keep.LoadBalancer = s.Status.LoadBalancer
	}
	s.Status = keep
}

// trimEndpointSlice keeps only addresses, ports, conditions, and the name and UID of each pod.
func trimEndpointSlice(o object.Object) {
	for i := range o.(*discoveryv1.EndpointSlice).Endpoints {
		e := &o.(*discoveryv1.EndpointSlice).Endpoints[i]
		if ref := e.TargetRef; ref != nil && ref.Kind == "Pod" {
			e.TargetRef = &corev1.ObjectReference{Kind: "Pod", Namespace: ref.Namespace, Name: ref.Name, UID: ref.UID}
		} else {
			e.TargetRef = nil
		}
		e.Hostname, e.DeprecatedTopology, e.NodeName, e.Zone, e.Hints = nil, nil, nil, nil, nil
	}
}

// caBundleKey is the entry that holds CA certificates in Secrets and ConfigMaps.
const caBundleKey = certs.BundleKey

// revocationListKey is the entry of a Secret that holds certificate revocation lists.
const revocationListKey = "ca.crl"

// passwordHash matches one hash in a format of crypt(3) or RFC 2307. A Secret for an Ingress's basic authentication
// can have one such entry for each user.
var passwordHash = regexp.MustCompile(`^(\$(apr1|2[abxy]?|[1567y])\$|\{(S?SHA|PLAIN)\})\S{1,256}\s*$`)

// trimSecret keeps only the entries that Aether reads, so that unrelated secrets are not held in
// memory. It removes all data from the withheld Secret.
func trimSecret(withheld types.NamespacedName) func(object.Object) {
	return func(o object.Object) {
		s := o.(*corev1.Secret)
		stored := map[string][]byte{}
		for _, key := range []string{corev1.TLSCertKey, corev1.TLSPrivateKeyKey, caBundleKey, revocationListKey, configv1.BasicAuthKey, configv1.BasicAuthAlternateKey, configv1.OIDCClientSecretKey} {
			if value, has := s.Data[key]; has {
				stored[key] = value
			}
		}
		for key, value := range s.Data {
			if passwordHash.Match(value) {
				stored[key] = value
			}
		}
		if s.Namespace == withheld.Namespace && s.Name == withheld.Name {
			stored, s.Type = nil, corev1.SecretTypeOpaque
		}
		s.Data, s.StringData, s.Annotations = stored, nil, nil
	}
}

// trimConfigMap keeps only CA certificates, JSON Web Key Sets, and small sets of entries that could be headers.
func trimConfigMap(o object.Object) {
	m := o.(*corev1.ConfigMap)
	m.BinaryData, m.Annotations = configMapEntries(m.BinaryData), nil
	if _, err := expansion.HeadersOf(m); err == nil {
		return
	}
	m.Data = configMapEntries(m.Data)
	if _, err := expansion.HeadersOf(m); err == nil { // the rest must not pass for all of its headers
		rest := map[string]string{expansion.OmittedEntries: ""}
		maps.Copy(rest, m.Data)
		m.Data = rest
	}
}

// configMapEntries returns the entries that Aether reads, or nil if there are none.
func configMapEntries[V string | []byte](all map[string]V) (kept map[string]V) {
	for _, key := range []string{caBundleKey, configv1.JWKSKey} {
		if value, has := all[key]; has {
			if kept == nil {
				kept = map[string]V{}
			}
			kept[key] = value
		}
	}
	return kept
}
