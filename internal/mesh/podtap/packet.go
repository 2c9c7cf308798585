package podtap

import (
	"encoding/binary"
	"net/netip"
	"time"
)

const (
	protocolTCP, protocolUDP = 6, 17
	flagSYN, flagACK         = 0x02, 0x10
	flagFIN, flagRST         = 0x01, 0x04
	flagPSH                  = 0x08
	dnsPort                  = 53

	maxRecent = 1024 // flows in one generation
)

// packet is the start of an IP packet.
type packet struct {
	inbound bool
	data    []byte
}

type flow struct {
	from, to netip.AddrPort
	sequence uint32 // the sequence number of a TCP connection's first packet; otherwise 0
}

// recent is a set that keeps at least its last maxRecent flows.
type recent struct{ now, before map[flow]bool }

func (r *recent) has(f flow) bool { return r.now[f] || r.before[f] }

func (r *recent) add(f flow) {
	if r.now == nil || len(r.now) == maxRecent {
		r.now, r.before = map[flow]bool{}, r.now
	}
	r.now[f] = true
}

// decoder turns packets into calls to the functions of a Config.
type decoder struct {
	c     Config
	flows recent // reported connections, so that a retransmission does not count
	dns   dnsDecoder
	dials dials
}

func newDecoder(c Config, resolvers Resolvers) *decoder {
	return &decoder{c: c, dns: dnsDecoder{resolvers: resolvers}, dials: dials{opened: c.Outbound, lost: c.Lost, requests: newRequests(), pending: map[flow]*dial{}}}
}

func (d *decoder) decode(p packet, now time.Time) {
	s, valid := parse(p.data)
	pair := flow{from: s.from, to: s.to}
	switch {
	case !valid:
	case s.opens && p.inbound:
		if d.c.Inbound != nil && !d.flows.has(s.flow) && !d.flows.has(pair) {
			d.flows.add(s.flow)
			d.inbound(s.from.Addr(), s.to.Port(), s.ttl)
		}
	case d.c.Outbound == nil:
	case s.opens:
		d.dials.start(s, now)
	case p.inbound:
		d.resolve(s)
		d.dials.received(s, now)
	default:
		d.dials.sent(s, now)
	}
}

func (d *decoder) inbound(source netip.Addr, port uint16, ttl uint8) {
	if !d.c.IsProbe(source, port, ttl) {
		d.c.Inbound(source, port)
	}
}

func (d *decoder) resolve(s segment) {
	for _, a := range d.dns.decode(s) {
		d.c.Resolved(a)
	}
}

// segment is a TCP segment or a UDP datagram.
type segment struct {
	flow
	tcp, opens bool
	flags, ttl byte
	payload    []byte
}

func parse(data []byte) (s segment, valid bool) {
	var from, to netip.Addr
	var protocol byte
	switch {
	case len(data) >= 20 && data[0]>>4 == 4:
		from, to, protocol = netip.AddrFrom4([4]byte(data[12:])), netip.AddrFrom4([4]byte(data[16:])), data[9]
		s.ttl = data[8]
		data = data[min(len(data), 4*int(data[0]&0xf)):]
	case len(data) >= 40 && data[0]>>4 == 6:
		from, to, protocol = netip.AddrFrom16([16]byte(data[8:])), netip.AddrFrom16([16]byte(data[24:])), data[6]
		s.ttl = data[7]
		data = data[40:]
	}
	switch {
	case protocol == protocolTCP && len(data) >= 20:
		s.tcp, s.opens, s.sequence = true, data[13]&(flagSYN|flagACK) == flagSYN, binary.BigEndian.Uint32(data[4:])
		s.flags = data[13]
		s.payload = data[min(len(data), 4*int(data[12]>>4)):]
	case protocol == protocolUDP && len(data) >= 8:
		s.payload = data[8:]
	default:
		return s, false
	}
	s.from, s.to = netip.AddrPortFrom(from, binary.BigEndian.Uint16(data)), netip.AddrPortFrom(to, binary.BigEndian.Uint16(data[2:]))
	return s, true
}
