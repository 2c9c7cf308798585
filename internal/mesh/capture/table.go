package capture

import (
	"errors"
	"fmt"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/model/mesh"
)

// ErrNoTable means that the namespace has no table.
var ErrNoTable = errors.New("the nftables table inet aether does not exist")

var errNoNftables = errors.New("the kernel has no nftables")

// repairs limits how many tables are read or written in full at the same time. Each needs several MiB in a
// large mesh, and all pods of a node need one together when the agent starts.
var repairs = make(chan struct{}, 4)

// Table is the table in one namespace. It is not safe for concurrent use, but different Tables are
// independent. Errors wrap netns.ErrGone if the namespace was already deleted when the Table connected.
//
// A Table holds a netlink socket, which keeps the namespace alive. Call Close when the pod is gone.
type Table struct {
	namespace netns.Namespace
	conn      *conn    // nil before the first use, after Close and after an error
	applied   *content // the kernel's state; nil if unknown
	// confirmed means that applied was read back, and that the connection has not read since.
	confirmed              bool
	warning, sysctlWarning error
	revoked                mesh.Plaintext // see TakeRevoked
}

// state is the result of reading a table from the kernel.
type state struct {
	content
	exists bool
	// intact means that the table is active and has the right sets and chains, so that it can be
	// changed in place.
	intact bool
	// hasRules means that the chains have exactly the rules for content.mode.
	hasRules bool
	// missing lists the sets to add, as in the table of an earlier release.
	missing []setID
}

func (s state) matches(want content) bool {
	return s.intact && s.hasRules && len(s.missing) == 0 && s.equal(want)
}

// New returns the table of a namespace. It does no I/O.
func New(namespace netns.Namespace) *Table { return &Table{namespace: namespace} }

// Apply creates the table or changes it to r. It sends only the differences from the previous call,
// and nothing if there are none. The first call adopts an existing table.
//
// A destination that is in both the old and the new rules is captured throughout, even if it moves to
// another listener. If both are strict, plaintext is refused throughout. After an error the table may
// be partly changed, and the next call completes it.
func (t *Table) Apply(r Rules) error {
	want := r.content()
	if t.applied != nil && t.applied.equal(want) {
		return nil
	}
	if t.applied != nil {
		have := state{content: *t.applied, exists: true, intact: true, hasRules: true}
		t.noteRevoked(have.content, want)
		if t.use("update", func(c *conn) error { return c.write(have, want) }) == nil {
			t.applied = &want
			return nil
		}
		// Another program may have changed the table, so start from the kernel's state.
	}
	_, err := t.Repair(r)
	return err
}

// Repair is like Apply, but also undoes changes by other programs. It reports whether the table
// differed from r. It is cheap enough to call periodically: once it has found the table correct, it
// reads it again only after another program has changed nftables in the namespace.
func (t *Table) Repair(r Rules) (differed bool, err error) {
	want := r.content()
	if t.applied != nil && t.confirmed && t.undisturbed() {
		differed = !t.applied.equal(want)
		if err := t.use("route", func(c *conn) error { return t.maintain(c, r.IPv6) }); err != nil {
			return differed, err
		}
		return differed, t.Apply(r)
	}
	repairs <- struct{}{}
	defer func() { <-repairs }()
	err = t.use("write", func(c *conn) error {
		have, err := c.read()
		if err != nil {
			return err
		}
		// The return path comes first, because the rules may switch to an Envoy that needs it.
		if err := t.writeReturnPath(c, r.IPv6); err != nil {
			return err
		}
		differed = !have.matches(want)
		t.noteRevoked(have.content, want)
		// Rules are compared by their comments. Another version may have written different
		// expressions under the same comments, so adoption replaces the rules.
		have.hasRules = have.hasRules && t.applied != nil
		err = c.write(have, want)
		if err != nil || !have.exists || have.slot == want.slot {
			return err
		}
		return c.forgetResetFlows()
	})
	if err == nil {
		t.applied, t.confirmed = &want, !differed
	}
	return differed, err
}

func (t *Table) writeReturnPath(c *conn, ipv6 bool) error {
	existed, err := c.writeReturnTable()
	if err != nil {
		return err
	}
	if !existed {
		t.warning = c.prepare()
	}
	return t.maintain(c, ipv6)
}

// maintain restores the settings of the pod that are not in nftables.
func (t *Table) maintain(c *conn, ipv6 bool) error {
	portsErr := c.reservePorts()
	demuxErr := c.avoidEarlyDemux()
	t.sysctlWarning = errors.Join(portsErr, demuxErr)
	return c.addReturnRoutes(ipv6)
}

// Warning returns why a sysctl was not set, or why the connections from before the table are not
// protected from Envoy's. The pod works without either.
func (t *Table) Warning() error { return errors.Join(t.warning, t.sysctlWarning) }

func (t *Table) undisturbed() (yes bool) {
	return t.use("check", func(c *conn) (err error) {
		yes, err = c.undisturbed()
		return err
	}) == nil && yes
}

// Verify reads the table and returns an error if it differs from r. It changes nothing.
func (t *Table) Verify(r Rules) error {
	have, err := t.read()
	if err == nil && !have.matches(r.content()) {
		return fmt.Errorf("the capture rules in %s differ from the expected rules", t.namespace.Path)
	}
	return err
}

// Read returns the rules that are in the kernel. The error wraps ErrNoTable if there are none.
func (t *Table) Read() (Rules, error) {
	have, err := t.read()
	return have.rules(), err
}

func (t *Table) read() (have state, err error) {
	t.confirmed = false
	err = t.use("read", func(c *conn) (err error) {
		have, err = c.read()
		return err
	})
	if err == nil && !have.exists {
		err = fmt.Errorf("%s: %w", t.namespace.Path, ErrNoTable)
	}
	return have, err
}

// ReleaseFlows prepares for Delete once Envoy has no connections, and reports whether that is safe now. A plaintext
// connection whose source port clashed with one of Envoy's is translated, and needs the table until it closes.
// ReleaseFlows deletes Envoy's entries in connection tracking, so that no further port clashes.
func (t *Table) ReleaseFlows() (released bool, err error) {
	err = t.use("release the connections of", func(c *conn) (err error) {
		released, err = c.releaseFlows()
		return err
	})
	return released, err
}

// Delete deletes the table and the return path, if they exist. Redirected connections that are still open then hang, so
// apply the zero Rules, and wait for them and for ReleaseFlows first.
func (t *Table) Delete() error {
	t.applied = nil
	if err := t.use("delete", (*conn).delete); !errors.Is(err, errNoNftables) {
		return err
	}
	return nil
}

// DeleteDirect deletes the namespace's [Direct] table, if it exists.
func (t *Table) DeleteDirect() error {
	return t.use("delete the egress table of", (*conn).deleteDirect)
}

// Close releases the netlink socket and leaves the table in place. A later call connects again.
func (t *Table) Close() error {
	c := t.conn
	t.conn, t.applied = nil, nil
	if c == nil {
		return nil
	}
	return c.close()
}

// use calls f with a connection. It closes the connection after an error, because unread replies
// would be mistaken for those of the next request.
func (t *Table) use(verb string, f func(*conn) error) (err error) {
	if t.conn == nil {
		t.conn, err = dial(t.namespace)
	}
	if err == nil {
		err = t.conn.withDeadline(f)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("%s the capture rules in %s: %w", verb, t.namespace.Path, err), t.Close())
	}
	return nil
}
