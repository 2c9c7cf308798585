package podtap

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	"aether.io/aether/test/framework/must"
)

func ipv4(inbound bool, protocol byte, remote byte, localPort, remotePort uint16, rest []byte) packet {
	from, to := netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, 1}), localPort), netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, remote}), remotePort)
	if inbound {
		from, to = to, from
	}
	data := slices.Concat([]byte{0x45, 9: protocol, 11: 0}, from.Addr().AsSlice(), to.Addr().AsSlice())
	return packet{inbound, append(binary.BigEndian.AppendUint16(binary.BigEndian.AppendUint16(data, from.Port()), to.Port()), rest...)}
}

func TestDecoder(t *testing.T) {
	name := dnsmessage.MustNewName("A.test.")
	answer := must.OrPanic((&dnsmessage.Message{
		Header: dnsmessage.Header{Response: true}, Questions: []dnsmessage.Question{{Name: name, Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET}},
		Answers: []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: name}, Body: &dnsmessage.AResource{A: [4]byte{192, 0, 2, 1}}}},
	}).Pack())
	tcp := func(sequence, flags byte, payload ...byte) []byte {
		return append([]byte{3: sequence, 8: 5 << 4, 9: flags, 15: 0}, payload...)
	}
	udpQuery, udpAnswer := ipv4(false, protocolUDP, 2, 999, 53, make([]byte, 4)), ipv4(true, protocolUDP, 2, 999, 53, append(make([]byte, 4), answer...))
	tcpQuery, syn := ipv4(false, protocolTCP, 2, 999, 53, tcp(0, flagACK)), ipv4(true, protocolTCP, 2, 80, 999, tcp(1, flagSYN))
	var truncated []packet
	for n := range udpAnswer.data {
		truncated = append(truncated, udpQuery, packet{true, udpAnswer.data[:n:n]})
	}
	for name, c := range map[string]struct {
		packets []packet
		want    string
	}{
		"an answer names an address":               {[]packet{udpQuery, udpAnswer}, "a.test=192.0.2.1 "},
		"an answer without a query is ignored":     {[]packet{ipv4(false, protocolUDP, 3, 999, 53, make([]byte, 4)), udpAnswer}, ""},
		"a truncated answer is ignored":            {truncated, ""},
		"an answer over TCP follows its length":    {[]packet{tcpQuery, ipv4(true, protocolTCP, 2, 999, 53, tcp(0, flagACK, append([]byte{0, byte(len(answer))}, answer...)...))}, "a.test=192.0.2.1 "},
		"the length may have a segment of its own": {[]packet{tcpQuery, ipv4(true, protocolTCP, 2, 999, 53, tcp(0, flagACK, answer...))}, "a.test=192.0.2.1 "},
		"a retransmission counts once":             {[]packet{syn, syn}, "10.0.0.2>80 "},
		"a reused port counts again":               {[]packet{syn, ipv4(true, protocolTCP, 2, 80, 999, tcp(2, flagSYN))}, "10.0.0.2>80 10.0.0.2>80 "},
	} {
		got := ""
		d := decoder{c: Config{
			Inbound:  func(source netip.Addr, port uint16) { got += fmt.Sprint(source, ">", port, " ") },
			Outbound: func(to netip.AddrPort) { got += fmt.Sprint(to, " ") },
			Resolved: func(name string, ip netip.Addr) { got += fmt.Sprint(name, "=", ip, " ") },
		}}
		for _, p := range c.packets {
			d.decode(p)
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
