package backend

import (
	"errors"
	"net/netip"

	discoveryv1 "k8s.io/api/discovery/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/routing/backend/podindex"
)

// Guard decides which addresses a proxy or agent may dial. Every address that a user can write passes
// through it (ADR 0015).
type Guard int

const (
	// GuardNone accepts every unicast IP. It is for standalone mode, whose user owns the host.
	GuardNone Guard = iota
	// GuardKubernetes refuses FQDN EndpointSlices, and the addresses of [envoy.IsGuarded].
	GuardKubernetes
	// GuardManifests is GuardKubernetes for the analysis of files. It accepts loopback addresses: Kubernetes
	// rejects an EndpointSlice that has one, so the file is meant for standalone mode.
	GuardManifests
)

var (
	errFQDN       = errors.New("addressType FQDN is not supported; use IPv4 or IPv6")
	errNotUnicast = errors.New("not a unicast IP address")
	errGuarded    = errors.New("loopback, link-local and cloud metadata addresses are not allowed")
)

// Endpoint parses an address of an EndpointSlice of the given type, or returns why it must not be dialed.
func (g Guard) Endpoint(t discoveryv1.AddressType, address string) (netip.Addr, error) {
	ip, ok := podindex.ParseAddress(address)
	switch {
	case g != GuardNone && t == discoveryv1.AddressTypeFQDN: // Kubernetes takes any IPv4 address for a name
		return netip.Addr{}, errFQDN
	case !ok:
		return netip.Addr{}, errNotUnicast
	case g == GuardManifests && ip.IsLoopback():
		return ip, nil
	}
	return ip, g.Check(ip)
}

// Check returns why an address must not be dialed, or nil.
func (g Guard) Check(ip netip.Addr) error {
	if g != GuardNone && envoy.IsGuarded(ip) {
		return errGuarded
	}
	return nil
}
