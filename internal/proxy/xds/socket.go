package xds

import (
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	discoveryv3 "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/proxy/xds/kind"
)

// configureSockets applies DualStack and LimitBuffers to the listeners in r, and calls OnPort. It replaces their
// payloads and does not modify the original bytes.
//
// The pod makes these choices because a running Envoy rejects a change of socket options, or between the two wildcard
// addresses. They must therefore not depend on which controller is connected (ADR 0040).
func (c Config) configureSockets(r *discoveryv3.DeltaDiscoveryResponse) {
	if r.GetTypeUrl() != kind.Listeners.TypeURL() || !c.DualStack && !c.LimitBuffers && c.OnPort == nil {
		return
	}
	for _, res := range r.GetResources() {
		l, valid := kind.ParseListener(res.GetResource().GetValue())
		socket := l.GetAddress().GetSocketAddress()
		if !valid || socket == nil {
			continue // if it is invalid, Envoy rejects it and gives the reason
		}
		if c.OnPort != nil && socket.GetProtocol() == corev3.SocketAddress_TCP {
			c.OnPort(uint16(socket.GetPortValue()), l.ForwardsBytes())
		}
		if c.DualStack && socket.GetAddress() == "0.0.0.0" {
			socket.Address, socket.Ipv4Compat = "::", true
		}
		if c.LimitBuffers && socket.GetProtocol() == corev3.SocketAddress_TCP {
			// A fixed receive buffer would slow down the uploads of distant clients.
			l.SocketOptions = append(l.SocketOptions, wire.BufferLimits(0)...)
			l.MaxConnectionsToAcceptPerSocketEvent = wrapperspb.UInt32(wire.AcceptBatch)
		}
		if payload, err := l.Encode(); err == nil { // a decoded message always encodes
			res.Resource.Value = payload
		}
	}
}
