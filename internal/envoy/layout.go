package envoy

import (
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

const layoutType = "type.googleapis.com/envoy.extensions.filters.network.set_filter_state.v3.Config"

// Layout tells the new connections of a route table's chains whether each host has its own scope. It is an ECDS resource,
// so a change drains nothing. Open connections find the new scopes by a second lookup (ADR 0001).
type Layout struct {
	Table   string
	PerHost bool
	Origin  []object.Key
}

// Resource encodes the layout.
func (l Layout) Resource() (*resource.Resource, error) {
	var p wire.Packer
	config := p.Extension(layoutPrefix+l.Table, hcm.LayoutFilter(l.PerHost))
	if err := p.Err(); err != nil {
		return nil, withOrigin(l.Origin, within("layout of "+l.Table, err))
	}
	return encode(config.GetName(), config, l.Origin)
}

// layoutFilter returns the network filter that subscribes to the table's [Layout].
func (c chainVariant) layoutFilter(p *wire.Packer) *listenerv3.Filter {
	filter := discovered(layoutPrefix+c.Name, layoutType, 0)
	if !c.OneOfMany { // proxies of version 0.1.0 do not serve ECDS
		source := filter.GetConfigDiscovery()
		source.DefaultConfig = p.Pack(hcm.LayoutFilter(false))
		source.ApplyDefaultConfigWithoutWarming = true
	}
	return filter
}
