// Package nameserver is a DNS server for tests.
package nameserver

import (
	"context"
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
	aliases map[string]string
}

// Start makes a new server the only resolver of the processes that the test starts. Their search list
// resembles that of a pod. The test must run inside [netns.Main].
func Start(t *testing.T) *Zone {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	conn, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", address())
	if err != nil {
		t.Fatal(err)
	}
	netns.ReplaceFile(t, "/etc/resolv.conf", "nameserver "+netns.NodeIP().String()+"\nsearch svc.test\noptions ndots:5\n")
	z := Serve(t, conn)
	go z.serveTCP(l)
	return z
}

func address() string { return net.JoinHostPort(netns.NodeIP().String(), "53") }

// Resolver asks the server of Start from inside a pod, over "udp" or "tcp".
func Resolver(pod *netns.Pod, network string) *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return pod.DialContext(ctx, network, address())
	}}
}

// Serve answers the queries on a socket until the test ends.
func Serve(t testing.TB, conn net.PacketConn) *Zone {
	t.Helper()
	t.Cleanup(func() { _ = conn.Close() })
	z := &Zone{records: map[string][]netip.Addr{}, aliases: map[string]string{}}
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

// Alias gives a name a CNAME record. A name under svc.test stands in for an ExternalName Service.
func (z *Zone) Alias(name, target string) {
	z.mu.Lock()
	defer z.mu.Unlock()
	z.aliases[name] = target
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
	name := strings.ToLower(strings.TrimSuffix(q.Name.String(), "."))
	header := dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class, TTL: 1}
	for z.aliases[name] != "" {
		name = z.aliases[name]
		target := dnsmessage.MustNewName(name + ".")
		m.Answers = append(m.Answers, dnsmessage.Resource{Header: header, Body: &dnsmessage.CNAMEResource{CNAME: target}})
		header.Name = target
	}
	addresses, known := z.records[name]
	if !known {
		m.RCode = dnsmessage.RCodeNameError
	}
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
