// Package object defines the keys and changes that every source (Kubernetes or a directory) passes to
// the routing graph.
package object

import (
	"cmp"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
)

// Kind is the kind of a configuration object. It omits the API group, because Aether reads no two
// kinds with the same name.
type Kind string

// Kinds that other packages refer to by name. routing.Kinds returns the complete list.
const (
	GatewayClass      Kind = "GatewayClass"
	Gateway           Kind = "Gateway"
	ListenerSet       Kind = "ListenerSet"
	HTTPRoute         Kind = "HTTPRoute"
	GRPCRoute         Kind = "GRPCRoute"
	ReferenceGrant    Kind = "ReferenceGrant"
	Namespace         Kind = "Namespace"
	Service           Kind = "Service"
	EndpointSlice     Kind = "EndpointSlice"
	Pod               Kind = "Pod"
	Node              Kind = "Node"
	Secret            Kind = "Secret"
	ConfigMap         Kind = "ConfigMap"
	MeshConfig        Kind = "MeshConfig"
	GatewayParameters Kind = "GatewayParameters"
	BackendTLSPolicy  Kind = "BackendTLSPolicy"
	AccessPolicy      Kind = "AccessPolicy"
	EgressPolicy      Kind = "EgressPolicy"
	AuthPolicy        Kind = "AuthPolicy"
	InspectionPolicy  Kind = "InspectionPolicy"
	Ingress           Kind = "Ingress"
	IngressClass      Kind = "IngressClass"
	IngressParameters Kind = "IngressParameters"
)

// Namespaced reports whether objects of the kind live in a namespace.
func (k Kind) Namespaced() bool { return k != GatewayClass && k != IngressClass && k != Namespace }

// Key names one object. Namespace is empty for kinds that are not namespaced.
type Key struct {
	Kind      Kind
	Namespace string
	Name      string
}

// String returns Kind/namespace/name, or Kind/name for a cluster-scoped object.
func (k Key) String() string {
	if k.Namespace == "" {
		return string(k.Kind) + "/" + k.Name
	}
	return string(k.Kind) + "/" + k.Namespace + "/" + k.Name
}

// ParseKey parses the output of [Key.String].
func ParseKey(s string) (Key, error) {
	part := strings.Split(s, "/")
	switch {
	case len(part) == 2 && part[0] != "" && part[1] != "":
		return Key{Kind: Kind(part[0]), Name: part[1]}, nil
	case len(part) == 3 && part[0] != "" && part[1] != "" && part[2] != "":
		return Key{Kind: Kind(part[0]), Namespace: part[1], Name: part[2]}, nil
	}
	return Key{}, fmt.Errorf("object key %q: want Kind/name or Kind/namespace/name", s)
}

// Compare orders keys by kind, namespace, name.
func (k Key) Compare(o Key) int {
	return cmp.Or(cmp.Compare(k.Kind, o.Kind), cmp.Compare(k.Namespace, o.Namespace), cmp.Compare(k.Name, o.Name))
}

// Object is a typed API object. It is immutable once it has left its source.
type Object interface {
	metav1.Object
	runtime.Object
}

// Change sets the object for a key. A nil Object deletes it.
type Change struct {
	Key    Key
	Object Object
	// Rejection is the reason why the current version failed validation, or empty. If it is set, Object
	// is the last known good version, or nil if there is none.
	Rejection string
	// Generation and UID identify the rejected version, if known.
	Generation int64
	UID        types.UID
	// Implied marks a change that Aether generated and no user wrote, such as a Namespace that exists
	// only because it contains objects.
	Implied bool
}
