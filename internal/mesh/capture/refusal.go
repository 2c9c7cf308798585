package capture

import "net/netip"

// MaxCallers limits the [Refusals.Callers] of each IP family.
const MaxCallers = 128

// Caller is the address of a client, and the port of the pod that it has dialed.
type Caller struct {
	Source netip.Addr
	Port   uint16
}

// Refusals counts the connections that strict mode has reset. The kernel counts them, also while no agent runs.
type Refusals struct {
	Total   uint64            // since the table first became strict
	Callers map[Caller]uint64 // since the last ForgetCallers
}

// Refusals reads the counters of a strict table.
func (t *Table) Refusals() (r Refusals, err error) {
	err = t.use("read the counters of", func(c *conn) (err error) {
		r, err = c.readRefusals()
		return err
	})
	return r, err
}

// ForgetCallers empties [Refusals.Callers] in a strict table, so that the kernel can add new ones.
func (t *Table) ForgetCallers() error { return t.use("reset the counters of", (*conn).forgetCallers) }
