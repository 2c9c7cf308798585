package capture

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/model/mesh"
)

// Envoy connects to the application from the caller's address, so the replies would leave the pod. The return
// path marks them, and a routing rule delivers marked packets locally (ADR 0047).

// returnMark marks those replies. It is also the number of their tracking zone and of their routing table.
const returnMark = mesh.SocketMark + 1

// returnTable is separate because the agent of 0.2.0 recreates a table that has an unknown chain. It also
// records that the routes and the sysctls need to be restored, so it is created first and deleted last.
func returnTable() *nftables.Table {
	return &nftables.Table{Family: nftables.TableFamilyINet, Name: "aether_return"}
}

const directionOriginal, directionReply = 0, 1

// returnChain runs late, so that the application's own rules cannot change the mark.
func returnChain() chain {
	ch := baseChain("replies", nftables.ChainTypeRoute, nftables.ChainHookOutput, nftables.ChainPriorityRef(200))
	ch.Table = returnTable()
	return chain{ch, []rule{newRule("from the application to Envoy",
		is(&expr.Ct{Key: expr.CtKeyZONE, Register: firstWord}, binary.NativeEndian.AppendUint16(nil, returnMark)),
		is(&expr.Ct{Key: expr.CtKeyDIRECTION, Register: firstWord}, []byte{directionReply}),
		[]expr.Any{&expr.Immediate{Register: firstWord, Data: native32(returnMark)}, &expr.Meta{Key: expr.MetaKeyMARK, Register: firstWord, SourceRegister: true}},
	)}}
}

// writeReturnTable creates the table or replaces its rules, and reports whether it existed.
func (c *conn) writeReturnTable() (existed bool, err error) {
	own, err := c.namespace.Addresses()
	if err != nil {
		return false, err
	}
	found, err := c.find(returnTable())
	if err != nil {
		return false, err
	}
	replies := returnChain()
	c.nft.AddTable(returnTable())
	c.nft.AddChain(zoneChain())
	c.nft.FlushChain(c.nft.AddChain(replies.Chain))
	c.addRules(replies)
	if err := c.commit(); err != nil {
		return false, err
	}
	return found != nil, c.writeZoneRules(own)
}

// addReturnRoutes adds the routes and routing rules that are missing.
func (c *conn) addReturnRoutes(ipv6 bool) error {
	return c.namespace.Do(func() error {
		err := addReturnRoute(unix.AF_INET)
		if err == nil && ipv6 {
			// A pod that sets the sysctl disable_ipv6 cannot have the route, and does not need it.
			if err = addReturnRoute(unix.AF_INET6); errors.Is(err, unix.EACCES) {
				return nil
			}
		}
		return err
	})
}

// prepare enables port reuse and tracks the open connections. It runs once, and a failure does not stop the pod.
func (c *conn) prepare() error {
	return errors.Join(c.override(portReuseOverride()), c.trackAccepted())
}

// deleteReturnPath changes nothing in a namespace without the table.
func (c *conn) deleteReturnPath() error {
	found, err := c.chainsOf(returnTable())
	if err != nil || len(found) == 0 {
		return err
	}
	marked := func(marker *nftables.Chain) bool {
		return slices.ContainsFunc(found, func(ch *nftables.Chain) bool { return ch.Name == marker.Name })
	}
	for _, o := range []override{portReuseOverride(), earlyDemuxOverride()} {
		if !marked(o.marker()) {
			continue
		}
		if err := c.restore(o); err != nil {
			return fmt.Errorf("restore %s: %w", o.path, err)
		}
	}
	if marked(reservedMarker()) {
		if err := c.releasePorts(); err != nil {
			return fmt.Errorf("restore %s: %w", reservedPorts, err)
		}
	}
	if err := c.namespace.Do(func() error {
		return errors.Join(deleteReturnRoute(unix.AF_INET), deleteReturnRoute(unix.AF_INET6))
	}); err != nil {
		return err
	}
	c.nft.DelTable(returnTable())
	return c.nft.Flush()
}
