package podnet

import (
	"net/netip"
	"slices"

	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sandbox"
)

// Node holds what all Workers of a node share. Each field is optional.
type Node struct {
	ProbeSources []netip.Addr    // the node's addresses, and those that the user has added
	Host         netns.Namespace // the node's own network namespace
	Guard        *capture.Guard
	Shared       *capture.Shared // replaces Spec.Destinations
}

// ProbeSourcesOf returns the addresses from which the kubelet may connect to the pod. Where a CNI gives the
// pod's link no address on the node, the kernel may choose any address of the node.
func (n Node) ProbeSourcesOf(b sandbox.Sandbox) ([]netip.Addr, error) {
	gateways, err := b.NetNS.DefaultGateways() // also compares the inode
	if err != nil {
		return nil, err
	}
	sources := slices.Concat(n.ProbeSources, gateways)
	if n.Host == (netns.Namespace{}) {
		return sources, nil
	}
	for _, ip := range b.IPs {
		if source, err := n.Host.SourceFor(ip); err == nil { // without a route, there are no probes
			sources = append(sources, source)
		}
	}
	return sources, nil
}
