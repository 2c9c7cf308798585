// Package kind describes the xDS resource types and how stock Envoy treats each: its dependencies, the
// format of its NACKs, and the response required for a missing resource. It holds no state.
package kind

import (
	"bytes"
	"slices"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
)

// Kind is a type of resource that Envoy subscribes to.
type Kind uint8

// The kinds, in the order in which additions and changes are sent.
const (
	Clusters Kind = iota
	Endpoints
	Secrets
	Runtime
	Scopes
	Filters // the configurations of network filters (ECDS)
	Listeners
)

// Count is the number of kinds.
const Count = 7

// String returns the name used in metrics and logs.
func (k Kind) String() string {
	return [...]string{"cluster", "endpoints", "secret", "runtime", "scope", "filter", "listener"}[k]
}

// TypeURL returns the kind's xDS type URL.
func (k Kind) TypeURL() string {
	return [...]string{
		envoy.ClusterType, envoy.EndpointType, envoy.SecretType,
		envoy.RuntimeType, envoy.ScopedRouteType, envoy.FilterType, envoy.ListenerType,
	}[k]
}

// Named reports whether Envoy subscribes to the kind by name instead of by wildcard.
func (k Kind) Named() bool { return k == Endpoints || k == Secrets || k == Runtime || k == Filters }

// Of returns the kind of a type URL, or false if that type is not served to Envoy.
func Of(typeURL string) (Kind, bool) {
	for k := range Kind(Count) {
		if k.TypeURL() == typeURL {
			return k, true
		}
	}
	return 0, false
}

// EndpointsOf returns the name of the EDS resource that a cluster waits for, or "" if it does not use
// EDS.
func EndpointsOf(cluster *resource.Resource) string {
	var c clusterv3.Cluster
	if proto.Unmarshal(cluster.Payload, &c) != nil || c.GetType() != clusterv3.Cluster_EDS {
		return ""
	}
	if n := c.GetEdsClusterConfig().GetServiceName(); n != "" {
		return n
	}
	return c.GetName()
}

// ScopesOf returns a listener's scoped route subscriptions, encoded and sorted. Listeners with
// identical encodings share one subscription in Envoy.
func ScopesOf(listener *resource.Resource) []string {
	var l listenerv3.Listener
	if proto.Unmarshal(listener.Payload, &l) != nil {
		return nil
	}
	var out []string
	for _, c := range append(l.GetFilterChains(), l.GetDefaultFilterChain()) {
		for _, f := range c.GetFilters() {
			var h hcmv3.HttpConnectionManager
			if !f.GetTypedConfig().MessageIs(&h) || proto.Unmarshal(f.GetTypedConfig().GetValue(), &h) != nil || h.GetScopedRoutes() == nil {
				continue
			}
			enc, err := proto.MarshalOptions{Deterministic: true}.Marshal(h.GetScopedRoutes())
			if err == nil {
				out = append(out, string(enc))
			}
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// OutlivesRemoval reports whether Envoy must keep a removed resource until it unsubscribes. The connections of a
// draining filter chain still use its connection manager.
func OutlivesRemoval(k Kind, name string) bool { return k == Filters && envoy.ServesHTTP(name) }

// Field returns name as a length-prefixed protobuf string, which is how any encoded message refers to
// it.
func Field(name string) []byte { return protowire.AppendString(nil, name) }

// Mentions reports whether an encoded message contains one of the fields at any depth. A nil field
// matches every message.
func Mentions(payload []byte, fields [][]byte) bool {
	return slices.ContainsFunc(fields, func(f []byte) bool { return bytes.Contains(payload, f) })
}

// PortsOf returns the TCP ports that a listener binds in this network namespace, sorted.
func PortsOf(listener *resource.Resource) []uint32 {
	l, valid := ParseListener(listener.Payload)
	if !valid {
		return nil
	}
	addrs := []*corev3.Address{l.GetAddress()}
	for _, a := range l.GetAdditionalAddresses() {
		addrs = append(addrs, a.GetAddress())
	}
	var ports []uint32
	for _, a := range addrs {
		s := a.GetSocketAddress()
		if s.GetPortValue() != 0 && s.GetProtocol() == corev3.SocketAddress_TCP && s.GetNetworkNamespaceFilepath() == "" {
			ports = append(ports, s.GetPortValue())
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}
