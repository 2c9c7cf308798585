package capture

import (
	"net/netip"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// firstCounterID is above the IDs of the table's other sets.
const firstCounterID = 1000

// counterSets returns the sets that the kernel fills, with a counter in each element. The total is a set too,
// because the counter of a rule is lost when the rules change. No element expires, because expiry would wake the
// kernel every second for each pod.
func counterSets() (total, callers4, callers6 *nftables.Set) {
	set := func(id uint32, name string, keyType nftables.SetDatatype, size uint32) *nftables.Set {
		return &nftables.Set{Table: table(), ID: firstCounterID + id, Name: name, KeyType: keyType, Dynamic: true, Size: size}
	}
	const families = 2
	return set(0, "refusals", nftables.TypeNFProto, families),
		set(1, "refused_callers", nftables.MustConcatSetType(nftables.TypeIPAddr, nftables.TypeInetService), MaxCallers),
		set(2, "refused_callers6", nftables.MustConcatSetType(nftables.TypeIP6Addr, nftables.TypeInetService), MaxCallers)
}

// addCounters queues the sets of countRules. Those that exist keep their elements.
func (c *conn) addCounters(m mode) error {
	if !m.strict {
		return nil
	}
	total, callers4, callers6 := counterSets()
	for _, s := range []*nftables.Set{total, callers4, callers6} {
		if err := c.nft.AddSet(s, nil); err != nil {
			return err
		}
	}
	return nil
}

// countRules precede the reset. It must be a rule of its own, because a full set ends the rule that adds to it.
func countRules() []rule {
	count := func(s *nftables.Set, loads ...expr.Any) []expr.Any {
		return append(loads, &expr.Dynset{
			SrcRegKey: firstWord, SetName: s.Name, SetID: s.ID, Operation: unix.NFT_DYNSET_OP_ADD, Exprs: []expr.Any{&expr.Counter{}},
		})
	}
	total, callers4, callers6 := counterSets()
	return []rule{
		newRule("count refusals", syn(), count(total, &expr.Meta{Key: expr.MetaKeyNFPROTO, Register: firstWord})),
		newRule("count refused callers", syn(), family(unix.NFPROTO_IPV4), count(callers4, ipv4Source(), destinationPort(secondWord))),
		newRule("count refused callers over IPv6", syn(), family(unix.NFPROTO_IPV6), count(callers6, ipv6Source(), destinationPort(fifthWord))),
	}
}

func (c *conn) readRefusals() (Refusals, error) {
	r := Refusals{Callers: map[Caller]uint64{}}
	total, callers4, callers6 := counterSets()
	err := c.visitCounters(total, func(_ key, n uint64) { r.Total += n })
	if err != nil || r.Total == 0 {
		return r, err
	}
	add := func(a netip.AddrPort, n uint64) { r.Callers[Caller{Source: a.Addr(), Port: a.Port()}] = n }
	err = c.visitCounters(callers4, func(k key, n uint64) { add(k.service4(), n) })
	if err != nil {
		return r, err
	}
	err = c.visitCounters(callers6, func(k key, n uint64) { add(k.service6(), n) })
	return r, err
}

func (c *conn) visitCounters(s *nftables.Set, visit func(key, uint64)) error {
	elements, err := c.nft.GetSetElements(s)
	for _, e := range elements[:min(len(elements), MaxCallers)] {
		if e.Counter != nil {
			var k key
			copy(k[:], e.Key)
			visit(k, e.Counter.Packets)
		}
	}
	return err
}

func (c *conn) forgetCallers() error {
	_, callers4, callers6 := counterSets()
	c.nft.FlushSet(callers4)
	c.nft.FlushSet(callers6)
	c.pending = true
	return c.commit()
}
