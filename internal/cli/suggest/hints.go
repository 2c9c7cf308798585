package suggest

import "net/netip"

// hints is what the configuration of a workload reveals about its destinations.
type hints struct {
	fixed       map[netip.Addr]bool     // the addresses in hostAliases, variables and arguments
	found       map[netip.Addr][]string // the candidates that resolve to an address
	ownResolver bool                    // the mesh neither uses nor trusts the pods' DNS servers
}
