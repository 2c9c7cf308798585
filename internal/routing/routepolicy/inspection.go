package routepolicy

import (
	"cmp"
	"fmt"
	"slices"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/firewall"
	"aether.io/aether/internal/envoy/processor"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/routing/incremental"
)

// ReasonExcludesScoring marks the warning about a firewall that excludes a rule which computes the score.
const ReasonExcludesScoring = "ExcludesScoring"

// Inspection holds a policy's firewall and processor, each of which may be nil. Their filters are built for each rule,
// because they depend on the route and on its other policies.
type Inspection struct {
	Firewall  *firewall.Settings
	Processor *processor.Settings
	// FirewallBuffer is the firewall's [stage.Chain.BodyBuffer].
	FirewallBuffer uint64
}

func (i Inspection) restricts() bool {
	return i.Processor != nil || i.Firewall != nil && i.Firewall.Enforce
}

// GatewayLimits holds the settings of a Gateway that inspections depend on.
type GatewayLimits struct {
	// BodyBuffer is the number of bytes of a body that every route can hold.
	BodyBuffer uint64
	// Identity holds the names of the headers with a client's certificate and address.
	Identity []string
	// StreamedProcessing means that processors may get bodies in chunks.
	StreamedProcessing bool
}

// Limits returns the settings of the Gateway that inspections depend on.
func (e Env) Limits() GatewayLimits { return e.config.Limits(e.node, e.at.Gateway) }

// inspections returns the filters of a rule's firewall and processor. A policy whose filters cannot be built denies.
func (p *Policies) inspections(c *incremental.Node, at Site, k planKey, policies []effective) []stage.Chain {
	var list []stage.Chain
	for i := range policies {
		e := &policies[i]
		process, processErr := processorChains(e.Inspection, policies)
		inspect, inspectErr := at.firewallChains(e.Inspection, k)
		err := cmp.Or(processErr, inspectErr)
		if err != nil {
			e.Denies = true
			e.Invalid = p.rejectRoute(c, at, e.Policy, fmt.Sprintf("cannot be inspected (%v)", err), "simplify its policies")
			return nil
		}
		list = slices.Concat(process, list, inspect) // The firewall pauses requests, so it must be the last in its stage.
	}
	for i := range list {
		list[i].Name = list[i].Digest()
	}
	return list
}

func processorChains(in Inspection, policies []effective) ([]stage.Chain, error) {
	if in.Processor == nil {
		return nil, nil
	}
	settings := *in.Processor
	for i := range policies {
		settings.Identity = slices.Concat(settings.Identity, policies[i].Identity)
	}
	return settings.Chains()
}

func (s Site) firewallChains(in Inspection, k planKey) ([]stage.Chain, error) {
	if in.Firewall == nil {
		return nil, nil
	}
	settings := *in.Firewall
	settings.Namespace = s.Route.Namespace
	settings.GRPC = s.grpc || k.http2
	chain, err := settings.Chain()
	chain.Advisory = !settings.Enforce
	chain.BodyBuffer = in.FirewallBuffer
	return []stage.Chain{chain}, err
}

func (e effective) hasFirewall() bool { return e.Inspection.Firewall != nil }

func (a *application) speaksHTTP2(b route.Backend) bool {
	s, valid := a.clusters[b.Cluster]
	return valid && (s.HTTP2 || a.graph.Port(a.node, s.Base()).Protocol == envoy.HTTP2)
}
