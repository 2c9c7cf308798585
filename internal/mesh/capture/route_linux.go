package capture

import (
	"errors"
	"fmt"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// returnPriority precedes the rules of an application, such as a VPN client, that routes the pod's traffic.
const returnPriority = 1

// changeReturnRoute adds or deletes the following in the calling thread's namespace. It can be repeated.
//
//	ip route add local default dev lo table 6888
//	ip rule add priority 1 fwmark 0x1ae8 lookup 6888
func changeReturnRoute(family byte, add bool) error {
	conn, err := netlink.Dial(unix.NETLINK_ROUTE, nil)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	for _, m := range []struct {
		name        string
		add, delete netlink.HeaderType
		header      [unix.SizeofRtMsg]byte // a fib_rule_hdr has the size and the layout of an rtmsg
		attributes  []netlink.Attribute
	}{
		{
			"route", unix.RTM_NEWROUTE, unix.RTM_DELROUTE,
			[unix.SizeofRtMsg]byte{0: family, 5: unix.RTPROT_BOOT, 6: unix.RT_SCOPE_HOST, 7: unix.RTN_LOCAL},
			[]netlink.Attribute{{Type: unix.RTA_TABLE, Data: native32(returnMark)}, {Type: unix.RTA_OIF, Data: native32(loopbackIndex)}},
		},
		{
			"routing rule", unix.RTM_NEWRULE, unix.RTM_DELRULE,
			[unix.SizeofRtMsg]byte{0: family, 7: unix.FR_ACT_TO_TBL},
			[]netlink.Attribute{
				{Type: unix.FRA_TABLE, Data: native32(returnMark)}, {Type: unix.FRA_FWMARK, Data: native32(returnMark)},
				{Type: unix.FRA_PRIORITY, Data: native32(returnPriority)},
			},
		},
	} {
		header := netlink.Header{Type: m.delete, Flags: netlink.Request | netlink.Acknowledge}
		if add {
			header.Type, header.Flags = m.add, header.Flags|netlink.Create|netlink.Excl
		}
		attributes, err := netlink.MarshalAttributes(m.attributes)
		if err == nil {
			_, err = conn.Execute(netlink.Message{Header: header, Data: append(m.header[:], attributes...)})
		}
		if err != nil && !isDone(err, add) {
			return fmt.Errorf("change the %s for replies to Envoy: %w", m.name, err)
		}
	}
	return nil
}

// isDone reports whether an error means that there was nothing to add or to delete.
func isDone(err error, add bool) bool {
	if add {
		return errors.Is(err, unix.EEXIST)
	}
	return errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ESRCH) || errors.Is(err, unix.EAFNOSUPPORT) || errors.Is(err, unix.EOPNOTSUPP)
}
