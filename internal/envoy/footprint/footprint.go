// Package footprint estimates how much Envoy memory a route uses, based on its generated
// configuration. The constants come from measurements (ADR 0031) and err on the high side. Enforcing a
// quota is up to the caller.
package footprint

import (
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/anypb"

	"aether.io/aether/internal/envoy/check"
)

// Estimated Envoy memory use, in bytes.
const (
	// Host is the cost of a virtual host in its own scope, excluding its routes.
	Host = 6_500
	// Stream is the cost of a filter chain with its TCP proxy.
	Stream = 40_000
	// Termination is the additional cost of terminating TLS on such a chain, with one certificate.
	Termination = 20_000
	// HTTPSChain is a filter chain with a connection manager and a certificate.
	HTTPSChain = 124 << 10
	// Cluster is the cost of a cluster and its stats with up to two workers, excluding endpoints.
	Cluster = 36_000
	// TLS is the additional cost of upstream TLS on a cluster, excluding certificates.
	TLS = 12_000
	// HashTable is the additional cost of consistent hashing: 65,537 entries of up to 8 bits.
	HashTable = 66_000
	// External is the additional cost of a cluster that resolves a DNS name and guards its addresses.
	External = 20_000

	character = 3 // per string byte; Envoy stores both the proto and the objects built from it
	text      = 70
	message   = 100
)

// Each worker has its own load balancer and host sets for every cluster.
const (
	includedWorkers  = 2 // already counted in Cluster
	clusterPerWorker = 3_200
)

// ClusterWith is like Cluster for an Envoy with the given number of workers, or 0 if that is unknown.
func ClusterWith(workers int) int64 {
	return Cluster + clusterPerWorker*int64(max(0, workers-includedWorkers))
}

// SystemCABundleSize is the assumed size in bytes of the proxy's system CA bundle. Only Envoy reads
// that file, so the controller cannot measure it.
const SystemCABundleSize = 240_000

// step is the unit that PEM sizes are rounded up to. Renewal usually changes a certificate's size
// slightly, and every change to the estimate causes routes to be re-evaluated.
const step = 4096

// CABundle estimates the memory that a PEM CA bundle of the given length uses in each cluster that
// trusts it.
func CABundle(length int) int64 { return rounded(length) * 14 / 10 }

// Chain estimates the memory that a PEM client certificate chain of the given length uses in each
// cluster that presents it.
func Chain(length int) int64 { return rounded(length) * 22 / 10 }

func rounded(length int) int64 { return int64((length+step-1)/step) * step }

// messageCost returns the cost of a message without its fields, given the unqualified name of its type.
func messageCost(name protoreflect.Name) int64 {
	switch name {
	case "Route":
		return 1_300
	case "WeightedCluster", "CorsPolicy", "RetryPolicy", "StatefulSession":
		return 500
	case "ClusterWeight":
		return 400
	case "RouteAction", "RedirectAction":
		return 300
	case "RequestMirrorPolicy":
		return 250
	case "HeaderMatcher", "QueryParameterMatcher":
		return 200
	}
	return message
}

// Route estimates the memory that one Envoy route uses, in bytes.
func Route(m proto.Message) int64 { return walk(m.ProtoReflect()) }

// Forward equals [Route] for a route that has only a name, a literal path, a cluster and a timeout.
func Forward(name, path, cluster string) int64 {
	messages := messageCost("Route") + messageCost("RouteMatch") + messageCost("RouteAction") + messageCost("Duration")
	return messages + stringCost(name) + stringCost(path) + stringCost(cluster)
}

func stringCost(s string) int64 { return text/2 + character*int64(len(s)) }

func walk(m protoreflect.Message) int64 {
	name := m.Descriptor().Name()
	if packed, ok := m.Interface().(*anypb.Any); ok {
		inner, err := packed.UnmarshalNew()
		if err != nil { // not expected, because this binary packed the message
			return int64(len(packed.GetValue())) * character
		}
		return message + walk(inner.ProtoReflect())
	}
	size := messageCost(name)
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case f.IsMap():
			v.Map().Range(func(k protoreflect.MapKey, v protoreflect.Value) bool {
				size += text + character*int64(len(k.String()))
				if f.MapValue().Message() != nil {
					size += walk(v.Message())
				}
				return true
			})
		case f.IsList():
			for i := range v.List().Len() {
				size += field(f, v.List().Get(i))
			}
		case name == "RegexMatcher" && f.Name() == "regex":
			size += check.Footprint(v.String())
		default:
			size += field(f, v)
		}
		return true
	})
	return size
}

func field(f protoreflect.FieldDescriptor, v protoreflect.Value) int64 {
	switch {
	case f.Message() != nil:
		return walk(v.Message())
	case f.Kind() == protoreflect.StringKind:
		return stringCost(v.String())
	}
	return 0
}
