package nginx

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/wire"
)

// accessRule is an allow or deny directive. The first rule that covers a client applies.
type accessRule struct {
	allow bool
	all   bool
	cidr  netip.Prefix
}

func parseAccess(allow bool, text string) (accessRule, error) {
	if text == "all" {
		return accessRule{allow: allow, all: true}, nil
	}
	cidr := text
	if ip, err := netip.ParseAddr(text); err == nil {
		cidr = fmt.Sprintf("%s/%d", ip, ip.BitLen())
	}
	p, err := wire.ParseRange(cidr)
	if err != nil {
		return accessRule{}, fmt.Errorf("%q is not an IP address or a CIDR", text)
	}
	return accessRule{allow: allow, cidr: p}, nil
}

// maxRanges limits the entries of an address list.
const maxRanges = 4096

// ranges reads an address list.
func (r *reader) ranges(name string, allow bool) (rules []accessRule) {
	items := strings.Fields(strings.ReplaceAll(r.text(name), ",", " "))
	if len(items) > maxRanges || len(items) == 0 && r.text(name) != "" {
		r.deny(name, "the list has %d entries, but needs 1 to %d", len(items), maxRanges)
		return nil
	}
	for _, item := range items {
		rule, err := parseAccess(allow, item)
		if err != nil {
			r.deny(name, "%v", err)
			return nil
		}
		rules = append(rules, rule)
	}
	return rules
}

func (r *reader) readAccess() {
	// ingress-nginx prefers the older name. An Ingress's own list precedes a default under either name.
	name := "whitelist-source-range"
	if r.text(name) == "" || strings.TrimSpace(r.values[name]) == "" && strings.TrimSpace(r.values["allowlist-source-range"]) != "" {
		name = "allowlist-source-range"
	}
	r.in.access = r.ranges("denylist-source-range", false)
	if allowed := r.ranges(name, true); len(allowed) > 0 {
		r.in.access = append(append(r.in.access, allowed...), accessRule{all: true})
	}
	r.in.auth = r.authentication()
}

// clientFilter is like the function [clientFilter], and also considers the location's other checks.
func (l *location) clientFilter(rules []accessRule) (*configv1.ClientIPFilter, bool) {
	if a := l.ingress.auth; !l.authenticates() || a.satisfy == "" {
		return clientFilter(rules)
	}
	// With satisfy any, only an allow directive replaces credentials, and credentials override a deny directive.
	if filter, admitsAny := clientFilter(append(slices.Clip(rules), accessRule{all: true})); admitsAny {
		return filter, true
	}
	return nil, true
}

var everyAddress = []netip.Prefix{netip.MustParsePrefix("0.0.0.0/0"), netip.MustParsePrefix("::/0")}

// admitted converts ordered rules into lists in which a denial always wins. No allowed range means no client.
func admitted(rules []accessRule) (allow, deny []netip.Prefix) {
	allow = everyAddress
	if end := slices.IndexFunc(rules, func(r accessRule) bool { return r.all }); end >= 0 {
		if !rules[end].allow {
			allow = nil
		}
		rules = rules[:end]
	}
	for len(rules) > 0 && !rules[0].allow {
		deny, rules = append(deny, rules[0].cidr), rules[1:]
	}
	allow = slices.Clone(allow)
	for _, r := range slices.Backward(rules) {
		if r.allow {
			allow = append(allow, r.cidr)
			continue
		}
		var rest []netip.Prefix
		for _, p := range allow {
			rest = subtract(rest, p, r.cidr)
		}
		allow = rest
	}
	slices.SortFunc(allow, netip.Prefix.Compare)
	return slices.Compact(allow), deny
}

// subtract appends the parts of p that are outside hole.
func subtract(list []netip.Prefix, p, hole netip.Prefix) []netip.Prefix {
	if !p.Overlaps(hole) {
		return append(list, p)
	}
	for bits := p.Bits(); bits < hole.Bits(); bits++ { // the half that does not hold the hole, at each level
		address := hole.Addr().AsSlice()
		address[bits/8] ^= 0x80 >> (bits % 8)
		ip, _ := netip.AddrFromSlice(address)
		list = append(list, netip.PrefixFrom(ip, bits+1).Masked())
	}
	return list
}

func allowsAll(rules []accessRule) bool {
	allow, deny := admitted(rules)
	return len(deny) == 0 && slices.Contains(allow, everyAddress[0]) && slices.Contains(allow, everyAddress[1])
}

// clientFilter returns the filter for ordered rules, or false if they admit no client. The filter is nil without rules.
func clientFilter(rules []accessRule) (*configv1.ClientIPFilter, bool) {
	if len(rules) == 0 {
		return nil, true
	}
	cidrs := func(list []netip.Prefix) (out []configv1.CIDR) {
		slices.SortFunc(list, netip.Prefix.Compare)
		for _, p := range slices.Compact(list) {
			out = append(out, configv1.CIDR(p.String()))
		}
		return out
	}
	allow, deny := admitted(rules)
	return &configv1.ClientIPFilter{Allow: cidrs(allow), Deny: cidrs(deny)}, len(allow) > 0
}
