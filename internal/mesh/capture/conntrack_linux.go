package capture

import (
	"errors"
	"fmt"
	"net"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// establishedTimeout is the kernel's default for idle connections, in seconds.
const establishedTimeout = 5 * 24 * 60 * 60

// trackAccepted adds the connections that the application has accepted to connection tracking, which would
// otherwise notice an idle one only at its next packet. It acts on the network namespace of the calling thread.
func trackAccepted(family uint8) error {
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
		flow := acceptedFlow(s.ID)
		if err := netlink.ConntrackCreate(netlink.ConntrackTable, netlink.InetFamily(flow.FamilyType), flow); err != nil && !errors.Is(err, unix.EEXIST) {
			return fmt.Errorf("track an open connection: %w", err)
		}
	}
	return nil
}

func acceptedFlow(id netlink.SocketID) *netlink.ConntrackFlow {
	family, local, remote := uint8(unix.AF_INET6), id.Source, id.Destination
	if local.To4() != nil { // also on an IPv6 socket
		family, local, remote = unix.AF_INET, local.To4(), remote.To4()
	}
	tuple := func(from net.IP, fromPort uint16, to net.IP, toPort uint16) netlink.IPTuple {
		return netlink.IPTuple{Protocol: unix.IPPROTO_TCP, SrcIP: from, SrcPort: fromPort, DstIP: to, DstPort: toPort}
	}
	return &netlink.ConntrackFlow{
		FamilyType: family, TimeOut: establishedTimeout, ProtoInfo: &netlink.ProtoInfoTCP{State: nl.TCP_CONNTRACK_ESTABLISHED},
		Forward: tuple(remote, id.DestinationPort, local, id.SourcePort), Reverse: tuple(local, id.SourcePort, remote, id.DestinationPort),
	}
}
