package capture

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/userdata"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/mesh/netns"
)

const (
	// maxElements bounds a message and a transaction. A netlink attribute holds at most 64 KiB, and a
	// transaction must fit in the socket's send buffer.
	maxElements = 1000
	// timeout bounds an operation. The library waits for one reply per message, but the kernel sends a
	// single reply when it rejects a whole transaction.
	timeout = 10 * time.Second
	// bufferBytes lets the socket hold a transaction with mesh.MaxPlaintext rules, and its replies.
	bufferBytes = 1 << 20
)

// conn is a lasting connection. Closing a netfilter socket after a deletion waits for the kernel to
// release the deleted objects, which is too slow to do for every change.
type conn struct {
	nft       *nftables.Conn
	socket    *netlink.Conn
	namespace netns.Namespace
	queued    int // set elements in the current transaction
	// pending means that the current transaction is not empty.
	pending bool
	// generation is the ruleset's generation at the last read, plus the transactions committed since.
	generation uint32
}

func dial(namespace netns.Namespace) (*conn, error) {
	c := &conn{namespace: namespace}
	err := namespace.Do(func() (err error) {
		c.nft, err = nftables.New(nftables.AsLasting(), nftables.WithSockOptions(func(socket *netlink.Conn) error {
			c.socket = socket
			readErr := socket.SetReadBuffer(bufferBytes)
			writeErr := socket.SetWriteBuffer(bufferBytes)
			return errors.Join(readErr, writeErr)
		}))
		return err
	})
	if errors.Is(err, unix.EPROTONOSUPPORT) {
		return nil, fmt.Errorf("%w: %w", errNoNftables, err)
	}
	if err != nil {
		return nil, err
	}
	return c, nil
}

func (c *conn) close() error { return c.nft.CloseLasting() }

func (c *conn) withDeadline(f func(*conn) error) error {
	if err := c.socket.SetDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	err := f(c)
	switch {
	case errors.Is(err, unix.EPERM):
		return fmt.Errorf("%w (needs CAP_NET_ADMIN)", err)
	case errors.Is(err, unix.EOPNOTSUPP), errors.Is(err, unix.ENOENT):
		return fmt.Errorf("%w (the kernel may lack an nftables module)", err)
	}
	return err
}

// find returns a table, or nil if it does not exist.
func (c *conn) find(table *nftables.Table) (*nftables.Table, error) {
	t, err := c.nft.ListTableOfFamily(table.Name, table.Family)
	if errors.Is(err, unix.ENOENT) {
		return nil, nil
	}
	if errors.Is(err, unix.EINVAL) || errors.Is(err, unix.EOPNOTSUPP) { // netfilter has no such subsystem
		return nil, fmt.Errorf("%w: %w", errNoNftables, err)
	}
	return t, err
}

func (c *conn) delete() error {
	t, err := c.find(table())
	if t != nil {
		c.nft.DelTable(t)
		err = c.nft.Flush()
	}
	if err != nil {
		return err
	}
	if err := c.deleteDirect(); err != nil {
		return err
	}
	return c.deleteReturnPath()
}

// readGeneration returns a counter that each nftables transaction in the namespace increments.
func (c *conn) readGeneration() (uint32, error) {
	const headerSize = 4 // struct nfgenmsg
	replies, err := c.socket.Execute(netlink.Message{
		Header: netlink.Header{Type: unix.NFNL_SUBSYS_NFTABLES<<8 | unix.NFT_MSG_GETGEN, Flags: netlink.Request},
		Data:   make([]byte, headerSize),
	})
	if err != nil {
		return 0, err
	}
	for _, reply := range replies {
		attributes, _ := netlink.UnmarshalAttributes(reply.Data[min(headerSize, len(reply.Data)):])
		for _, a := range attributes {
			if a.Type == unix.NFTA_GEN_ID && len(a.Data) == 4 {
				return binary.BigEndian.Uint32(a.Data), nil
			}
		}
	}
	return 0, errors.New("the kernel did not report the ruleset's generation")
}

// undisturbed reports whether only this connection has changed the ruleset since it last read it.
func (c *conn) undisturbed() (bool, error) {
	current, err := c.readGeneration()
	return current == c.generation, err
}

func (c *conn) read() (_ state, err error) {
	if c.generation, err = c.readGeneration(); err != nil {
		return state{}, err
	}
	t, err := c.find(table())
	if t == nil {
		return state{}, err
	}
	s := state{exists: true, intact: t.Flags == 0} // a flag makes the table dormant or gives it an owner
	if err := c.readSets(&s); err != nil {
		return state{}, err
	}
	if err := c.readChains(&s); err != nil {
		return state{}, err
	}
	return s, nil
}

func (c *conn) readSets(s *state) error {
	found, err := c.nft.GetSets(table())
	if err != nil {
		return err
	}
	for id := range setCount {
		want := id.set()
		i := slices.IndexFunc(found, func(have *nftables.Set) bool { return have.Name == want.Name })
		if i < 0 && id.isOptional() {
			continue
		}
		if i < 0 {
			s.missing = append(s.missing, id)
			continue
		}
		if have := found[i]; have.KeyType.Bytes != want.KeyType.Bytes || have.Interval || have.IsMap || have.Constant {
			s.intact = false
			continue
		}
		elements, err := c.nft.GetSetElements(want)
		if err != nil {
			return err
		}
		s.sets[id] = keys(elements, func(e nftables.SetElement) (k key, ok bool) {
			copy(k[:], e.Key)
			return k, true
		})
	}
	return nil
}

