// Package nameserver is a DNS server for tests.
package nameserver

import (
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	"aether.io/aether/test/framework/netns"
)

// Zone is a DNS server.
type Zone struct {
	mu      sync.Mutex
	records map[string][]netip.Addr // by name, without the final dot
}

// Start makes a new server the only resolver of the processes that the test starts. Their search list
// resembles that of a pod. The test must run inside [netns.Main].
func Start(t *testing.T) *Zone {
	t.Helper()
	conn, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:53")
	if err != nil {
		t.Fatal(err)
	}
	netns.ReplaceFile(t, "/etc/resolv.conf", "nameserver 127.0.0.1\nsearch svc.test\noptions ndots:5\n")
	return Serve(t, conn)
}

// Serve answers the queries on a socket until the test ends.
func Serve(t *testing.T, conn net.PacketConn) *Zone {
	t.Helper()
	t.Cleanup(func() { _ = conn.Close() })
	z := &Zone{records: map[string][]netip.Addr{}}
	go func() { // returns when conn is closed
		for packet := make([]byte, 1500); ; {
			n, from, err := conn.ReadFrom(packet)
			if err != nil {
				return
			}
			_, _ = conn.WriteTo(z.answer(packet[:n]), from) // the resolver retries
		}
	}()
	return z
}

// Set replaces the addresses of a name.
func (z *Zone) Set(name string, addresses ...string) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.records[name] = nil
	for _, a := range addresses {
		z.records[name] = append(z.records[name], netip.MustParseAddr(a))
	}
}

func (z *Zone) answer(query []byte) []byte {
	var m dnsmessage.Message
	if m.Unpack(query) != nil || len(m.Questions) != 1 {
		return nil
	}
	q := m.Questions[0]
	m.Response, m.RecursionAvailable, m.Additionals = true, true, nil
	z.mu.Lock()
	defer z.mu.Unlock()
	addresses, known := z.records[strings.ToLower(strings.TrimSuffix(q.Name.String(), "."))]
	if !known {
		m.RCode = dnsmessage.RCodeNameError
	}
	header := dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class, TTL: 1}
	for _, a := range addresses {
		if a.Is4() && q.Type == dnsmessage.TypeA {
			m.Answers = append(m.Answers, dnsmessage.Resource{Header: header, Body: &dnsmessage.AResource{A: a.As4()}})
		} else if a.Is6() && q.Type == dnsmessage.TypeAAAA {
			m.Answers = append(m.Answers, dnsmessage.Resource{Header: header, Body: &dnsmessage.AAAAResource{AAAA: a.As16()}})
		}
	}
	response, _ := m.Pack() // an empty packet makes the lookup, and so the test, fail
	return response
}
