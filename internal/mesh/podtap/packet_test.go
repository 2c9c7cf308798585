package podtap

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"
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
	tcp := func(sequence, flags byte, payload ...byte) []byte {
		return append([]byte{3: sequence, 8: 5 << 4, 9: flags, 15: 0}, payload...)
	}
	syn := ipv4(true, protocolTCP, 2, 80, 999, tcp(1, flagSYN))
	probe := ipv4(true, protocolTCP, 2, 80, 999, tcp(1, flagSYN))
	probe.data[8] = 64
	for name, c := range map[string]struct {
		packets []packet
		want    string
	}{
		"a retransmission counts once": {[]packet{syn, syn}, "10.0.0.2>80 "},
		"a probe does not count":       {[]packet{probe}, ""},
		"a reused port counts again":   {[]packet{syn, ipv4(true, protocolTCP, 2, 80, 999, tcp(2, flagSYN))}, "10.0.0.2>80 10.0.0.2>80 "},
	} {
		got := ""
		d := decoder{c: Config{
			IsProbe: func(_ netip.Addr, _ uint16, ttl uint8) bool { return ttl == 64 },
			Inbound: func(source netip.Addr, port uint16) { got += fmt.Sprint(source, ">", port, " ") },
		}}
		for _, p := range c.packets {
			d.decode(p, time.Time{})
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