func (c *conn) readChains(s *state) error {
	found, err := c.chainsOf(table())
	if err != nil {
		return err
	}
	written := map[string][]*nftables.Rule{}
	for _, have := range found {
		rules, err := c.nft.GetRules(table(), have)
		if err != nil {
			return err
		}
		written[have.Name] = rules
		for _, r := range rules {
			s.note(commentOf(r))
			s.notePlaintext(commentOf(r))
		}
	}
	wanted := chains(s.content)
	s.intact, s.hasRules = s.intact && len(found) == len(wanted), true
	for _, want := range wanted {
		s.intact = s.intact && slices.ContainsFunc(found, want.isDefinedAs)
		s.hasRules = s.hasRules && want.hasRules(written[want.Name])
	}
	return nil
}

func commentOf(r *nftables.Rule) string {
	comment, _ := userdata.GetString(r.UserData, userdata.TypeComment)
	return comment
}

// hasRules compares the chain's rules with those in the kernel, by their comments.
func (ch chain) hasRules(written []*nftables.Rule) bool {
	return slices.EqualFunc(written, ch.rules, func(have *nftables.Rule, want rule) bool { return commentOf(have) == want.comment })
}

func (c *conn) chainsOf(t *nftables.Table) ([]*nftables.Chain, error) {
	found, err := c.nft.ListChainsOfTableFamily(t.Family)
	return slices.DeleteFunc(found, func(have *nftables.Chain) bool { return have.Table.Name != t.Name }), err
}

func (ch chain) isDefinedAs(have *nftables.Chain) bool {
	return have.Name == ch.Name && have.Type == ch.Type && have.Hooknum != nil && have.Priority != nil && have.Policy != nil &&
		*have.Hooknum == *ch.Hooknum && *have.Priority == *ch.Priority && *have.Policy == *ch.Policy
}

// write changes the table from have to want. It adds elements first and removes them last, so that
// nothing in both states is ever missing.
func (c *conn) write(have state, want content) error {
	if !have.intact {
		if err := c.recreate(have.exists, want); err != nil {
			return err
		}
		have = state{content: content{mode: want.mode, plaintext: want.plaintext}, hasRules: true}
	}
	for _, id := range slices.Concat(have.missing, newSets(have.mode, want.mode)) {
		if err := c.nft.AddSet(id.set(), nil); err != nil {
			return err
		}
		c.pending = true
	}
	var removed [setCount][]key
	// The sets of strict mode come first, so that they are in the transaction that creates a strict table.
	for id := range setCount {
		var added []key
		added, removed[id] = difference(have.sets[id], want.sets[id])
		if err := c.change(id, added, c.nft.SetAddElements); err != nil {
			return err
		}
	}
	if !have.hasRules || have.mode != want.mode || !slices.Equal(have.plaintext, want.plaintext) {
		if err := c.addCounters(want.mode); err != nil {
			return err
		}
		c.nft.FlushTable(table()) // deletes only the rules
		c.changeOutsideChain(have.mode, want.mode)
		c.addRules(chains(want)...)
	}
	// A packet can see one set before a commit and the next set after it. It would miss an element
	// that moves between them in a single transaction.
	if err := c.commit(); err != nil {
		return err
	}
	for id := range setCount {
		if err := c.change(id, removed[id], c.nft.SetDeleteElements); err != nil {
			return err
		}
	}
	return c.commit()
}

// recreate queues a table with empty sets. It replaces a damaged table in the same transaction, so
// connection tracking stays active and redirected connections survive.
func (c *conn) recreate(exists bool, want content) error {
	if exists {
		c.nft.DelTable(table())
	}
	c.nft.AddTable(table())
	for id := range setCount {
		if id.isOptional() && !want.outsideServices {
			continue
		}
		if err := c.nft.AddSet(id.set(), nil); err != nil {
			return err
		}
	}
	if err := c.addCounters(want.mode); err != nil {
		return err
	}
	for _, ch := range chains(want) {
		c.nft.AddChain(ch.Chain)
	}
	c.addRules(chains(want)...)
	return nil
}

func (c *conn) addRules(all ...chain) {
	c.pending = true
	for _, ch := range all {
		for _, r := range ch.rules {
			comment := userdata.AppendString(nil, userdata.TypeComment, r.comment)
			c.nft.AddRule(&nftables.Rule{Table: ch.Table, Chain: ch.Chain, Exprs: r.exprs, UserData: comment})
		}
	}
}

// change queues the addition or deletion of elements, and commits whenever a transaction is full.
func (c *conn) change(id setID, changed []key, queue func(*nftables.Set, []nftables.SetElement) error) error {
	for chunk := range slices.Chunk(changed, maxElements) {
		if c.queued+len(chunk) > maxElements {
			if err := c.commit(); err != nil {
				return err
			}
		}
		set := id.set()
		elements := make([]nftables.SetElement, len(chunk))
		for i := range chunk {
			elements[i].Key = chunk[i][:set.KeyType.Bytes]
		}
		if err := queue(set, elements); err != nil {
			return err
		}
		c.queued, c.pending = c.queued+len(chunk), true
	}
	return nil
}

func (c *conn) commit() error {
	if c.pending {
		c.generation++
	}
	c.queued, c.pending = 0, false
	return c.nft.Flush()
}
