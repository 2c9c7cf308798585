// Package sockdiag lists and closes the TCP sockets that Envoy has in a pod, through the kernel's socket
// diagnostics, sock_diag(7). Only Application, Inbound and ClosedReader report other sockets. It needs CAP_NET_ADMIN, and Close
// needs a kernel with CONFIG_INET_DIAG_DESTROY.
package sockdiag

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"

	"github.com/mdlayher/netlink"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/model/mesh"
)

// Linux constants and the layouts of linux/inet_diag.h.
const (
	netlinkSockDiag = 4
	sockDiag        = 20 // SOCK_DIAG_BY_FAMILY
	sockDestroy     = 21
	familyIPv4      = 2
	familyIPv6      = 10
	protocolTCP     = 6
	openStates      = 1<<1 | 1<<4 | 1<<5 | 1<<8 | 1<<9 | 1<<11 // ESTABLISHED, FIN_WAIT1, FIN_WAIT2, CLOSE_WAIT, LAST_ACK, CLOSING

	closingStates   = 1<<4 | 1<<9 | 1<<11 // FIN_WAIT1, LAST_ACK, CLOSING
	attributeInfo   = 2
	attributeMemory = 7
	attributeMark   = 15

	messageSize = 72 // inet_diag_msg
	stateOffset = 1
	idOffset    = 4
	inodeOffset = 68

	idSize         = 48 // inet_diag_sockid, which starts with the local port
	peerPortOffset = 2
	peerOffset     = 20
	cookieOffset   = 40

	lastSentOffset      = 44  // tcpi_last_data_sent in tcp_info, in milliseconds
	lastReceivedOffset  = 52  // tcpi_last_data_recv
	bytesSentOffset     = 120 // tcpi_bytes_acked
	bytesReceivedOffset = 128 // tcpi_bytes_received
	unsentOffset        = 144 // tcpi_notsent_bytes

	receivedOffset = 0  // SK_MEMINFO_RMEM_ALLOC
	reservedOffset = 16 // SK_MEMINFO_FWD_ALLOC
	queuedOffset   = 20 // SK_MEMINFO_WMEM_QUEUED
)

// Socket is one end of a connection.
type Socket struct {
	Listener uint16 // the port on which Envoy accepted the connection; 0 if Envoy opened it
	Peer     netip.Addr
	Inode    uint32 // roughly increases with each new socket
	Memory   int64  // bytes in the kernel's buffers
	Closing  bool   // Envoy has ended its direction, and the peer has not acknowledged that yet
	Unsent   bool   // data waits for the receiver or for the network

	Sent, Received int64 // bytes since the connection started
	ReceivedLast   bool  // the latest data came from the peer

	family byte
	id     [idSize]byte // includes the socket's cookie, so it cannot match a later connection with the same addresses
}

// Cookie returns the value of the socket option SO_COOKIE, which identifies the socket on its node.
func (s *Socket) Cookie() uint64 {
	return uint64(word(s.id[:], cookieOffset+4))<<32 | uint64(word(s.id[:], cookieOffset))
}

// Remote returns the address and port of the other end.
func (s *Socket) Remote() netip.AddrPort {
	return netip.AddrPortFrom(s.Peer.Unmap(), binary.BigEndian.Uint16(s.id[peerPortOffset:]))
}

