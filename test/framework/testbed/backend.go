package testbed

import (
	"cmp"
	"crypto/tls"
	"net"
	"net/netip"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
)

// Backend is a socket that needs a server. The Bed closes it when the test ends.
type Backend struct {
	Protocol Protocol
	Listener net.Listener   // plain TCP; nil for QUIC
	Packets  net.PacketConn // only for QUIC
	TLS      *tls.Config    // nil for plaintext; the server sets NextProtos
}

type podKey struct {
	role string
	link netns.Link
}

type backendKey struct {
	pod       *netns.Pod
	protocol  Protocol
	transport Transport
	parsed    bool   // the mesh cannot treat one port as both HTTP and TCP
	port      uint16 // 0 picks one
}

// pod returns the pod outside the mesh that has a role and a link. The first call creates it.
func (b *Bed) pod(role string, link netns.Link) *netns.Pod {
	key := podKey{role, link}
	if b.pods[key] == nil {
		b.pods[key] = netns.NewBehind(b.t, b.dir, link)
	}
	return b.pods[key]
}

// backend returns the address in a pod to which Envoy forwards a route.
func (b *Bed) backend(pod *netns.Pod, r Route) netip.AddrPort {
	if r.Path.ParsesHTTP() {
		return b.listen(backendKey{pod: pod, protocol: r.Backend, parsed: true})
	}
	return b.listen(backendKey{pod: pod, protocol: r.Backend, transport: r.Transport})
}

func (b *Bed) directBackend(r Route) netip.AddrPort {
	return b.listen(backendKey{pod: b.pod("direct-backend", r.BackendLink), protocol: r.Backend, transport: r.Transport})
}

// listen returns the address of a backend. The first call starts its server.
func (b *Bed) listen(key backendKey) netip.AddrPort {
	if address, ok := b.backends[key]; ok {
		return address
	}
	address := netip.AddrPortFrom(key.pod.IP, cmp.Or(key.port, uint16(7000+len(b.backends))))
	b.backends[key] = address
	backend := Backend{Protocol: key.protocol}
	if key.transport != Plaintext {
		backend.TLS = &tls.Config{Certificates: []tls.Certificate{*b.keyPair.TLS()}}
	}
	if key.transport == QUIC {
		backend.Packets = must.Get(key.pod.ListenPacket(b.t.Context(), address.String()))(b.t)
		b.t.Cleanup(func() { _ = backend.Packets.Close() })
	} else {
		backend.Listener = key.pod.Listen(b.t, address.String())
	}
	b.c.Serve(backend)
	return address
}
