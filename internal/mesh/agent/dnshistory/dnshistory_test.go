package dnshistory

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/model/mesh"
)

var (
	start  = time.Unix(1e9, 0)
	later  = start.Add(2 * Retention)
	policy = &mesh.Egress{Allow: []mesh.Outside{{Host: "*.test"}}}
)

func address(n int) netip.Addr { return netip.AddrFrom4([4]byte{198, 18, byte(n >> 8), byte(n)}) }

func (h *History) resolve(name string, at time.Time, addresses ...netip.Addr) {
	h.Answer([]string{name}, addresses, at)
	h.Trim(nil, policy)
}

func TestAFloodOfAnswersKeepsAListedName(t *testing.T) {
	for name, c := range map[string]struct {
		flood func(h *History, i int)
		limit int
	}{
		"unlisted names":       {func(h *History, i int) { h.resolve(fmt.Sprint(i), later, address(i)) }, MaxEntries},
		"a rotating name":      {func(h *History, i int) { h.resolve("cdn.test", later, address(i)) }, MaxPerName},
		"names of one address": {func(h *History, i int) { h.resolve(fmt.Sprint(i, ".test"), later, address(1)) }, MaxPerAddress},
	} {
		var h History
		h.resolve("db.test", start, address(0))
		for i := range 2 * MaxEntries {
			c.flood(&h, i+1)
		}
		if n, names := max(len(h.List()), len(h.latest)), h.Names(address(0)); n > 1+c.limit+trimAfter || len(names) != 1 {
			t.Errorf("%s: %d entries, and the first address has the names %q", name, n, names)
		}
	}
}

func TestTheLatestAnswerOutlastsTheRetention(t *testing.T) {
	const db = "db.test"
	a, b, c, v6 := address(1), address(2), address(3), netip.MustParseAddr("2001:db8::1")
	stored := func(ip netip.Addr) capture.Resolution { return capture.Resolution{Name: db, Address: ip} }
	for origin, first := range map[string]func(*History){
		"answered": func(h *History) { h.resolve(db, start, a, b) },
		"restored": func(h *History) { h.Restore([]capture.Resolution{stored(a), stored(b)}, start) },
	} {
		for name, tt := range map[string]struct {
			then func(*History)
			want []netip.Addr
		}{
			"nothing":            {func(*History) {}, []netip.Addr{a, b}},
			"a connection":       {func(h *History) { h.Add([]string{db}, a, start) }, []netip.Addr{a, b}},
			"another answer":     {func(h *History) { h.resolve(db, start, b, c) }, []netip.Addr{b, c}},
			"another family":     {func(h *History) { h.resolve(db, start, v6) }, []netip.Addr{a, b, v6}},
			"another name":       {func(h *History) { h.resolve("other.test", start, c) }, []netip.Addr{a, b}},
			"the agent's lookup": {func(h *History) { h.Add([]string{db}, c, start) }, []netip.Addr{a, b}},
			"an older table":     {func(h *History) { h.Restore([]capture.Resolution{stored(c)}, start) }, []netip.Addr{a, b}},
			"another answer when idle": {func(h *History) {
				h.Expire(later)
				h.resolve(db, later, c)
			}, []netip.Addr{c}},
			"another answer while open": {func(h *History) {
				h.resolve(db, start, c)
				h.SetOpen([]netip.Addr{a, v6}, later)
			}, []netip.Addr{a, c}},
		} {
			var h History
			first(&h)
			tt.then(&h)
			h.Expire(later)
			got := slices.DeleteFunc([]netip.Addr{a, b, c, v6}, func(ip netip.Addr) bool { return !h.Has(db, ip) })
			if !slices.Equal(got, tt.want) {
				t.Errorf("%s, then %s: got %v, want %v", origin, name, got, tt.want)
			}
		}
	}
}

func TestIdleEntriesDisplaceNoRecentOne(t *testing.T) {
	var h History
	for i := range MaxEntries {
		h.resolve(fmt.Sprint(i, ".test"), start, address(i))
	}
	h.Expire(later)
	for i := range MaxEntries {
		h.resolve(fmt.Sprint(i, ".unlisted"), later, address(i))
	}
	if recent, idle := SplitIdle(h.List()); len(recent) != MaxEntries || len(idle) > trimAfter {
		t.Errorf("got %d recent and %d idle entries", len(recent), len(idle))
	}
}

func TestNamesFollowTheOrderOfAnswers(t *testing.T) {
	var h History
	h.Answer([]string{"a", "c", "b"}, []netip.Addr{address(1)}, start)
	h.resolve("a", start, address(1))
	h.Add([]string{"c"}, address(1), later)
	if got := h.Names(address(1)); !slices.Equal(got, []string{"c", "b", "a"}) {
		t.Errorf("got %q", got)
	}
}
