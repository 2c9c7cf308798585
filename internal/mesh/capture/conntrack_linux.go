package capture

import (
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/ti-mo/conntrack"
	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/mesh/netns"
)

// establishedTimeout is the kernel's default for idle connections, in seconds.
const establishedTimeout = 5 * 24 * 60 * 60

// withTracking calls f in the namespace, with a connection to its connection tracking.
func withTracking(namespace netns.Namespace, f func(*conntrack.Conn) error) error {
	return namespace.Do(func() error {
		tracking, err := conntrack.Dial(nil)
		if err != nil {
			return err
		}
		return errors.Join(f(tracking), tracking.Close())
	})
}

// trackAccepted adds the connections that the application has accepted to connection tracking, which would
// otherwise notice an idle one only at its next packet.
func (c *conn) trackAccepted() error {
	return withTracking(c.namespace, func(tracking *conntrack.Conn) error {
		err := trackFamily(tracking, unix.AF_INET)
		if err == nil && netns.KernelHasIPv6() {
			err = trackFamily(tracking, unix.AF_INET6)
		}
		return err
	})
}

func trackFamily(tracking *conntrack.Conn, family uint8) error {
	sockets, err := netlink.SocketDiagTCP(family)
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return fmt.Errorf("list the open connections: %w", err)
	}
	listening := map[uint16]bool{}
	for _, s := range sockets {
		if s.State == netlink.TCP_LISTEN {
			listening[s.ID.SourcePort] = true
		}
	}
	for _, s := range sockets {
		if s.State != netlink.TCP_ESTABLISHED || !listening[s.ID.SourcePort] || s.ID.Destination.IsLoopback() {
			continue
		}
		if err := tracking.Create(acceptedFlow(s.ID)); err != nil && !errors.Is(err, unix.EEXIST) {
			return fmt.Errorf("track an open connection: %w", err)
		}
	}
	return nil
}

func acceptedFlow(id netlink.SocketID) conntrack.Flow {
	address := func(ip net.IP) netip.Addr {
		a, _ := netip.AddrFromSlice(ip) // the kernel's addresses are valid
		return a.Unmap()                // an IPv6 socket also accepts IPv4
	}
	flow := conntrack.NewFlow(unix.IPPROTO_TCP, 0, address(id.Destination), address(id.Source), id.DestinationPort, id.SourcePort, establishedTimeout, 0)
	flow.ProtoInfo.TCP = &conntrack.ProtoInfoTCP{State: nl.TCP_CONNTRACK_ESTABLISHED}
	return flow
}

// releaseFlows deletes the entries that can make the kernel change the source port of a new connection. It reports
// whether it found neither such an entry nor an open connection with a changed port.
func (c *conn) releaseFlows() (released bool, err error) {
	released = true
	err = withTracking(c.namespace, func(tracking *conntrack.Conn) error {
		flows, err := tracking.Dump(nil)
		if err != nil {
			return err
		}
		for _, f := range flows {
			isEnvoys := f.TupleOrig.Zone == returnMark
			if !isEnvoys && !hasChangedPort(f) {
				continue
			}
			if released = false; !isEnvoys && f.ProtoInfo.TCP.State < nl.TCP_CONNTRACK_TIME_WAIT {
				continue
			}
			if err := deleteFlow(tracking, f); err != nil {
				return err
			}
		}
		return nil
	})
	return released, err
}

// forgetResetFlows deletes the entries of redirected connections that were reset, as by an Envoy that was killed. For 10 s,
// the kernel would send a new connection with the same ports to that Envoy's slot.
func (c *conn) forgetResetFlows() error {
	return withTracking(c.namespace, func(tracking *conntrack.Conn) error {
		flows, err := tracking.Dump(nil)
		if err != nil {
			return err
		}
		for _, f := range flows {
			if f.ProtoInfo.TCP == nil || f.ProtoInfo.TCP.State != nl.TCP_CONNTRACK_CLOSE || !f.Status.DstNAT() {
				continue
			}
			if err := deleteFlow(tracking, f); err != nil {
				return err
			}
		}
		return nil
	})
}

// deleteFlow succeeds if the entry has already expired.
func deleteFlow(tracking *conntrack.Conn, f conntrack.Flow) error {
	err := tracking.Delete(conntrack.Flow{TupleOrig: f.TupleOrig, TupleReply: f.TupleReply})
	if errors.Is(err, unix.ENOENT) {
		return nil
	}
	return err
}

// hasChangedPort reports whether only the source port of a TCP connection is translated. The pod's own masquerading
// also changes the address.
func hasChangedPort(f conntrack.Flow) bool {
	return f.ProtoInfo.TCP != nil && f.Status.SrcNAT() && f.TupleOrig.IP.SourceAddress == f.TupleReply.IP.DestinationAddress
}

// wasTranslated reports whether the client of an open connection has dialed another address than the server's.
func wasTranslated(host netns.Namespace, client, server netip.AddrPort) (translated bool, err error) {
	reply := conntrack.NewFlow(unix.IPPROTO_TCP, 0, server.Addr(), client.Addr(), server.Port(), client.Port(), 0, 0)
	err = withTracking(host, func(tracking *conntrack.Conn) error {
		flow, err := tracking.Get(conntrack.Flow{TupleReply: reply.TupleOrig})
		translated = err == nil && flow.TupleOrig.IP.DestinationAddress != server.Addr()
		return err
	})
	if errors.Is(err, unix.ENOENT) {
		return false, nil
	}
	return translated, err
}
