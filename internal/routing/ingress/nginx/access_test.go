package nginx

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
)

func TestAdmittedEqualsFirstMatchingRule(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	address := func(last int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(last)}) }
	for range 500 {
		rules := make([]accessRule, random.IntN(6))
		for i := range rules {
			rules[i] = accessRule{allow: random.IntN(2) == 0, all: random.IntN(6) == 0, cidr: netip.PrefixFrom(address(random.IntN(16)), 28+random.IntN(5)).Masked()}
		}
		allow, deny := admitted(rules)
		for last := range 20 {
			covers := func(p netip.Prefix) bool { return p.Contains(address(last)) }
			first := slices.IndexFunc(rules, func(r accessRule) bool { return r.all || covers(r.cidr) })
			if got, want := slices.ContainsFunc(allow, covers) && !slices.ContainsFunc(deny, covers), first < 0 || rules[first].allow; got != want {
				t.Fatalf("%v: %s is admitted: %t, want %t", rules, address(last), got, want)
			}
		}
	}
}
