package mesh

import (
	"fmt"

	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	destinationv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/listener/original_dst/v3"
	sourcev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/listener/original_src/v3"
	inspectorv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/listener/tls_inspector/v3"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
)

// builder collects resources, and the errors of building them.
type builder struct {
	wire.Packer
	resources []*resource.Resource
}

// add checks m against Envoy's generated validation rules and encodes it.
func (b *builder) add(name string, m wire.Message) {
	if err := m.ValidateAll(); err != nil {
		b.Check(fmt.Errorf("check %s: %w", name, err))
		return
	}
	b.keep(resource.New(name, m))
}

func (b *builder) keep(r *resource.Resource, err error) {
	b.Check(err)
	b.resources = append(b.resources, r)
}

// addScope adds a route scope whose name and key are the name of its routes.
func (b *builder) addScope(routes *routev3.RouteConfiguration) {
	b.add(routes.GetName(), &routev3.ScopedRouteConfiguration{
		Name:               routes.GetName(),
		RouteConfiguration: routes,
		Key: &routev3.ScopedRouteConfiguration_Key{Fragments: []*routev3.ScopedRouteConfiguration_Key_Fragment{{
			Type: &routev3.ScopedRouteConfiguration_Key_Fragment_StringKey{StringKey: routes.GetName()},
		}}},
	})
}

func (b *builder) result() ([]*resource.Resource, error) {
	if err := b.Err(); err != nil {
		return nil, err
	}
	return b.resources, nil
}

// only returns the result of a builder that has one resource.
func (b *builder) only() (*resource.Resource, error) {
	if err := b.Err(); err != nil {
		return nil, err
	}
	return b.resources[0], nil
}

func (b *builder) listenerFilter(name string, m wire.Message) *listenerv3.ListenerFilter {
	return &listenerv3.ListenerFilter{Name: name, ConfigType: &listenerv3.ListenerFilter_TypedConfig{TypedConfig: b.Pack(m)}}
}

func (b *builder) originalDestination() *listenerv3.ListenerFilter {
	return b.listenerFilter("envoy.filters.listener.original_dst", &destinationv3.OriginalDst{})
}

// originalSource makes the connections to the application come from the caller's address.
func (b *builder) originalSource() *listenerv3.ListenerFilter {
	return b.listenerFilter("envoy.filters.listener.original_src", &sourcev3.OriginalSrc{Mark: mesh.SocketMark})
}

// tlsProtocol is the transport protocol of a connection in which the inspector has found TLS.
const tlsProtocol = "tls"

const tlsInspectorFilter = "envoy.filters.listener.tls_inspector"

func (b *builder) tlsInspector() *listenerv3.ListenerFilter {
	return b.listenerFilter(tlsInspectorFilter, &inspectorv3.TlsInspector{})
}
