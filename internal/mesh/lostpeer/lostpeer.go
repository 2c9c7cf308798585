// Package lostpeer closes Envoy's connections in a pod whose peer has stopped answering, as after the loss
// of a node. Linux sends no keepalive probes while data is unacknowledged, and retransmits for about 15 minutes.
//
// TCP_USER_TIMEOUT cannot bound that for a TCP stream, because it also closes a connection whose receiver
// is alive but not reading. The kernel's socket diagnostics, sock_diag(7), tell the two cases apart.
package lostpeer

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"
	"time"

	"github.com/mdlayher/netlink"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/model/mesh"
)

// Silence is how long a peer may leave data unacknowledged. It equals the keepalive limit of idle connections.
const Silence = time.Minute

// minUnanswered is the number of unanswered retransmissions or window probes that marks a peer as lost.
// Silence alone does not, because the probes of a receiver that is not reading are up to 2 minutes apart.
const minUnanswered = 3

// Linux constants and the layouts of linux/inet_diag.h.
const (
	netlinkSockDiag = 4
	sockDiag        = 20 // SOCK_DIAG_BY_FAMILY
	sockDestroy     = 21
	familyIPv4      = 2
	familyIPv6      = 10
	protocolTCP     = 6
	sendingStates   = 1<<1 | 1<<4 | 1<<8 | 1<<9 | 1<<11 // ESTABLISHED, FIN_WAIT1, CLOSE_WAIT, LAST_ACK, CLOSING

	attributeInfo = 2
	attributeMark = 15

	idSize           = 48 // inet_diag_sockid, which starts with the local port
	messageSize      = 72 // inet_diag_msg
	unansweredOffset = 3  // idiag_retrans
	idOffset         = 4
	lastACKOffset    = 56 // tcpi_last_ack_recv in tcp_info, in milliseconds
)

// Close aborts Envoy's connections whose peer has been silent for the given time despite retransmissions,
// and returns their number. It searches the IP families of the pod's addresses, and never touches the
// application's sockets. It needs CAP_NET_ADMIN and a kernel with CONFIG_INET_DIAG_DESTROY.
func Close(pod netns.Namespace, ips []netip.Addr, silence time.Duration) (closed int, err error) {
	err = pod.Do(func() error {
		conn, err := netlink.Dial(netlinkSockDiag, nil)
		if err != nil {
			return err
		}
		defer func() { _ = conn.Close() }()
		for family, has := range map[byte]func(netip.Addr) bool{familyIPv4: netip.Addr.Is4, familyIPv6: netip.Addr.Is6} {
			if !slices.ContainsFunc(ips, has) {
				continue
			}
			n, err := closeFamily(conn, family, silence)
			if closed += n; err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return closed, fmt.Errorf("close connections to lost peers in %s: %w", pod.Path, err)
	}
	return closed, nil
}

func closeFamily(conn *netlink.Conn, family byte, silence time.Duration) (closed int, err error) {
	sockets, err := conn.Execute(request(sockDiag, netlink.Dump, family, make([]byte, idSize)))
	if err != nil {
		return 0, err
	}
	for _, s := range sockets {
		if !isLost(s.Data, silence) {
			continue
		}
		// The ID includes the socket's cookie, so it cannot match a later connection with the same addresses.
		switch _, err := conn.Execute(request(sockDestroy, netlink.Acknowledge, family, s.Data[idOffset:idOffset+idSize])); {
		case err == nil:
			closed++
		case !errors.Is(err, fs.ErrNotExist):
			return closed, err
		}
	}
	return closed, nil
}

// request returns a message with an inet_diag_req_v2.
func request(kind netlink.HeaderType, flags netlink.HeaderFlags, family byte, id []byte) netlink.Message {
	data := binary.NativeEndian.AppendUint32([]byte{family, protocolTCP, 1 << (attributeInfo - 1), 0}, sendingStates)
	return netlink.Message{Header: netlink.Header{Type: kind, Flags: netlink.Request | flags}, Data: append(data, id...)}
}

// isLost reports whether an inet_diag_msg describes a socket of Envoy whose peer is lost.
func isLost(message []byte, silence time.Duration) bool {
	if len(message) < messageSize || message[unansweredOffset] < minUnanswered {
		return false
	}
	attributes, err := netlink.UnmarshalAttributes(message[messageSize:])
	if err != nil {
		return false
	}
	envoy, silent := slices.Contains(mesh.ReservedPorts(), binary.BigEndian.Uint16(message[idOffset:])), false
	for _, a := range attributes {
		switch {
		case a.Type == attributeMark && len(a.Data) == 4:
			envoy = envoy || binary.NativeEndian.Uint32(a.Data) == mesh.SocketMark
		case a.Type == attributeInfo && len(a.Data) >= lastACKOffset+4:
			silent = time.Duration(binary.NativeEndian.Uint32(a.Data[lastACKOffset:]))*time.Millisecond >= silence
		}
	}
	return envoy && silent
}
