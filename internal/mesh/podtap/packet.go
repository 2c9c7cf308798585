package podtap

import (
	"encoding/binary"
	"net/netip"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

const (
	protocolTCP, protocolUDP = 6, 17
	flagSYN, flagACK         = 0x02, 0x10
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
	c       Config
	flows   recent // reported connections, so that a retransmission does not count
	queries recent // so that only a server that the pod has asked can name an address
}

func (d *decoder) decode(p packet) {
	s, valid := parse(p.data)
	pair := flow{from: s.from, to: s.to}
	if valid && !p.inbound && s.to.Port() == dnsPort {
		d.queries.add(pair)
	}
	switch {
	case !valid:
	case s.opens && p.inbound:
		if !d.flows.has(s.flow) && !d.flows.has(pair) {
			d.flows.add(s.flow)
			d.c.Inbound(s.from.Addr(), s.to.Port())
		}
	case d.c.Outbound == nil:
	case s.opens:
		d.c.Outbound(s.to)
	case p.inbound && d.queries.has(flow{from: s.to, to: s.from}):
		// Over TCP, the length comes first, possibly in a segment of its own.
		if !s.tcp || len(s.payload) < 2 || !d.answer(s.payload[2:]) {
			d.answer(s.payload)
		}
	}
}

// answer reports the addresses in a DNS response, which may be cut short. It returns false for other data.
func (d *decoder) answer(message []byte) bool {
	var p dnsmessage.Parser
	if h, err := p.Start(message); err != nil || !h.Response {
		return false
	}
	q, err := p.Question()
	if err != nil || q.Class != dnsmessage.ClassINET || p.SkipAllQuestions() != nil {
		return false
	}
	name := strings.ToLower(strings.TrimSuffix(q.Name.String(), "."))
	for r, err := p.Answer(); err == nil; r, err = p.Answer() {
		switch body := r.Body.(type) {
		case *dnsmessage.AResource:
			d.c.Resolved(name, netip.AddrFrom4(body.A))
		case *dnsmessage.AAAAResource:
			d.c.Resolved(name, netip.AddrFrom16(body.AAAA).Unmap())
		}
	}
	return true
}

// segment is a TCP segment or a UDP datagram.
type segment struct {
	flow
	tcp, opens bool
	payload    []byte
}

func parse(data []byte) (s segment, valid bool) {
	var from, to netip.Addr
	var protocol byte
	switch {
	case len(data) >= 20 && data[0]>>4 == 4:
		from, to, protocol = netip.AddrFrom4([4]byte(data[12:])), netip.AddrFrom4([4]byte(data[16:])), data[9]
		data = data[min(len(data), 4*int(data[0]&0xf)):]
	case len(data) >= 40 && data[0]>>4 == 6:
		from, to, protocol = netip.AddrFrom16([16]byte(data[8:])), netip.AddrFrom16([16]byte(data[24:])), data[6]
		data = data[40:]
	}
	switch {
	case protocol == protocolTCP && len(data) >= 20:
		s.tcp, s.opens, s.sequence = true, data[13]&(flagSYN|flagACK) == flagSYN, binary.BigEndian.Uint32(data[4:])
		s.payload = data[min(len(data), 4*int(data[12]>>4)):]
	case protocol == protocolUDP && len(data) >= 8:
		s.payload = data[8:]
	default:
		return s, false
	}
	s.from, s.to = netip.AddrPortFrom(from, binary.BigEndian.Uint16(data)), netip.AddrPortFrom(to, binary.BigEndian.Uint16(data[2:]))
	return s, true
}
