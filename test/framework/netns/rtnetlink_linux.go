package netns

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"os"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// The functions in this file act on the network namespace of the calling thread.

const (
	create   = netlink.Create | netlink.Excl
	vethPeer = 1 // VETH_INFO_PEER
)

// request sends one rtnetlink message, which consists of a fixed header and attributes.
func request(what string, kind netlink.HeaderType, flags netlink.HeaderFlags, header []byte, fill func(*netlink.AttributeEncoder)) error {
	body, err := encode(header, fill)
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	conn, err := netlink.Dial(unix.NETLINK_ROUTE, nil)
	if err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	defer conn.Close()
	if _, err := conn.Execute(netlink.Message{Header: netlink.Header{Type: kind, Flags: netlink.Request | netlink.Acknowledge | flags}, Data: body}); err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	return nil
}

func encode(header []byte, fill func(*netlink.AttributeEncoder)) ([]byte, error) {
	e := netlink.NewAttributeEncoder()
	fill(e)
	attributes, err := e.Encode()
	return append(header, attributes...), err
}

// linkHeader returns an ifinfomsg that sets the flags.
func linkHeader(flags uint32) []byte {
	return binary.NativeEndian.AppendUint32(binary.NativeEndian.AppendUint32(make([]byte, 8), flags), flags)
}

func addBridge(name string) error {
	return request("add bridge "+name, unix.RTM_NEWLINK, create, linkHeader(0), func(e *netlink.AttributeEncoder) {
		e.String(unix.IFLA_IFNAME, name)
		// A bridge without its own MAC address changes it whenever a port is added or removed.
		e.Bytes(unix.IFLA_ADDRESS, []byte{2, 0, 0, 0, 0, 1})
		e.Nested(unix.IFLA_LINKINFO, func(e *netlink.AttributeEncoder) error {
			e.String(unix.IFLA_INFO_KIND, "bridge")
			return nil
		})
	})
}

// addVeth adds a veth pair whose peer is in the namespace at path.
func addVeth(name, peer, path string) error {
	namespace, err := os.Open(path)
	if err != nil {
		return err
	}
	defer namespace.Close()
	other, err := encode(linkHeader(0), func(e *netlink.AttributeEncoder) {
		e.String(unix.IFLA_IFNAME, peer)
		e.Uint32(unix.IFLA_NET_NS_FD, uint32(namespace.Fd()))
	})
	if err != nil {
		return err
	}
	return request("add veth "+name, unix.RTM_NEWLINK, create, linkHeader(0), func(e *netlink.AttributeEncoder) {
		e.String(unix.IFLA_IFNAME, name)
		e.Nested(unix.IFLA_LINKINFO, func(e *netlink.AttributeEncoder) error {
			e.String(unix.IFLA_INFO_KIND, "veth")
			e.Nested(unix.IFLA_INFO_DATA, func(e *netlink.AttributeEncoder) error {
				e.Bytes(vethPeer, other)
				return nil
			})
			return nil
		})
	})
}

func index(link string) (uint32, error) {
	i, err := net.InterfaceByName(link)
	if err != nil {
		return 0, fmt.Errorf("find link %s: %w", link, err)
	}
	return uint32(i.Index), nil
}

// setUpLink brings a link up, and attaches it to the bridge master unless that is empty.
func setUpLink(name, master string) (err error) {
	var masterIndex uint32
	if master != "" {
		if masterIndex, err = index(master); err != nil {
			return err
		}
	}
	return request("set up link "+name, unix.RTM_SETLINK, 0, linkHeader(unix.IFF_UP), func(e *netlink.AttributeEncoder) {
		e.String(unix.IFLA_IFNAME, name)
		e.Uint32(unix.IFLA_MASTER, masterIndex)
	})
}

func addAddress(link string, ip netip.Addr) error {
	i, err := index(link)
	if err != nil {
		return err
	}
	header := []byte{unix.AF_INET, prefixLength, 0, unix.RT_SCOPE_UNIVERSE} // ifaddrmsg
	if ip.Is6() {                                                           // without duplicate address detection, the address is usable at once
		header = []byte{unix.AF_INET6, prefixLength6, unix.IFA_F_NODAD, unix.RT_SCOPE_UNIVERSE}
	}
	header = binary.NativeEndian.AppendUint32(header, i)
	return request("add address "+ip.String(), unix.RTM_NEWADDR, create, header, func(e *netlink.AttributeEncoder) {
		e.Bytes(unix.IFA_LOCAL, ip.AsSlice())
	})
}

func addDefaultRoute(gateway netip.Addr) error {
	header := []byte{unix.AF_INET, 0, 0, 0, unix.RT_TABLE_MAIN, unix.RTPROT_BOOT, unix.RT_SCOPE_UNIVERSE, unix.RTN_UNICAST, 0, 0, 0, 0} // rtmsg
	if gateway.Is6() {
		header[0] = unix.AF_INET6
	}
	return request("add the default route", unix.RTM_NEWROUTE, create, header, func(e *netlink.AttributeEncoder) {
		e.Bytes(unix.RTA_GATEWAY, gateway.AsSlice())
	})
}

func setQueueLength(link string, packets uint32) error {
	return request("set the queue length of "+link, unix.RTM_SETLINK, 0, linkHeader(0), func(e *netlink.AttributeEncoder) {
		e.String(unix.IFLA_IFNAME, link)
		e.Uint32(unix.IFLA_TXQLEN, packets)
	})
}