// List returns Envoy's sockets in the IP families of a pod's addresses. otherPorts are those on which Envoy listens
// in addition to mesh.ReservedPorts.
func List(pod netns.Namespace, ips []netip.Addr, otherPorts ...uint16) (sockets []Socket, err error) {
	reserved := append(mesh.ReservedPorts(), otherPorts...)
	err = call(pod, func(conn *netlink.Conn) error {
		for family, has := range map[byte]func(netip.Addr) bool{familyIPv4: netip.Addr.Is4, familyIPv6: netip.Addr.Is6} {
			if !slices.ContainsFunc(ips, has) {
				continue
			}
			messages, err := conn.Execute(request(sockDiag, netlink.Dump, Socket{family: family}))
			if err != nil {
				return err
			}
			for _, m := range messages {
				if s, isEnvoys := parse(m.Data, reserved); isEnvoys {
					sockets = append(sockets, s)
				}
			}
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("list the sockets in %s: %w", pod.Path, err)
	}
	return sockets, nil
}

// Close aborts connections, and returns the number of those that still existed.
func Close(pod netns.Namespace, sockets []Socket) (closed int, err error) {
	if len(sockets) == 0 {
		return 0, nil
	}
	err = call(pod, func(conn *netlink.Conn) error {
		for i := range sockets {
			switch _, err := conn.Execute(request(sockDestroy, netlink.Acknowledge, sockets[i])); {
			case err == nil:
				closed++
			case !errors.Is(err, fs.ErrNotExist):
				return err
			}
		}
		return nil
	})
	if err != nil {
		return closed, fmt.Errorf("close connections in %s: %w", pod.Path, err)
	}
	return closed, nil
}

func call(pod netns.Namespace, use func(*netlink.Conn) error) error {
	return pod.Do(func() error {
		conn, err := netlink.Dial(netlinkSockDiag, nil)
		if err != nil {
			return err
		}
		defer func() { _ = conn.Close() }()
		return use(conn)
	})
}

// request returns a message with an inet_diag_req_v2.
func request(kind netlink.HeaderType, flags netlink.HeaderFlags, s Socket) netlink.Message {
	const attributes = 1<<(attributeInfo-1) | 1<<(attributeMemory-1)
	data := binary.NativeEndian.AppendUint32([]byte{s.family, protocolTCP, attributes, 0}, openStates)
	return netlink.Message{Header: netlink.Header{Type: kind, Flags: netlink.Request | flags}, Data: append(data, s.id[:]...)}
}

// parse reads an inet_diag_msg, and reports whether it describes a socket of Envoy.
func parse(message []byte, reserved []uint16) (s Socket, isEnvoys bool) {
	if len(message) < messageSize {
		return s, false
	}
	attributes, err := netlink.UnmarshalAttributes(message[messageSize:])
	if err != nil {
		return s, false
	}
	s = Socket{family: message[0], id: [idSize]byte(message[idOffset:]), Inode: word(message, inodeOffset)}
	s.Closing = closingStates&(uint32(1)<<message[stateOffset]) != 0
	if s.Peer = netip.AddrFrom16([16]byte(s.id[peerOffset:])); s.family == familyIPv4 {
		s.Peer = netip.AddrFrom4([4]byte(s.id[peerOffset:]))
	}
	var marked, described bool // only a remnant of a closed socket has no tcp_info
	for _, a := range attributes {
		switch a.Type {
		case attributeMark:
			marked = word(a.Data, 0) == mesh.SocketMark
		case attributeInfo:
			described = true
			s.readInfo(a.Data)
		case attributeMemory:
			s.Memory = int64(word(a.Data, receivedOffset)) + int64(word(a.Data, queuedOffset)) + int64(max(0, int32(word(a.Data, reservedOffset))))
		}
	}
	if port := binary.BigEndian.Uint16(s.id[:]); !marked && slices.Contains(reserved, port) {
		s.Listener = port
	}
	return s, described && (marked || s.Listener != 0)
}

// readInfo reads a tcp_info.
func (s *Socket) readInfo(info []byte) {
	s.Unsent = word(info, unsentOffset) > 0
	s.ReceivedLast = word(info, lastReceivedOffset) < word(info, lastSentOffset)
	if len(info) >= bytesReceivedOffset+8 {
		s.Sent = int64(binary.NativeEndian.Uint64(info[bytesSentOffset:]))
		s.Received = int64(binary.NativeEndian.Uint64(info[bytesReceivedOffset:]))
	}
}

// word returns 0 for a field that an older kernel omits.
func word(data []byte, offset int) uint32 {
	if len(data) < offset+4 {
		return 0
	}
	return binary.NativeEndian.Uint32(data[offset:])
}
