package capture

import (
	"errors"
	"net/netip"
	"slices"

	"github.com/google/nftables"

	"aether.io/aether/internal/mesh/netns"
)

// Direct is the table "inet aether_egress" in a pod with EgressPolicies. It copies the pod's DNS replies to the agent,
// and selects the outside connections that skip Envoy if [Rules.Direct] is set. It is not safe for concurrent use.
type Direct struct {
	socket *Table        // only for its connection
	have   directContent // nil if the kernel's state is unknown
	rules  *DirectRules  // nil if they are unknown
}

// NewDirect returns the table of a namespace. It does no I/O.
func NewDirect(namespace netns.Namespace) *Direct { return &Direct{socket: New(namespace)} }

// Names creates the table if necessary, and returns the names that it stores.
func (d *Direct) Names() (names []Resolution, err error) {
	err = d.use(d.load)
	for e := range d.have {
		if e.set == setNames {
			names = append(names, Resolution{Name: e.comment, Address: netip.AddrFrom16([16]byte([]byte(e.key))).Unmap()})
		}
	}
	return names, err
}

// Apply creates or changes the table, and undoes changes by other programs. A destination that is allowed before and
// after the call is allowed throughout.
func (d *Direct) Apply(r DirectRules, e DirectElements) error {
	want := e.content()
	for _, port := range r.heldPorts() {
		want[directElement{set: setHeldPorts, key: string(big16(port))}] = true
	}
	return d.use(func(c *conn) error {
		if err := d.load(c); err != nil {
			return err
		}
		if err := c.changeDirect(want.without(d.have), c.nft.SetAddElements); err != nil {
			return err
		}
		if d.rules == nil || *d.rules != r {
			if err := c.writeDirectRules(r); err != nil {
				return err
			}
		}
		removed := d.have.without(want)
		d.have = want
		d.rules = &r
		return c.changeDirect(removed, c.nft.SetDeleteElements)
	})
}

// Add adds elements to those of the last Apply. After an error, call Apply.
func (d *Direct) Add(e DirectElements) error {
	added := e.content().without(d.have)
	switch {
	case len(added) == 0:
		return nil
	case d.have == nil:
		return errors.New("the last write of the resolved addresses has failed")
	case len(d.have)+len(added) > 2*MaxDirect:
		return errors.New("the sets of resolved addresses are full")
	}
	for _, one := range added {
		d.have[one] = true
	}
	return d.use(func(c *conn) error { return c.changeDirect(added, c.nft.SetAddElements) })
}

// End replaces the list of connections that are reset when the pod next sends a packet. It has no effect on those that
// are redirected to Envoy.
func (d *Direct) End(flows []Flow) error {
	var ended []directElement
	for _, f := range flows {
		ended = append(ended, setEnded4.element(f.To.Addr(), f.To.Port(), f.SourcePort))
	}
	return d.use(func(c *conn) error {
		c.nft.FlushSet(setEnded4.set())
		c.nft.FlushSet(setEnded6.set())
		c.pending = true
		return c.changeDirect(ended, c.nft.SetAddElements)
	})
}

// Close releases the netlink socket and leaves the table in place.
func (d *Direct) Close() error {
	d.have = nil
	return d.socket.Close()
}

func (d *Direct) use(f func(*conn) error) error {
	err := d.socket.use("write the egress table of", f)
	if err != nil {
		d.have = nil
	}
	return err
}

// load reads the table, unless only this connection has changed the ruleset since the last reading.
func (d *Direct) load(c *conn) error {
	undisturbed, err := c.undisturbed()
	if err != nil || undisturbed && d.have != nil {
		return err
	}
	complete, err := c.hasDirect(d.rules)
	if err != nil {
		return err
	}
	if !complete || d.have == nil {
		d.rules = nil
		if err := c.createDirect(); err != nil {
			return err
		}
	}
	c.generation, err = c.readGeneration()
	if err != nil {
		return err
	}
	d.have, err = c.readDirect()
	return err
}

// hasDirect reports whether the table still has its rules.
func (c *conn) hasDirect(r *DirectRules) (bool, error) {
	t, err := c.find(directTable())
	if t == nil || r == nil {
		return false, err
	}
	for _, ch := range append(r.chains(), chain{rangesChain(), r.rangeRules()}) {
		written, err := c.nft.GetRules(t, ch.Chain)
		if err != nil || !ch.hasRules(written) {
			return false, err
		}
	}
	return t.Flags == 0, nil
}

// createDirect adds the sets and chains that are missing.
func (c *conn) createDirect() error {
	c.nft.AddTable(directTable())
	for id := range directSetCount {
		if err := c.nft.AddSet(id.set(), nil); err != nil {
			return err
		}
	}
	c.nft.AddChain(rangesChain())
	c.nft.AddChain(holdChain())
	c.nft.AddChain(reportChain())
	for _, ch := range (DirectRules{}).chains() {
		c.nft.AddChain(ch.Chain)
	}
	return c.commit()
}

func (c *conn) writeDirectRules(r DirectRules) error {
	if err := c.writeFirstSupported(reportChain(), reportRule(r.Slot)); err != nil {
		return err
	}
	if err := c.replaceRanges(r.rangeRules()); err != nil {
		return err
	}
	if r.Policy == nil { // a later policy may allow these connections
		c.nft.FlushSet(setEnded4.set())
		c.nft.FlushSet(setEnded6.set())
	} else if err := c.writeFirstSupported(holdChain(), holdRules(r.Slot)...); err != nil {
		return err
	}
	for _, ch := range r.chains() {
		c.nft.FlushChain(ch.Chain)
		c.addRules(ch)
	}
	return c.commit()
}

// replaceRanges adds the new rules before it deletes the old ones. The replies to a single transaction would not fit in
// the socket's buffer.
func (c *conn) replaceRanges(rules []rule) error {
	const perTransaction = 32
	old, err := c.nft.GetRules(directTable(), rangesChain())
	if err != nil {
		return err
	}
	for chunk := range slices.Chunk(rules, perTransaction) {
		c.addRules(chain{rangesChain(), chunk})
		if err := c.commit(); err != nil {
			return err
		}
	}
	for chunk := range slices.Chunk(old, perTransaction) {
		for _, r := range chunk {
			if err := c.nft.DelRule(r); err != nil {
				return err
			}
		}
		c.pending = true
		if err := c.commit(); err != nil {
			return err
		}
	}
	return nil
}

// writeFirstSupported gives a chain the first rule for which the kernel has the modules. Each attempt is a transaction
// with one rule, because the library waits until the timeout if a larger one fails.
func (c *conn) writeFirstSupported(ch *nftables.Chain, alternatives ...rule) (err error) {
	for _, r := range alternatives {
		c.nft.FlushChain(ch)
		c.addRules(chain{ch, []rule{r}})
		err = c.commit()
		if err == nil {
			break
		}
		c.generation--
	}
	return err
}

func (c *conn) deleteDirect() error {
	t, err := c.find(directTable())
	if t == nil {
		return err
	}
	c.nft.DelTable(t)
	c.pending = true
	return c.commit()
}
