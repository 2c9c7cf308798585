//go:build component && linux

package netns_test

import (
	"net"
	"net/netip"
	"testing"

	"aether.io/aether/test/framework/netns"
)

func TestMain(m *testing.M) {
	netns.Main()
	m.Run()
}

func TestEachPodHasItsOwnAddress(t *testing.T) {
	dir := t.TempDir()
	client, server := netns.New(t, dir), netns.New(t, dir)
	client.Listen(t, ":80")
	listener := server.Listen(t, ":80")
	conn, err := client.DialContext(t.Context(), "tcp", netip.AddrPortFrom(server.IP, 80).String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	accepted, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer accepted.Close()
	if host, _, _ := net.SplitHostPort(accepted.RemoteAddr().String()); host != client.IP.String() {
		t.Errorf("the server sees %s, want %s", host, client.IP)
	}
}
