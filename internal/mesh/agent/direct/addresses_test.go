package direct

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"aether.io/aether/internal/mesh/agent/dnshistory"
	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/mesh/podtap"
	"aether.io/aether/internal/model/mesh"
)

func address(n int) netip.Addr { return netip.AddrFrom4([4]byte{198, 18, byte(n >> 8), byte(n)}) }

func TestOnlyUnusedAddressesExpire(t *testing.T) {
	tracker := New(Config{})
	for i, name := range []string{"idle", "dialed", "open"} {
		tracker.history.Add([]string{name}, address(i), time.Now().Add(-2*dnshistory.Retention))
	}
	tracker.answered(netip.AddrPort{}, netip.MustParseAddrPort("198.18.0.1:1"), false)
	tracker.renewOpen(flows{netip.MustParseAddrPort("198.18.0.2:1"): nil})
	tracker.history.Expire(time.Now())
	if got := tracker.history.List(); len(got) != 2 || got[0].Name != "open" || got[1].Name != "dialed" {
		t.Errorf("got %v", got)
	}
}

func TestElementsAreBounded(t *testing.T) {
	policy := &mesh.Egress{Allow: []mesh.Outside{{Host: "db.test"}}}
	var entries []dnshistory.Entry
	for i := range dnshistory.MaxEntries {
		entries = append(entries, entriesOf([]string{"db.test"}, []netip.Addr{address(i)})...)
	}
	e := (&Spec{Listed: policy, Enforced: policy}).elements(nil, entries)
	if n := len(e.Allowed) + len(e.Names); n != capture.MaxDirect {
		t.Errorf("%d elements, want %d", n, capture.MaxDirect)
	}
	idle := dnshistory.Entry{Resolution: capture.Resolution{Name: "db.test", Address: address(dnshistory.MaxEntries)}, Idle: true}
	withIdle := (&Spec{Listed: policy, Enforced: policy}).elements(nil, append(entries, idle))
	if !slices.Equal(withIdle.Allowed, e.Allowed) || !slices.Equal(withIdle.Names, e.Names) {
		t.Error("an idle entry has changed a full table")
	}
}

func TestAClientThatResolvesOnceStaysAllowed(t *testing.T) {
	policy := &mesh.Egress{Allow: []mesh.Outside{{Host: "*.db.test", Port: 5432, ByAddress: true}}}
	spec := &Spec{Listed: policy, Enforced: policy}
	tracker := New(Config{
		Agent: Agent{Lookup: func(context.Context, string, string) ([]netip.Addr, error) { return []netip.Addr{address(9)}, nil }},
		Enter: func() (uint64, func()) { return 0, func() {} },
	})
	tracker.spec.Store(spec)
	for i, name := range []string{"a.db.test", "a.db.test", "unlisted.test"} {
		tracker.resolved(podtap.Answer{Names: []string{name}, Addresses: []netip.Addr{address(i)}})
	}
	tracker.lookUp(t.Context(), "a.db.test")
	tracker.history.Expire(time.Now().Add(2 * dnshistory.Retention))
	const want = "{[198.18.0.1:5432] [{a.db.test 198.18.0.1}]}"
	if got := fmt.Sprint(spec.elements(nil, tracker.history.List())); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
