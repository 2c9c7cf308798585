package capture

import (
	"math"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// The offsets of the TTL and of the hop limit in their IP headers.
const ttl4, ttl6 = 8, 7

func guardTable() *nftables.Table {
	return &nftables.Table{Family: nftables.TableFamilyINet, Name: "aether_host"}
}

func guardSets() (ipv4, ipv6 *nftables.Set) {
	return &nftables.Set{Table: guardTable(), ID: 1, Name: "strict_pods", KeyType: nftables.TypeIPAddr},
		&nftables.Set{Table: guardTable(), ID: 2, Name: "strict_pods6", KeyType: nftables.TypeIP6Addr}
}

// notRelayed matches the packets whose TTL, at an offset of the IP header, a Guard has not lowered.
func notRelayed(offset uint32) []expr.Any {
	return []expr.Any{networkHeader(offset, 1), &expr.Cmp{Op: expr.CmpOpGt, Register: firstWord, Data: []byte{RelayedTTL}}}
}

// guardChains lower the TTL of forwarded connections, and of local ones that were made to another address.
// IPVS sends its packets through the output hook, but without a socket.
func guardChains(probeSources []netip.Addr) []chain {
	set4, set6 := guardSets()
	member := func(s *nftables.Set, load expr.Any) []expr.Any {
		return []expr.Any{load, &expr.Lookup{SourceRegister: firstWord, SetName: s.Name, SetID: s.ID}}
	}
	// The checksum is updated in words, so the IPv4 rule writes the TTL together with the protocol.
	lower4 := []expr.Any{&expr.Immediate{Register: firstWord, Data: []byte{RelayedTTL, unix.IPPROTO_TCP}}, &expr.Payload{
		OperationType: expr.PayloadWrite, SourceRegister: firstWord, Base: expr.PayloadBaseNetworkHeader, Offset: ttl4, Len: 2, CsumType: expr.CsumTypeInet, CsumOffset: 10,
	}}
	lower6 := []expr.Any{&expr.Immediate{Register: firstWord, Data: []byte{RelayedTTL}}, &expr.Payload{
		OperationType: expr.PayloadWrite, SourceRegister: firstWord, Base: expr.PayloadBaseNetworkHeader, Offset: ttl6, Len: 1,
	}}
	to4 := slices.Concat(family(unix.NFPROTO_IPV4), syn(), member(set4, ipv4Destination()), is(networkHeader(9, 1), []byte{unix.IPPROTO_TCP}), notRelayed(ttl4))
	to6 := slices.Concat(family(unix.NFPROTO_IPV6), syn(), member(set6, ipv6Destination()), notRelayed(ttl6))
	hasSocket := []expr.Any{&expr.Meta{Key: expr.MetaKeySKUID, Register: firstWord}, &expr.Cmp{Op: expr.CmpOpNeq, Register: firstWord, Data: native32(math.MaxUint32)}}
	forward := baseChain("forwarded", nftables.ChainTypeFilter, nftables.ChainHookForward, nftables.ChainPriorityFilter)
	output := baseChain("translated", nftables.ChainTypeFilter, nftables.ChainHookOutput, nftables.ChainPriorityFilter)
	forward.Table, output.Table = guardTable(), guardTable()
	lower := []rule{newRule("not a probe", to4, lower4), newRule("not a probe over IPv6", to6, lower6)}
	return []chain{
		{forward, append(forwardedProbes(probeSources), lower...)},
		{output, append([]rule{newRule("from a process, without translation", notRedirected(), hasSocket, accept())}, lower...)},
	}
}

// forwardedProbes accepts probes that leave the node and return, as with EKS security groups for pods. A relayed
// client gets a probe's source only after the forward hook, so it returns with its TTL already lowered.
func forwardedProbes(sources []netip.Addr) (rules []rule) {
	for _, ip := range sources {
		protocol, source := byte(unix.NFPROTO_IPV4), ipv4Source()
		if ip = ip.Unmap(); ip.Is6() {
			protocol, source = unix.NFPROTO_IPV6, ipv6Source()
		}
		rules = append(rules, newRule("probes from "+ip.String(), family(protocol), is(source, ip.AsSlice()), notRedirected(), accept()))
	}
	return rules
}

// readGuard returns the protected addresses, sorted, and whether the table is active and has its rules.
func (c *conn) readGuard(t *nftables.Table, layout []chain) (have []netip.Addr, intact bool, err error) {
	sets, err := c.nft.GetSets(t)
	if err != nil {
		return nil, false, err
	}
	for _, s := range sets {
		elements, err := c.nft.GetSetElements(s)
		if err != nil {
			return nil, false, err
		}
		for _, e := range elements {
			if ip, ok := netip.AddrFromSlice(e.Key); ok {
				have = append(have, ip)
			}
		}
	}
	slices.SortFunc(have, netip.Addr.Compare)
	intact = t.Flags == 0
	for _, ch := range layout {
		rules, err := c.nft.GetRules(t, ch.Chain) // fails if the chain was deleted
		intact = intact && err == nil && ch.hasRules(rules)
	}
	return have, intact, nil
}

// writeGuard replaces the table in one transaction, unless it is correct.
func (c *conn) writeGuard(probeSources []netip.Addr, wanted func(have []netip.Addr) []netip.Addr) error {
	t, err := c.find(guardTable())
	if err != nil {
		return err
	}
	layout := guardChains(probeSources)
	have, intact := []netip.Addr(nil), true
	if t != nil {
		if have, intact, err = c.readGuard(t, layout); err != nil {
			return err
		}
	}
	want := wanted(have)
	if intact && slices.Equal(have, want) && (t == nil || len(want) > 0) {
		return nil
	}
	if t != nil {
		c.nft.DelTable(guardTable())
	}
	if len(want) > 0 {
		if err := c.addGuard(want, layout); err != nil {
			return err
		}
	}
	return c.commit()
}

func (c *conn) addGuard(pods []netip.Addr, layout []chain) error {
	c.nft.AddTable(guardTable())
	set4, set6 := guardSets()
	for _, s := range []*nftables.Set{set4, set6} {
		var elements []nftables.SetElement
		for _, ip := range pods {
			if ip.Is4() == (s == set4) {
				elements = append(elements, nftables.SetElement{Key: ip.AsSlice()})
			}
		}
		if err := c.nft.AddSet(s, elements); err != nil {
			return err
		}
	}
	for _, ch := range layout {
		c.nft.AddChain(ch.Chain)
	}
	c.addRules(layout...)
	return nil
}
