package envoy

import (
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

// The xDS type URLs of the resources that this package generates.
const (
	ClusterType     = "type.googleapis.com/envoy.config.cluster.v3.Cluster"
	EndpointType    = "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment"
	FilterType      = "type.googleapis.com/envoy.config.core.v3.TypedExtensionConfig"
	ListenerType    = "type.googleapis.com/envoy.config.listener.v3.Listener"
	RuntimeType     = "type.googleapis.com/envoy.service.runtime.v3.Runtime"
	ScopedRouteType = "type.googleapis.com/envoy.config.route.v3.ScopedRouteConfiguration"
	SecretType      = "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.Secret"
)

// encode checks m against Envoy's generated validation rules and encodes it as a resource. Validation
// does not descend into Any fields; wire.Pack has already checked those.
func encode(name string, m wire.Message, origin []object.Key) (*resource.Resource, error) {
	if err := m.ValidateAll(); err != nil {
		kind := string(m.ProtoReflect().Descriptor().Name())
		return nil, &InvalidError{Origin: origin, Path: []string{kind + " " + name}, Err: err}
	}
	return resource.New(name, m, origin...)
}
