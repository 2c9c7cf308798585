package capture

import (
	"crypto/sha256"
	"net/netip"
	"slices"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
)

// A SYN is remembered for holdTime, so that its retransmission is not held again. Beyond maxHeld, none is held.
const holdTime, maxHeld = 3 * time.Second, 4096

// maxComment limits the length of a stored name. Linux 6.1 limits a whole element to 255 bytes.
const maxComment = 192

// directSet identifies a set of the Direct table. Each IPv6 set follows its IPv4 counterpart.
type directSet int

const (
	setAllowed4 directSet = iota
	setAllowed6
	setAllPorts4
	setAllPorts6
	setNames
	setHeldPorts
	// The rules change the remaining sets too.
	setEnded4
	setEnded6
	setHeld
	directSetCount
)

func (id directSet) set() *nftables.Set {
	ipv4, ipv6, port := nftables.TypeIPAddr, nftables.TypeIP6Addr, nftables.TypeInetService
	s := [...]nftables.Set{
		setAllowed4:  {Name: "allowed", KeyType: nftables.MustConcatSetType(ipv4, port)},
		setAllowed6:  {Name: "allowed6", KeyType: nftables.MustConcatSetType(ipv6, port)},
		setAllPorts4: {Name: "all_ports", KeyType: ipv4},
		setAllPorts6: {Name: "all_ports6", KeyType: ipv6},
		setNames:     {Name: "names", KeyType: nftables.MustConcatSetType(ipv6, ipv6)}, // an address, and a hash of the name in the comment
		setHeldPorts: {Name: "held_ports", KeyType: port},
		setEnded4:    {Name: "ended", KeyType: nftables.MustConcatSetType(ipv4, port, port), Dynamic: true, Size: 1 << 20},
		setEnded6:    {Name: "ended6", KeyType: nftables.MustConcatSetType(ipv6, port, port), Dynamic: true, Size: 1 << 20},
		setHeld:      {Name: "held", KeyType: nftables.TypeMark, Dynamic: true, Size: maxHeld, HasTimeout: true, Timeout: holdTime}, // sequence numbers
	}[id]
	s.Table = directTable()
	s.ID = uint32(id) + 1
	return &s
}

func (id directSet) has(loads ...expr.Any) []expr.Any {
	return append(slices.Clone(loads), &expr.Lookup{SourceRegister: firstWord, SetName: id.set().Name})
}

// element returns an element of an IPv4 set or of its IPv6 counterpart.
func (id directSet) element(ip netip.Addr, ports ...uint16) directElement {
	if ip.Is6() {
		id++
	}
	k := ip.AsSlice()
	for _, port := range ports {
		k = append(k, byte(port>>8), byte(port), 0, 0)
	}
	return directElement{set: id, key: string(k)}
}

type directElement struct {
	set          directSet
	key, comment string
}

type directContent map[directElement]bool

func (e DirectElements) content() directContent {
	c := directContent{}
	for _, to := range e.Allowed {
		if to.Port() == 0 {
			c[setAllPorts4.element(to.Addr())] = true
		} else {
			c[setAllowed4.element(to.Addr(), to.Port())] = true
		}
	}
	for _, r := range e.Names {
		if len(r.Name) > maxComment {
			continue
		}
		ip, hash := r.Address.As16(), sha256.Sum256([]byte(r.Name))
		c[directElement{set: setNames, key: string(ip[:]) + string(hash[:16]), comment: r.Name}] = true
	}
	return c
}

func (c directContent) without(other directContent) (rest []directElement) {
	for e := range c {
		if !other[e] {
			rest = append(rest, e)
		}
	}
	return rest
}

// readDirect returns the elements that only the agent writes.
func (c *conn) readDirect() (directContent, error) {
	have := directContent{}
	for id := range setEnded4 {
		elements, err := c.nft.GetSetElements(id.set())
		if err != nil {
			return nil, err
		}
		for _, e := range elements {
			have[directElement{set: id, key: string(e.Key), comment: e.Comment}] = true
		}
	}
	return have, nil
}

// changeDirect adds or deletes elements, and commits.
func (c *conn) changeDirect(changed []directElement, queue func(*nftables.Set, []nftables.SetElement) error) error {
	const perMessage = 200 // with the longest names, they fit in a netlink attribute
	for chunk := range slices.Chunk(changed, perMessage) {
		bySet := map[directSet][]nftables.SetElement{}
		for _, e := range chunk {
			bySet[e.set] = append(bySet[e.set], nftables.SetElement{Key: []byte(e.key), Comment: e.comment})
		}
		for id, elements := range bySet {
			if err := queue(id.set(), elements); err != nil {
				return err
			}
		}
		c.pending = true
		if err := c.commit(); err != nil {
			return err
		}
	}
	return c.commit()
}
