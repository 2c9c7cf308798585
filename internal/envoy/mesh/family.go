package mesh

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

// A connection keeps its IP family from the caller to the application, because an application may listen
// on only one. Resources have IPv6 addresses only if they need them: without IPv6 in the kernel, Envoy
// rejects a resource that has one.

// IsReachable reports whether the mesh can capture and dial an address.
func IsReachable(ip netip.Addr) bool { return ip.IsGlobalUnicast() && !ip.Is4In6() && ip.Zone() == "" }

func (p Pod) hasIPv6() bool { return p.SecondIP.IsValid() || p.IP.Is6() }

// bind sets the addresses of a listener. Every pod can bind the IPv4 one.
func (p Pod) bind(l *listenerv3.Listener, role string, port uint32) {
	address := func(ip string) *corev3.Address {
		a := wire.SocketAddress(ip, port)
		a.GetSocketAddress().NetworkNamespaceFilepath, a.GetSocketAddress().Ipv4Compat = p.Netns, false
		return a
	}
	ipv4, ipv6 := "127.0.0.1", "::1"
	if role == inbound {
		ipv4, ipv6 = "0.0.0.0", "::"
	}
	if l.Address = address(ipv4); p.hasIPv6() {
		l.AdditionalAddresses = []*listenerv3.AdditionalAddress{{Address: address(ipv6)}}
		// A pod that sets the sysctl disable_ipv6 loses ::1, but still needs the listener for IPv4.
		l.Freebind = wrapperspb.Bool(true)
	}
}

// byFamily returns a format string for the host that has the connection's IP family.
func (p Pod) byFamily(ipv4, ipv6 string) string {
	switch {
	case p.SecondIP.IsValid():
		return fmt.Sprintf("%%CEL(destination.address.startsWith('[') ? '[%s]' : '%s')%%", ipv6, ipv4)
	case p.IP.Is6():
		return "[" + ipv6 + "]"
	}
	return ipv4
}

// application returns a format string for the application's address on an inbound connection. The
// connection's own address only gives the family, because a redirect may have changed it to loopback.
func (p Pod) application() string {
	return p.byFamily(p.IP.String(), cmp.Or(p.SecondIP, p.IP).String()) + ":%REQUESTED_SERVER_NAME%"
}

// allowIPv6 lets a cluster dial IPv6 endpoints. Envoy binds the source address of the endpoint's family.
func allowIPv6(c *clusterv3.Cluster) {
	source := wire.SocketAddress("::", 0).GetSocketAddress()
	source.Ipv4Compat = false
	c.UpstreamBindConfig.ExtraSourceAddresses = []*corev3.ExtraSourceAddress{{Address: source}}
}

// ClusterIPs returns the addresses at which the Service can be captured.
func (s ServicePort) ClusterIPs() (ips []netip.Addr) {
	for _, text := range s.Service.GetClusterIps() {
		if ip, err := netip.ParseAddr(text); err == nil && s.allows(ip) {
			ips = append(ips, ip)
		}
	}
	return ips
}

func (s ServicePort) allows(ip netip.Addr) bool {
	return IsReachable(ip) && (ip.Is4() && !s.noIPv4 || ip.Is6() && !s.NoIPv6)
}

func (s ServicePort) canDial(e *meshv1.Endpoint) bool {
	ip, err := netip.ParseAddr(e.GetIp())
	return err == nil && s.allows(ip)
}

// limitTo returns the port with only the IP families of the addresses. Without addresses it changes nothing.
func (s ServicePort) limitTo(ips ...netip.Addr) ServicePort {
	if len(ips) > 0 {
		s.noIPv4 = s.noIPv4 || !slices.ContainsFunc(ips, netip.Addr.Is4)
		s.NoIPv6 = s.NoIPv6 || !slices.ContainsFunc(ips, netip.Addr.Is6)
	}
	return s
}

func (s ServicePort) isDualStack() bool {
	return !s.noIPv4 && !s.NoIPv6 && len(s.ClusterIPs()) > 1
}

func (s ServicePort) dialsIPv6() bool {
	return !s.NoIPv6 && (slices.ContainsFunc(s.Service.GetClusterIps(), mesh.IsIPv6) ||
		slices.ContainsFunc(s.Port.GetEndpoints(), func(e *meshv1.Endpoint) bool { return mesh.IsIPv6(e.GetIp()) }))
}
