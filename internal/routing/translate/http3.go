package translate

import (
	"cmp"
	"fmt"
	"slices"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

// reasonHTTP3Unavailable is the reason of a Gateway's Effective condition if an HTTPS port does not serve
// HTTP/3 although the parameters enable it.
const reasonHTTP3Unavailable = "HTTP3Unavailable"

// http3 is the state of HTTP/3 on a TCP port.
type http3 struct {
	Sockets []socket // UDP; absent until the Gateway's Service exposes the port
	Blocked string   // why the port cannot serve HTTP/3, although it is enabled
}

// resolveHTTP3 returns the UDP sockets next to those of a port with HTTPS listeners.
func (tr *translator) resolveHTTP3(c *incremental.Node, k key.Port, gw resolvedGateway, in []scope.Scope) http3 {
	port, enabled := gw.HTTP3Ports()[k.WithUDP()]
	if k.UDP || !enabled {
		return http3{}
	}
	if port.Blocked != "" {
		return http3{Blocked: port.Blocked}
	}
	sockets, taken := tr.sockets(c, k.WithUDP(), gw, in)
	if taken != (portConflict{}) {
		return http3{Sockets: sockets, Blocked: fmt.Sprintf("UDP port %d is already in use by Gateway %s; choose a different port", taken.Port, taken.By)}
	}
	return http3{Sockets: sockets}
}

// withHTTP3 returns the QUIC listener that accompanies tcp in a scope, and makes tcp advertise it. It returns
// nil if there is none.
func withHTTP3(tcp *envoy.Listener, l listener, in scope.Scope, gw resolvedGateway) (*resource.Resource, error) {
	i := slices.IndexFunc(l.HTTP3.Sockets, func(at socket) bool { return at.Scope == in })
	if i < 0 || len(tcp.Chains) == 0 {
		return nil, nil //nolint:nilnil // callers publish optional resources as nil
	}
	tcp.Chains = slices.Clone(tcp.Chains)
	for j := range tcp.Chains {
		tcp.Chains[j].AltSvc = true
	}
	return envoy.QUICListener{
		Name: tcp.Name + "/quic", Address: tcp.Address, Port: l.HTTP3.Sockets[i].Port, Chains: tcp.Chains,
		MaxConnections: gw.Clients.Connections, Origin: tcp.Origin,
	}.Resource()
}

// reportHTTP3 adds the first port that cannot serve HTTP/3 to a Gateway's status.
func (tr *translator) reportHTTP3(c *incremental.Node, state *report.Gateway, parent parent) {
	if !state.Clients.HTTP3 || !parent.Served {
		return
	}
	for _, s := range state.Gateway.Sections {
		if !s.Secure || !s.Accepted() {
			continue
		}
		if why := tr.listener.Get(c, s.Table.Port).HTTP3.Blocked; why != "" {
			problem := condition.Problemf(reasonHTTP3Unavailable, "GatewayParameters clients.http3: port %d does not serve HTTP/3, because %s", s.Table.Port.Port, why)
			state.Ineffective = cmp.Or(state.Ineffective, problem)
			state.Warnings = append(slices.Clip(state.Warnings), problem.Message)
			return
		}
	}
}
