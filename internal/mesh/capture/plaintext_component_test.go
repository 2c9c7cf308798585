//go:build component && linux

package capture

import (
	"maps"
	"net/netip"
	"slices"
	"testing"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
)

func TestPlaintextPorts(t *testing.T) {
	p, listed, other := newPod(t), newPod(t), newPod(t)
	own6 := p.addIPv6(t, "fd00::a01")
	listed.addIPv6(t, "fd00::a13")
	other.addIPv6(t, "fd00::a23")
	rules := Rules{Strict: true, Plaintext: mesh.Plaintext{
		{Port: 80}, {Port: 81, Source: netip.PrefixFrom(listed.IP, 32)}, {Port: 81, Source: netip.MustParsePrefix("fd00::a10/124")},
	}}
	for port := uint16(1000); len(rules.Plaintext) < mesh.MaxPlaintext; port++ {
		rules.Plaintext = append(rules.Plaintext, mesh.PlaintextGrant{Port: port, Source: netip.MustParsePrefix("fd00::/64")})
	}
	must.NoError(t, p.table.Apply(rules))
	must.NoError(t, p.table.Verify(rules))
	for _, ip := range []netip.Addr{p.IP, own6} {
		other.client().expect(t, netip.AddrPortFrom(ip, 80), "app")
		other.client().expect(t, netip.AddrPortFrom(ip, 81), refused)
		listed.client().expect(t, netip.AddrPortFrom(ip, 81), "app")
		listed.client().expect(t, netip.AddrPortFrom(ip, 5432), refused)
	}

	// A CIDR opens only its own family, and a new agent knows the grants that it removes.
	next := p.restart(t)
	must.NoError(t, next.Apply(Rules{Strict: true, Plaintext: mesh.Plaintext{{Port: 80, Source: netip.MustParsePrefix("::/0")}}}))
	other.client().expect(t, netip.AddrPortFrom(own6, 80), "app")
	other.client().expect(t, p.port(80), refused)
	revoked := next.TakeRevoked()
	if !slices.Equal(revoked, rules.Plaintext) {
		t.Errorf("got the revoked grants %v, want all earlier ones", revoked)
	}
	must.NoError(t, next.Apply(Rules{Strict: true}))
	other.client().expect(t, netip.AddrPortFrom(own6, 80), refused)
}

func TestRefusalsAreCounted(t *testing.T) {
	p, peer := newPod(t), newPod(t)
	own6 := p.addIPv6(t, "fd00::b01")
	peer6 := peer.addIPv6(t, "fd00::b02")
	rules := Rules{Strict: true, Plaintext: mesh.Plaintext{{Port: 80}}}
	must.NoError(t, p.table.Apply(Rules{}))
	must.NoError(t, p.table.Apply(rules))
	peer.client().expect(t, p.port(80), "app")
	for _, to := range ports(p.port(81), p.port(81), netip.AddrPortFrom(own6, 82)) {
		peer.client().expect(t, to, refused)
	}
	next := p.restart(t)
	must.NoError(t, next.Apply(rules))
	got := must.Get(next.Refusals())(t)
	if got.Total != 3 || !maps.Equal(got.Callers, map[Caller]uint64{{peer.IP, 81}: 2, {peer6, 82}: 1}) {
		t.Fatalf("got %v, want the three refusals from before the restart", got)
	}

	// A full set admits nothing, and the total stays exact.
	for i := range uint16(2 * MaxCallers) {
		peer.client().expect(t, p.port(1000+i), refused)
	}
	peer.client().expect(t, p.port(5432), refused)
	must.NoError(t, next.ForgetCallers())
	got = must.Get(next.Refusals())(t)
	if got.Total != 4+2*MaxCallers || len(got.Callers) > 0 {
		t.Errorf("got %v, want a total of %d and no callers", got, 4+2*MaxCallers)
	}
}
