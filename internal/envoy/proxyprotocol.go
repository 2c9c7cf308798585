package envoy

import (
	"errors"
	"fmt"
	"net/netip"

	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	proxyv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/listener/proxy_protocol/v3"

	"aether.io/aether/internal/envoy/wire"
)

func (p ProxyProtocol) check() error {
	if p.Mode > ProxyRequire {
		return fmt.Errorf("mode %d is unknown", p.Mode)
	}
	if p.Mode == ProxyOff && len(p.Trusted) > 0 {
		return errors.New("trusted peers require mode Accept or Require")
	}
	for _, cidr := range p.Trusted {
		if _, err := netip.ParsePrefix(cidr); err != nil {
			return err
		}
	}
	return nil
}

// filter returns the listener filter that reads the PROXY header. It must be the first listener
// filter.
func (p ProxyProtocol) filter() (*listenerv3.ListenerFilter, error) {
	config, err := wire.Pack(&proxyv3.ProxyProtocol{AllowRequestsWithoutProxyProtocol: p.Mode == ProxyAccept})
	if err != nil {
		return nil, err
	}
	return &listenerv3.ListenerFilter{
		Name:       "envoy.filters.listener.proxy_protocol",
		ConfigType: &listenerv3.ListenerFilter_TypedConfig{TypedConfig: config},
	}, nil
}

// peerGroups returns the groups of peers that each need a copy of every filter chain. Envoy's PROXY
// protocol filter cannot be limited to trusted peers, so filter chain matching enforces trust.
// Untrusted peers get a chain that ignores the header's address in ProxyAccept mode, and no chain in
// ProxyRequire mode.
func (p ProxyProtocol) peerGroups() []peerGroup {
	if p.Mode == ProxyOff || len(p.Trusted) == 0 {
		return []peerGroup{{}}
	}
	list := []peerGroup{{cidrs: wire.Prefixes(p.Trusted)}}
	if p.Mode == ProxyAccept {
		list = append(list, peerGroup{direct: true})
	}
	return list
}
