package capture

import (
	"errors"
	"fmt"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/model/mesh"
)

// Envoy connects to the application from the caller's address, so the replies would leave the pod. The return
// path marks them, and a routing rule delivers marked packets locally (ADR 0070).

// returnMark marks those connections and their replies, and is the number of the routing table.
const returnMark = mesh.SocketMark + 1

// returnTable is separate because the agent of 0.2.0 recreates a table that has an unknown chain. It also
// records that the routes and the sysctl need to be restored, so it is created first and deleted last.
func returnTable() *nftables.Table {
	return &nftables.Table{Family: nftables.TableFamilyINet, Name: "aether_return"}
}

// reuseMarker is an empty chain that exists if the pod had the default of tcp_tw_reuse before.
func reuseMarker() *nftables.Chain {
	return &nftables.Chain{Table: returnTable(), Name: "tcp_tw_reuse_was_2"}
}

func returnChain() chain {
	const original, reply = 0, 1
	ch := baseChain("replies", nftables.ChainTypeRoute, nftables.ChainHookOutput, nftables.ChainPriorityMangle)
	ch.Table = returnTable()
	direction := func(d byte) []expr.Any { return is(&expr.Ct{Key: expr.CtKeyDIRECTION, Register: firstWord}, []byte{d}) }
	mark := &expr.Immediate{Register: firstWord, Data: native32(returnMark)}
	return chain{ch, []rule{
		newRule("from Envoy to the application",
			meta(expr.MetaKeyMARK, native32(mesh.SocketMark)), meta(expr.MetaKeyOIF, native32(loopbackIndex)), direction(original),
			[]expr.Any{mark, &expr.Ct{Key: expr.CtKeyMARK, Register: firstWord, SourceRegister: true}}),
		newRule("from the application to Envoy",
			is(&expr.Ct{Key: expr.CtKeyMARK, Register: firstWord}, native32(returnMark)), direction(reply),
			[]expr.Any{mark, &expr.Meta{Key: expr.MetaKeyMARK, Register: firstWord, SourceRegister: true}}),
	}}
}

// hasReturnChain reports whether the chain is as defined.
func (c *conn) hasReturnChain() (bool, error) {
	want := returnChain()
	found, err := c.chainsOf(want.Table)
	if err != nil || !slices.ContainsFunc(found, want.isDefinedAs) {
		return false, err
	}
	comments, err := c.comments(want.Chain)
	return want.hasComments(comments), err
}

// writeReturnChain creates the chain, or replaces its rules.
func (c *conn) writeReturnChain() error {
	ch := returnChain()
	c.nft.AddTable(ch.Table)
	c.nft.AddChain(ch.Chain)
	c.nft.FlushChain(ch.Chain)
	c.addRules(ch)
	return c.commit()
}

// addReturnRoutes adds the routes and routing rules that are missing.
func (c *conn) addReturnRoutes(ipv6 bool) error {
	return c.namespace.Do(func() error {
		err := changeReturnRoute(unix.AF_INET, true)
		if err == nil && ipv6 {
			// A pod that sets the sysctl disable_ipv6 cannot have the route, and does not need it.
			if err = changeReturnRoute(unix.AF_INET6, true); errors.Is(err, unix.EACCES) {
				return nil
			}
		}
		return err
	})
}

// enablePortReuse lets new connections use the ports of those in TIME_WAIT. Linux does that by default only
// for loopback addresses. All of a pod's connections to a peer share one destination port, and Envoy's
// connections to the application are as local as those over loopback.
func (c *conn) enablePortReuse() error {
	value, err := readPortReuse(c.namespace)
	if err != nil || value != reuseLoopback {
		return err
	}
	if err := writePortReuse(c.namespace, reuseAll); err != nil {
		return err
	}
	c.nft.AddChain(reuseMarker())
	c.pending = true
	return c.commit()
}

// deleteReturnPath changes nothing in a namespace without the table.
func (c *conn) deleteReturnPath() error {
	found, err := c.chainsOf(returnTable())
	if err != nil || len(found) == 0 {
		return err
	}
	if slices.ContainsFunc(found, func(ch *nftables.Chain) bool { return ch.Name == reuseMarker().Name }) {
		value, err := readPortReuse(c.namespace)
		if err == nil && value == reuseAll {
			err = writePortReuse(c.namespace, reuseLoopback)
		}
		if err != nil {
			return fmt.Errorf("restore %s: %w", portReuse, err)
		}
	}
	if err := c.namespace.Do(func() error {
		return errors.Join(changeReturnRoute(unix.AF_INET, false), changeReturnRoute(unix.AF_INET6, false))
	}); err != nil {
		return err
	}
	c.nft.DelTable(returnTable())
	return c.nft.Flush()
}
