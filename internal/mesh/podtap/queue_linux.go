package podtap

import (
	"encoding/binary"
	"errors"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/mesh/netns"
)

// The constants of linux/netfilter/nfnetlink_queue.h.
const (
	queuePacket, queueVerdict, queueConfig = unix.NFNL_SUBSYS_QUEUE << 8, unix.NFNL_SUBSYS_QUEUE<<8 | 1, unix.NFNL_SUBSYS_QUEUE<<8 | 2

	queueMask, queueFlags, queueFailOpen = 4, 5, 1
	modeCopyMeta                         = 1
	attributeVerdict, verdictAccept      = 2, 1
)

const logThreshold = 5 // NFULA_CFG_QTHRESH

// queueSocket is bound to a log group and to the queue with the same number.
type queueSocket struct {
	conn  *netlink.Conn
	group uint16
}

func openQueue(pod netns.Namespace, group uint16) (*queueSocket, error) {
	q := &queueSocket{group: group}
	err := pod.Do(func() (err error) {
		q.conn, err = netlink.Dial(unix.NETLINK_NETFILTER, nil)
		return err
	})
	if err != nil {
		return nil, err
	}
	if err := q.bind(); err != nil {
		q.close()
		return nil, err
	}
	return q, nil
}

func big32(v uint32) []byte { return binary.BigEndian.AppendUint32(nil, v) }

func (q *queueSocket) bind() error {
	if err := q.conn.SetReadBuffer(bufferBytes); err != nil {
		return err
	}
	// A packet that does not fit in the queue continues to the next chain, which decides in any case.
	err := q.configure(queueConfig,
		netlink.Attribute{Type: configCommand, Data: []byte{commandBind, 0, 0, 0}},
		netlink.Attribute{Type: configMode, Data: append(big32(0), modeCopyMeta)},
		netlink.Attribute{Type: queueMask, Data: big32(queueFailOpen)},
		netlink.Attribute{Type: queueFlags, Data: big32(queueFailOpen)})
	if err != nil && !errors.Is(err, unix.EINVAL) { // without nfnetlink_queue, no rule uses the queue
		return err
	}
	return q.configure(logConfig,
		netlink.Attribute{Type: configCommand, Data: []byte{commandBind}},
		netlink.Attribute{Type: configMode, Data: append(big32(0xffff), modeCopyPacket, 0)},
		netlink.Attribute{Type: logThreshold, Data: big32(1)})
}

// configure waits for the acknowledgment. Packets can precede it, because the rules outlive the agent.
func (q *queueSocket) configure(kind netlink.HeaderType, attributes ...netlink.Attribute) error {
	_, err := q.conn.Send(message(kind, netlink.Acknowledge, unix.AF_UNSPEC, q.group, attributes...))
	if err != nil {
		return err
	}
	for {
		messages, err := q.conn.Receive()
		if err != nil || len(messages) > 0 && messages[0].Header.Type == netlink.Error {
			return err
		}
		if err := q.release(heldPackets(messages)); err != nil {
			return err
		}
	}
}

// receive waits for copies of packets, or for the IDs of packets in the queue.
func (q *queueSocket) receive() (copies []packet, held []uint32, err error) {
	messages, err := q.conn.Receive()
	return loggedPackets(messages), heldPackets(messages), err
}

func heldPackets(messages []netlink.Message) (ids []uint32) {
	for _, m := range messages {
		if m.Header.Type != queuePacket || len(m.Data) < 4 {
			continue
		}
		attributes, _ := netlink.UnmarshalAttributes(m.Data[4:]) // TCP then repeats the SYN
		for _, a := range attributes {
			if a.Type == attributeHeader && len(a.Data) >= 4 {
				ids = append(ids, binary.BigEndian.Uint32(a.Data))
			}
		}
	}
	return ids
}

// release passes packets of the queue to the next chain.
func (q *queueSocket) release(ids []uint32) error {
	for _, id := range ids {
		verdict := netlink.Attribute{Type: attributeVerdict, Data: append(big32(verdictAccept), big32(id)...)}
		_, err := q.conn.Send(message(queueVerdict, 0, unix.AF_UNSPEC, q.group, verdict))
		if err != nil {
			return err
		}
	}
	return nil
}

func (q *queueSocket) close() {
	_ = q.conn.Close() // the kernel releases the socket in any case
}
