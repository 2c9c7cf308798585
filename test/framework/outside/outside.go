// Package outside runs servers that the pods of the test cluster reach as destinations outside the cluster. It needs root.
package outside

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os/exec"
	"testing"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/nameserver"
	"aether.io/aether/test/framework/traffic"
)

// The cluster's DNS forwards the zone outside.test to the first of these hosts. Each takes the place of a node
// that the cluster does not have.
var hosts = map[string]network.Node{"api.outside.test": network.MaxNodes, "other.outside.test": network.MaxNodes - 1}

// IP returns the address of api.outside.test or other.outside.test.
func IP(name string) string { return network.IPv4.NodeAddress(hosts[name]).String() }

// Start starts the outside hosts, each in its own network namespace. They serve HTTP on port 80, HTTPS
// on 443, and a server-first protocol on 3306. It returns the CA of their certificates.
func Start(t *testing.T) *keypair.Pair {
	t.Helper()
	return StartHosts(t).CA
}

// Hosts is the running outside hosts.
type Hosts struct {
	CA     *keypair.Pair
	Zone   *nameserver.Zone // outside.test
	spaces map[network.Node]netns.Namespace
}

// Namespace returns the network namespace of api.outside.test or other.outside.test.
func (h Hosts) Namespace(name string) netns.Namespace { return h.spaces[hosts[name]] }

// StartHosts is like [Start], for a test that adds servers or changes DNS records.
func StartHosts(t *testing.T) Hosts {
	t.Helper()
	ca, spaces := keypair.Authority(t, "outside", nil), map[network.Node]netns.Namespace{}
	for name, node := range hosts {
		spaces[node] = newHost(t, node)
		certificate := keypair.New(t, &x509.Certificate{DNSNames: []string{name}}, ca).TLS()
		must.NoError(t, spaces[node].Do(func() error {
			for port, config := range map[int]*tls.Config{80: nil, 443: {Certificates: []tls.Certificate{*certificate}}} {
				server, err := echo.Start(t.Context(), echo.Config{Name: name, Address: "0.0.0.0", Port: port, TLS: config})
				if err != nil {
					return err
				}
				t.Cleanup(server.Close)
			}
			l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", ":3306")
			if err == nil {
				t.Cleanup(func() { _ = l.Close() })
				go greet(l, name)
			}
			return err
		}))
	}
	var conn net.PacketConn
	must.NoError(t, spaces[network.MaxNodes].Do(func() (err error) {
		conn, err = new(net.ListenConfig).ListenPacket(t.Context(), "udp", ":53")
		return err
	}))
	zone := nameserver.Serve(t, conn)
	for name := range hosts {
		zone.Set(name, IP(name))
	}
	return Hosts{CA: ca, Zone: zone, spaces: spaces}
}

// newHost returns a network namespace on the cluster's bridge.
func newHost(t *testing.T, node network.Node) netns.Namespace {
	t.Helper()
	holder := exec.CommandContext(t.Context(), "unshare", "--net", "sh", "-c", "echo && exec sleep 900")
	out := must.Get(holder.StdoutPipe())(t)
	must.NoError(t, holder.Start())
	t.Cleanup(func() { _ = holder.Wait() }) // the end of the context has killed it
	must.Get(out.Read(make([]byte, 1)))(t)
	must.NoError(t, node.Attach(t.Context(), holder.Process.Pid, network.IPv4))
	return must.Get(netns.At(fmt.Sprintf("/proc/%d/ns/net", holder.Process.Pid)))(t)
}

// greet serves the protocol of [traffic.Session] until l is closed.
func greet(l net.Listener, name string) {
	for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
		go func() {
			defer conn.Close()
			_, _ = io.WriteString(conn, name+"\n")
			_, _ = io.Copy(conn, conn)
		}()
	}
}

// Resolving returns a dialer that looks names up through the cluster's DNS, from inside the pod.
func Resolving(dial traffic.Dial) traffic.Dial {
	resolver := &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, protocol, _ string) (net.Conn, error) {
		return dial(ctx, protocol, netip.AddrPortFrom(network.IPv4.DNS, 53).String())
	}}
	return func(ctx context.Context, protocol, address string) (net.Conn, error) {
		host, port, _ := net.SplitHostPort(address)
		ips, err := resolver.LookupNetIP(ctx, "ip4", host+".")
		if err != nil {
			return nil, err
		}
		return dial(ctx, protocol, net.JoinHostPort(ips[0].String(), port))
	}
}
