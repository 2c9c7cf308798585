package podtap

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	"aether.io/aether/test/framework/must"
)

// dnsResponse takes records of the form "name=address" or "name=alias".
func dnsResponse(question string, records ...string) []byte {
	name := func(text string) dnsmessage.Name { return dnsmessage.MustNewName(text + ".") }
	m := dnsmessage.Message{Header: dnsmessage.Header{Response: true}, Questions: []dnsmessage.Question{{Name: name(question), Class: dnsmessage.ClassINET}}}
	for _, record := range records {
		owner, value, _ := strings.Cut(record, "=")
		r := dnsmessage.Resource{Header: dnsmessage.ResourceHeader{Name: name(owner)}, Body: &dnsmessage.CNAMEResource{CNAME: name(value)}}
		if ip, err := netip.ParseAddr(value); err == nil {
			r.Body = &dnsmessage.AAAAResource{AAAA: ip.As16()}
		}
		m.Answers = append(m.Answers, r)
	}
	return must.OrPanic(m.Pack())
}

func TestDNSAnswers(t *testing.T) {
	resolvers := parseResolvers("search ns.svc.local svc.local local svc.test\nnameserver 10.0.0.2\nnameserver 127.0.0.1\nnameserver\n")
	from := func(server string, message []byte) []segment {
		return []segment{{flow: flow{from: netip.MustParseAddrPort(server + ":53")}, payload: message}}
	}
	udp := func(question string, records ...string) []segment {
		return from("10.0.0.2", dnsResponse(question, records...))
	}
	tcp := func(sequence uint32, flags byte, data []byte) segment {
		return segment{flow: flow{from: netip.MustParseAddrPort("10.0.0.2:53"), sequence: sequence}, tcp: true, flags: flags, payload: data}
	}
	plain := dnsResponse("A.test", "a.TEST=192.0.2.1")
	framed, start := append([]byte{0, byte(len(plain))}, plain...), tcp(1<<32-1, flagSYN|flagACK, nil)
	var truncated []segment
	for n := range plain {
		truncated = append(truncated, from("10.0.0.2", plain[:n:n])...)
	}
	const found = "{[a.test] [192.0.2.1]}"
	for name, c := range map[string]struct {
		segments []segment
		want     string
	}{
		"mixed case":                 {from("10.0.0.2", plain), found},
		"another server":             {from("10.0.0.3", plain), ""},
		"loopback":                   {from("127.0.0.1", plain), ""},
		"truncated":                  {truncated, ""},
		"a chain":                    {udp("a.test", "c=192.0.2.1", "b=c", "a.test=b", "d=192.0.2.2"), found},
		"a loop":                     {udp("a", "a=b", "b=a", "a=192.0.2.1"), ""},
		"an ExternalName":            {udp("s.ns.svc.local", "s.ns.svc.local=a", "a=b", "b=fd00::1"), "{[s.ns.svc.local a] [fd00::1]}"},
		"a Service behind an alias":  {udp("a.test", "a.test=s.ns.svc.local", "s.ns.svc.local=b", "b=192.0.2.1"), found},
		"a name that is not ASCII":   {udp("\u212a", "\u212a=192.0.2.1"), "{[] [192.0.2.1]}"},
		"TCP in overlapping parts":   {[]segment{start, tcp(0, 0, framed[:1]), tcp(0, 0, framed[:9]), tcp(9, 0, framed[9:]), tcp(0, 0, framed)}, found},
		"two answers in one segment": {[]segment{start, tcp(0, flagFIN, slices.Repeat(framed, 2))}, found + found},
		"TCP without its start":      {[]segment{tcp(0, 0, framed)}, ""},
		"TCP after a gap":            {[]segment{start, tcp(5, 0, framed)}, ""},
	} {
		d, got := dnsDecoder{resolvers: resolvers}, ""
		for _, s := range c.segments {
			for _, a := range d.decode(s) {
				got += fmt.Sprint(a)
			}
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestDNSStreamsAreBounded(t *testing.T) {
	for size, want := range map[int]int{0: maxDNSStreams, maxDNSBuffered / 8: 8} {
		var d dnsDecoder
		for range 2 * maxDNSStreams {
			d.keep(&dnsStream{buffer: make([]byte, size)})
		}
		if len(d.streams) != want {
			t.Errorf("kept %d streams of %d bytes, want %d", len(d.streams), size, want)
		}
	}
}
