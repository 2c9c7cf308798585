package kube

import (
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/certs"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/source"
	"aether.io/aether/internal/source/crd"
)

// kind is how objects of one kind are read.
type kind struct {
	Name     object.Kind
	Resource schema.GroupVersionResource
	New      func() object.Object
	// Selector leaves objects out that can never be meant.
	Selector fields.Selector
	// Cluster says that its objects are in no namespace.
	Cluster bool
	// Optional is true if a cluster without the kind's CRD is healthy.
	Optional bool
	// Namespace is the only one that is followed; empty: all are.
	Namespace string
	// Trim takes from an object of which we are the only owner what nothing reads, so that
	// it is not kept. What all kinds have is taken from them anyway.
	Trim func(object.Object)
	// Decoder makes an object of what came; nil: what came is one.
	Decoder decoder
}

// custom reports whether the kind is defined by a CustomResourceDefinition, which need
// not be there.
func (k kind) custom() bool {
	return k.Resource.Group == gatewayv1.GroupName || k.Resource.Group == configv1.GroupName
}

// feed is a kind, or a kind in one namespace: what is listed and watched by itself.
type feed struct {
	Kind      object.Kind
	Namespace string // empty: all
}

func (k kind) feed() feed { return feed{k.Name, k.Namespace} }

// String is for people.
func (f feed) String() string {
	if f.Namespace == "" {
		return string(f.Kind)
	}
	return string(f.Kind) + " of namespace " + f.Namespace
}

// about is what to call the feed where it is told what is wrong with it.
func (k kind) about() string {
	if k.Namespace == "" {
		return k.definition()
	}
	return k.definition() + " of namespace " + k.Namespace
}

// position is under what it is kept how far the feed was followed.
func (k kind) position() string {
	if k.Namespace == "" {
		return k.definition()
	}
	return k.definition() + "/" + k.Namespace
}

// within is what to follow of kinds to see nothing but some namespaces, and of the classes one.
// Without namespaces that is all.
func within(all []kind, namespaces []string, class string) []kind {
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

// definition is the name of the kind's CustomResourceDefinition.
func (k kind) definition() string { return k.Resource.GroupResource().String() }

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
		Name: d.Kind, Resource: d.Resource, New: d.New, Cluster: !d.Kind.Namespaced(),
		Optional: source.Optional(d), Selector: source.FieldSelector(d.Kind), Trim: trimmer(d, withheld),
	}
	switch d.Kind {
	case object.GatewayParameters:
		k.New, k.Decoder = anything, parameters{crds}
	case object.MeshConfig:
		k.New, k.Decoder = anything, meshConfigs{}
	default:
	}
	return k
}

// anything is an object before it is read.
func anything() object.Object { return &unstructured.Unstructured{} }

// newScheme is the types of all kinds.
func newScheme() *runtime.Scheme {
	s := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{corev1.AddToScheme, discoveryv1.AddToScheme, gatewayv1.Install, addOwn} {
		utilruntime.Must(add(s)) // fails only if two types of one name are compiled in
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
	}
	return map[object.Kind]func(object.Object){
		object.Namespace:     trimNamespace,
		object.GatewayClass:  trimGatewayClass,
		object.MeshConfig:    trimMeshConfig,
		object.Secret:        trimSecret(withheld),
		object.ConfigMap:     trimConfigMap,
		object.Service:       trimService,
		object.EndpointSlice: trimEndpointSlice,
		object.Gateway:       trimGateway,
		object.ListenerSet:   trimListenerSet,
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

// trimService leaves the addresses of Services that are in front of Gateways.
func trimService(o object.Object) {
	s := o.(*corev1.Service)
	keep := corev1.ServiceStatus{}
	if s.Labels[infra.ManagedByLabel] == infra.FieldManager {
		keep.LoadBalancer = s.Status.LoadBalancer
	}
	s.Status = keep
}

// trimEndpointSlice leaves addresses, ports, conditions and the names of pods.
func trimEndpointSlice(o object.Object) {
	for i := range o.(*discoveryv1.EndpointSlice).Endpoints {
		e := &o.(*discoveryv1.EndpointSlice).Endpoints[i]
		if ref := e.TargetRef; ref != nil && ref.Kind == "Pod" {
			e.TargetRef = &corev1.ObjectReference{Kind: "Pod", Namespace: ref.Namespace, Name: ref.Name}
		} else {
			e.TargetRef = nil
		}
		e.Hostname, e.DeprecatedTopology, e.NodeName, e.Zone, e.Hints = nil, nil, nil, nil, nil
	}
}

// authorities is the key under which Secrets and ConfigMaps hold certificate authorities.
const authorities = certs.BundleKey

// trimSecret leaves certificates, their keys and authorities: other secrets are none of
// our business and are not kept. The one that is withheld has nothing left.
func trimSecret(withheld types.NamespacedName) func(object.Object) {
	return func(o object.Object) {
		s := o.(*corev1.Secret)
		kept := map[string][]byte{}
		for _, key := range []string{corev1.TLSCertKey, corev1.TLSPrivateKeyKey, authorities} {
			if value, has := s.Data[key]; has {
				kept[key] = value
			}
		}
		if s.Namespace == withheld.Namespace && s.Name == withheld.Name {
			kept, s.Type = nil, corev1.SecretTypeOpaque
		}
		s.Data, s.StringData = kept, nil
	}
}

// trimConfigMap leaves authorities.
func trimConfigMap(o object.Object) {
	m := o.(*corev1.ConfigMap)
	text, isText := m.Data[authorities]
	binary, isBinary := m.BinaryData[authorities]
	m.Data, m.BinaryData = nil, nil
	if isText {
		m.Data = map[string]string{authorities: text}
	}
	if isBinary {
		m.BinaryData = map[string][]byte{authorities: binary}
	}
}
