package suggest

import (
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"

	"golang.org/x/net/publicsuffix"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
)

const maxHosts = 64 // in a rule

// The conditions of the CRD on a hostname.
var (
	hostname = regexp.MustCompile(`^([a-z0-9_]([-a-z0-9_]{0,61}[a-z0-9])?\.)*[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$`)
	numeric  = regexp.MustCompile(`(^|\.)[0-9]+$`)
)

func isHostname(name string) bool {
	return len(name) <= 253 && hostname.MatchString(name) && !numeric.MatchString(name)
}

// egressRules returns rules that allow the destinations.
func egressRules(list []destination, n notes) []configv1.EgressRule {
	for _, w := range egressSteps() {
		if rules, size := w.rules(list); len(rules) <= maxRules && size <= mesh.MaxOutside {
			if w.effect != "" {
				n.add("To fit the size limits, %s.", w.effect)
			}
			return rules
		}
	}
	panic("one rule for all addresses and ports always fits")
}

// egressStep is one degree of precision.
type egressStep struct {
	effect       string
	bits4, bits6 int
	wildcards    bool // a name under a registered domain becomes a wildcard
	noNames      bool
	noPorts      bool
}

func egressSteps() []egressStep {
	return []egressStep{
		{bits4: 32, bits6: 128},
		{effect: "addresses are merged into ranges", bits4: 24, bits6: 64},
		{effect: "addresses are merged into ranges", bits4: 16, bits6: 32},
		{effect: "the rules have address ranges and wildcards", bits4: 16, bits6: 32, wildcards: true},
		{effect: "the rules allow address ranges on all ports", bits4: 24, bits6: 64, noPorts: true},
		{effect: "the rules allow all addresses", noNames: true},
		{effect: "the rules allow all addresses and ports", noNames: true, noPorts: true},
	}
}

// host returns the entry of a rule for a destination, without a port.
func (w egressStep) host(d destination) mesh.Outside {
	if ip := d.address.Addr(); d.name == "" || w.noNames {
		bits := w.bits6
		if ip.Is4() {
			bits = w.bits4
		}
		return mesh.Outside{Host: netip.PrefixFrom(ip, bits).Masked().String()}
	}
	if domain, err := publicsuffix.EffectiveTLDPlusOne(d.name); w.wildcards && err == nil && domain != d.name {
		return mesh.Outside{Host: "*." + domain, ByAddress: d.byAddress || mesh.IsAddressPort(uint32(d.address.Port()))}
	}
	return mesh.Outside{Host: d.name, ByAddress: d.byAddress}
}

// rules gives the hosts with the same ports and match one rule. size counts the pairs of host and port.
func (w egressStep) rules(list []destination) (rules []configv1.EgressRule, size int) {
	ports := map[mesh.Outside][]int32{}
	for _, d := range list {
		host := w.host(d)
		ports[host] = append(ports[host], int32(d.address.Port()))
		if w.noPorts {
			ports[host] = nil
		}
	}
	for host, all := range ports {
		slices.Sort(all)
		ports[host] = slices.Compact(all)
		size += max(1, len(ports[host]))
	}
	sorted := slices.SortedFunc(maps.Keys(ports), mesh.Outside.Compare)
	for _, same := range groupBy(sorted, func(host mesh.Outside) string { return fmt.Sprint(ports[host], host.ByAddress) }) {
		for _, hosts := range chunks(same, maxHosts) {
			rule := ruleFor(hosts)
			for _, rule.Ports = range chunks(ports[same[0]], maxPorts) {
				rules = append(rules, rule)
			}
		}
	}
	return rules, size
}

func ruleFor(hosts []mesh.Outside) (rule configv1.EgressRule) {
	for _, h := range hosts {
		if _, isRange := h.Range(); isRange {
			rule.CIDRs = append(rule.CIDRs, configv1.CIDR(h.Host))
		} else {
			rule.Hostnames = append(rule.Hostnames, configv1.EgressHostname(h.Host))
		}
		if h.ByAddress {
			rule.Match = configv1.EgressMatchAddress
		}
	}
	return rule
}
