package suggest

import (
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/net/publicsuffix"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/cli/slice"
	"aether.io/aether/internal/mesh/observe"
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
func egressRules(seen []observe.Outside, n notes) []configv1.EgressRule {
	names := map[netip.Addr][]string{} // one replica may have used a cached answer
	for _, o := range seen {
		if !o.Denied {
			names[o.Address.Addr()] = append(names[o.Address.Addr()], slice.Filter(o.Names, isHostname)...)
		}
	}
	var list []observe.Outside
	for _, o := range seen {
		ip := o.Address.Addr()
		if o.Denied {
			n.add("Left out: %s, which the enforced EgressPolicies do not list.", strings.Join(append([]string{o.Address.String()}, o.Names...), " "))
			continue
		}
		if len(names[ip]) == 0 {
			n.add("No DNS answer in the period named %s. If the application dials a hostname, list that instead, because its address can change.", ip)
		}
		list = append(list, observe.Outside{Address: o.Address, Names: slices.Compact(slices.Sorted(slices.Values(names[ip])))})
	}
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
		{effect: "the rules have address ranges, and wildcards, which match only TLS and HTTP", bits4: 16, bits6: 32, wildcards: true},
		{effect: "the rules allow address ranges on all ports", bits4: 24, bits6: 64, noPorts: true},
		{effect: "the rules allow all addresses", noNames: true},
		{effect: "the rules allow all addresses and ports", noNames: true, noPorts: true},
	}
}

func (w egressStep) hosts(o observe.Outside) (hosts []string) {
	if ip := o.Address.Addr(); len(o.Names) == 0 || w.noNames {
		bits := w.bits6
		if ip.Is4() {
			bits = w.bits4
		}
		return []string{netip.PrefixFrom(ip, bits).Masked().String()}
	}
	for _, name := range o.Names {
		if domain, err := publicsuffix.EffectiveTLDPlusOne(name); w.wildcards && err == nil && domain != name {
			name = "*." + domain
		}
		hosts = append(hosts, name)
	}
	return hosts
}

// rules gives the hosts with the same ports one rule. size counts the pairs of host and port.
func (w egressStep) rules(list []observe.Outside) (rules []configv1.EgressRule, size int) {
	ports := map[string][]int32{}
	for _, o := range list {
		for _, host := range w.hosts(o) {
			if ports[host] = append(ports[host], int32(o.Address.Port())); w.noPorts {
				ports[host] = nil
			}
		}
	}
	for host, all := range ports {
		slices.Sort(all)
		ports[host] = slices.Compact(all)
		size += max(1, len(ports[host]))
	}
	for _, same := range groupBy(slices.Sorted(maps.Keys(ports)), func(host string) string { return fmt.Sprint(ports[host]) }) {
		for _, hosts := range chunks(same, maxHosts) {
			var rule configv1.EgressRule
			for _, host := range hosts {
				if strings.Contains(host, "/") {
					rule.CIDRs = append(rule.CIDRs, configv1.CIDR(host))
				} else {
					rule.Hostnames = append(rule.Hostnames, configv1.EgressHostname(host))
				}
			}
			for _, rule.Ports = range chunks(ports[same[0]], maxPorts) {
				rules = append(rules, rule)
			}
		}
	}
	return rules, size
}
