package gateway

import (
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// Exposure describes how the installation exposes a Gateway.
type Exposure struct {
	RouteKinds       RouteKinds // the route kinds that the installation serves
	PublishAddresses []string   // IPs or hostnames of a shared Gateway; ignored if Mapped
	PortOffset       uint32     // added to a listener's port to get the bound port; ignored if Mapped
	// Mapped means that a Service maps listener ports to internal ports. A port is not bound until the
	// Service maps it.
	Mapped     bool
	Standalone bool        // dedicated proxies are unavailable
	Shared     infra.State // the Gateway's Service for shared proxies
	Dedicated  infra.State // the Gateway's Service for dedicated proxies
	SharedOnly bool        // dedicated Gateways are disabled, so a Gateway that asks for them is not programmed
}

// offsetPort returns the bound port for a listener port when there is no Service.
func (s Exposure) offsetPort(port uint32) uint32 { return port + s.PortOffset }

// BoundPort is a port that proxies bind.
type BoundPort struct {
	Number uint32
	UDP    bool
}

// Placement is a scope that serves a Gateway, with the ports bound there.
type Placement struct {
	Scope scope.Scope
	Bound map[key.Port]uint32 // bound port by listener port; unmapped ports are absent
}

// assignScopes sets the Gateway's placements and addresses. to is the desired scope and own is the dedicated
// scope; either is zero if unavailable. During a migration between shared and dedicated proxies, both
// scopes serve the Gateway until the old Service is deleted. The old scope stays active, and first in
// the list, until the new one is ready.
func (g *Gateway) assignScopes(to, own scope.Scope, exposure Exposure) {
	if !exposure.Mapped {
		g.addPlacement(to, func(p key.Port) uint32 { return exposure.offsetPort(p.Port) })
		if to.IsSharedPool() {
			g.Addresses = exposure.PublishAddresses
		}
		return
	}
	now, before, other := exposure.Shared, exposure.Dedicated, own
	if !to.IsSharedPool() {
		now, before, other = exposure.Dedicated, exposure.Shared, scope.SharedPool()
	}
	placeNow := func() { g.addPlacement(to, func(port key.Port) uint32 { return now.Ports[port] }) }
	placeBefore := func() { g.addPlacement(other, func(port key.Port) uint32 { return before.Ports[port] }) }
	switch {
	case !before.Exists:
		placeNow()
		g.Addresses = now.Addresses
	case !before.Superseded:
		placeBefore()
		placeNow()
		g.Addresses = before.Addresses
	default:
		placeNow()
		placeBefore()
		g.Addresses = now.Addresses
		if !before.Retired {
			g.Addresses = slices.Concat(now.Addresses, before.Addresses)
		}
	}
}

// ReasonDedicatedDisabled means that a Gateway asks for dedicated proxies in an installation without them.
const ReasonDedicatedDisabled gatewayv1.GatewayConditionReason = "DedicatedGatewaysDisabled"

// dedicatedDisabled returns the problem of a Gateway that asks for dedicated proxies and cannot have them.
func (s Exposure) dedicatedDisabled() condition.Problem {
	state := "the Gateway is not served"
	switch {
	case s.Shared.Exists:
		state = "the Gateway stays on the shared proxies, and its Service is not updated"
	case s.Dedicated.Exists:
		state = "the Gateway's existing proxies receive no updates"
	}
	return condition.Problemf(ReasonDedicatedDisabled,
		"GatewayParameters mode is Dedicated, but the Helm value dedicatedGateways.enabled is false, so %s; set mode to Shared, or ask the administrator to enable dedicated Gateways", state)
}

// OnSharedProxies reports whether the shared proxies are one of the Gateway's placements.
func (g Gateway) OnSharedProxies() bool { return slices.ContainsFunc(g.Placements, Placement.isShared) }

func (p Placement) isShared() bool { return p.Scope.IsSharedPool() }

// addPlacement adds a scope with the ports mapped so far.
func (g *Gateway) addPlacement(in scope.Scope, bound func(key.Port) uint32) {
	if in.IsZero() {
		return
	}
	p := Placement{Scope: in, Bound: map[key.Port]uint32{}}
	for _, s := range g.Sections {
		if b := bound(s.Table.Port); b > 0 {
			p.Bound[s.Table.Port] = b
		}
	}
	for udp := range g.HTTP3Ports() {
		if b := bound(udp); b > 0 {
			p.Bound[udp] = b
		}
	}
	g.Placements = append(g.Placements, p)
}
