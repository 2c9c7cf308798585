package testbed

import (
	"fmt"
	"net/netip"
	"slices"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/netns"
)

// The roles of meshed pods.
const (
	plainRole  = "plain"
	denyRole   = "deny"   // an AccessPolicy allows no caller
	egressRole = "egress" // an EgressPolicy is enforced
)

const servicePort = 80

// meshService is a Service with one port and one endpoint.
type meshService struct {
	name      string
	clusterIP netip.Addr
	http      bool
}

func (s meshService) hostname() string { return s.name + domain }

// meshedPod is like [Bed.pod] for a pod on a node.
func (c *cluster) meshedPod(n *node, role string, link netns.Link) *netns.Pod {
	key := podKey{role, link}
	if n.pods[key] == nil {
		n.pods[key] = netns.NewBehind(c.t, n.host.NetnsDir, link)
	}
	return n.pods[key]
}

// addBackend returns the endpoint of a route that ends in the mesh.
func (c *cluster) addBackend(r Route) netip.AddrPort {
	role := plainRole
	if r.Policy == Deny {
		role = denyRole
	}
	endpoint := c.backend(c.meshedPod(c.backendNode, role, r.BackendLink), r)
	port := endpoint.Port() // unique in the Bed
	c.services[endpoint] = meshService{fmt.Sprint("service-", port), netip.AddrFrom4([4]byte{198, 19, byte(port >> 8), byte(port)}), r.Path.ParsesHTTP()}
	return endpoint
}

func (c *cluster) addHop(r Route) Target {
	address := c.addBackend(r)
	s := c.services[address]
	if r.Path != MeshPodIP {
		address = netip.AddrPortFrom(s.clusterIP, servicePort)
	}
	return Target{Client: c.meshedPod(c.clientNode, plainRole, r.ClientLink), Address: address.String(), Host: s.hostname()}
}

// addEgress allows HTTP and TLS by name, and TCP by address, on a port whose bytes Envoy does not inspect.
func (c *cluster) addEgress(r Route) Target {
	pod := c.pod(fmt.Sprint(r.Path, r.Backend, r.Transport), r.BackendLink)
	port := map[Path]uint16{EgressHTTP: 80, EgressTLS: 443, EgressTCP: 3306}[r.Path]
	address := c.listen(backendKey{pod: pod, protocol: r.Backend, transport: r.Transport, port: port})
	host := podName(pod.IP) + domain
	c.dns.Set(host, pod.IP.String())
	allowed := mesh.Outside{Host: host, Port: uint32(port)}
	if r.Path == EgressTCP {
		allowed.Host = pod.IP.String() + "/32"
	}
	if !slices.Contains(c.outside, allowed) {
		c.outside = append(c.outside, allowed)
	}
	return Target{Client: c.meshedPod(c.clientNode, egressRole, r.ClientLink), Address: address.String(), Host: host}
}
