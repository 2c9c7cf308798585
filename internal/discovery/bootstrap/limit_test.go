package bootstrap

import (
	"fmt"
	"log/slog"
	"net"
	"testing"
	"time"
)

func TestSourceOf(t *testing.T) {
	for name, tc := range map[string]struct {
		addr net.Addr
		want string
	}{
		"IPv4 ignores the port":    {&net.TCPAddr{IP: net.IPv4(10, 0, 0, 1), Port: 1234}, "10.0.0.1"},
		"IPv4 in IPv6":             {&net.TCPAddr{IP: net.ParseIP("::ffff:10.0.0.1"), Port: 1}, "10.0.0.1"},
		"IPv6 uses the /64 prefix": {&net.TCPAddr{IP: net.ParseIP("2001:db8:1:2:3:4:5:6"), Port: 1}, "2001:db8:1:2::/64"},
		"IPv6 with a zone":         {&net.TCPAddr{IP: net.ParseIP("fe80::1"), Zone: "eth0", Port: 1}, "fe80::/64"},
		"no address":               {nil, ""},
		"non-IP address":           {&net.UnixAddr{Name: "/run/x.sock", Net: "unix"}, "/run/x.sock"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := sourceOf(tc.addr); got != tc.want {
				t.Errorf("got %q, want %q", got, tc.want)
			}
		})
	}
}

func TestLimiter(t *testing.T) {
	at := time.Unix(1000, 0)
	l := newLimiter(Limits{SourceRate: 1, SourceBurst: 2, GlobalRate: 10, GlobalBurst: 3, Sources: 2})
	take := func(source string, want time.Duration) {
		t.Helper()
		if got := l.reserve(source, at); got != want {
			t.Errorf("%s waits %s, want %s", source, got, want)
		}
	}
	take("a", 0)
	take("a", 0)
	for range 3 {
		take("a", time.Second) // limited by the source bucket; no global token is used
	}
	take("b", 0)
	for range 3 {
		take("b", 100*time.Millisecond) // limited by the global bucket; no source token is used
	}
	at = at.Add(100 * time.Millisecond)
	take("b", 0)
	take("a", 900*time.Millisecond)
	at = at.Add(time.Hour)
	take("a", 0)
}

// All pods of an IPv6 cluster can share one /64 prefix, and therefore one source.
func TestDefaultLimitsAdmitAFleetFromOneSource(t *testing.T) {
	l := newLimiter(Limits{}.withDefaults())
	at := time.Unix(1000, 0)
	for pod := range 2000 {
		if wait := l.reserve("prefix", at); wait > 0 {
			t.Fatalf("pod %d must wait %s", pod, wait)
		}
		l.refund("prefix", fmt.Sprint(pod), at)
	}
}

func TestRefundsToOnePodAreLimited(t *testing.T) {
	l := newLimiter(Limits{SourceRate: 1, SourceBurst: 3, GlobalRate: 10, GlobalBurst: 10, Sources: 10})
	at := time.Unix(1000, 0)
	admitted := 0
	for ; admitted < 100 && l.reserve("source", at) == 0; admitted++ {
		l.refund("source", "pod", at)
	}
	if admitted != 6 {
		t.Errorf("%d requests were admitted, want the pod's burst of 3 and the source's burst of 3", admitted)
	}
}

func TestLeastRecentlyUsedSourceIsEvicted(t *testing.T) {
	l := newLimiter(Limits{SourceRate: 0.001, SourceBurst: 1, GlobalRate: 1e6, GlobalBurst: 1e6, Sources: 100})
	at := time.Unix(1000, 0)
	if l.reserve("old", at) != 0 || l.reserve("old", at) == 0 {
		t.Fatal("a burst of 1 must allow exactly one request")
	}
	for i := range 1000 {
		l.reserve(fmt.Sprint(i), at)
		if i < 50 {
			l.reserve("old", at) // refresh its position in the LRU cache
		}
	}
	if n := l.bySource.Len(); n != 100 {
		t.Errorf("%d sources are tracked, want 100", n)
	}
	if l.reserve("999", at) == 0 {
		t.Error("a recently used source was evicted")
	}
	if l.reserve("old", at) != 0 {
		t.Error("the least recently used source was not evicted")
	}
}

func TestRejectionIsReportedOncePerMinute(t *testing.T) {
	g := aggregator{last: map[rejection]*lastReport{}}
	at := time.Unix(1000, 0)
	a := rejection{"a", ReasonNotAllowed, true}
	for i, want := range []int{1, 0, 0, 0} {
		if got := g.admit(a, at.Add(time.Duration(i)*time.Second)); got != want {
			t.Errorf("rejection %d: reported %d, want %d", i, got, want)
		}
	}
	if got := g.admit(rejection{"a", ReasonWeakKey, true}, at); got != 1 {
		t.Errorf("different reason: reported %d, want 1", got)
	}
	if got := g.admit(a, at.Add(time.Minute)); got != 4 {
		t.Errorf("after a minute: reported %d, want 4", got)
	}
}

func TestRejectionReportsAreLimitedToSixtyPerMinute(t *testing.T) {
	g := aggregator{last: map[rejection]*lastReport{}}
	at := time.Unix(1000, 0)
	for minute := range 10 {
		sum := 0
		for i := range 5000 { // a new principal each time
			now := at.Add(time.Duration(minute)*time.Minute + time.Duration(i)*10*time.Millisecond)
			sum += g.admit(rejection{fmt.Sprint(minute, i), ReasonNotAllowed, true}, now)
		}
		if sum != maxReports || len(g.last) > 3*maxReports {
			t.Errorf("minute %d: %d reports, %d tracked keys", minute, sum, len(g.last))
		}
	}
}

func TestRejectionFloodDoesNotEvictIssuances(t *testing.T) {
	a, err := newAudit(slog.New(slog.DiscardHandler), nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	at := time.Unix(1000, 0)
	a.record(t.Context(), "s", Entry{Time: at, Result: Issued, Serial: "1"})
	for i := range 3 * auditCapacity {
		a.record(t.Context(), "s", Entry{Time: at.Add(time.Duration(i)), Result: Rejected, Reason: ReasonUnauthenticated})
	}
	got := a.entries()
	if len(got) != auditCapacity+1 || got[0].Serial != "1" {
		t.Errorf("%d entries, the first %+v", len(got), got[0])
	}
	if first, last := got[1].Time, got[auditCapacity].Time; !first.Equal(at.Add(2*auditCapacity)) || !last.Equal(at.Add(3*auditCapacity-1)) {
		t.Errorf("retained rejections span %s to %s, want the most recent ones", first, last)
	}
}

// counter counts the BootstrapRejected calls, by whether the caller is verified.
type counter map[bool]int

func (c counter) BootstrapRejected(_ string, e Entry) { c[e.Identity != ""]++ }

func TestUnverifiedCallersDoNotCrowdOutVerifiedOnes(t *testing.T) {
	events := counter{}
	a, err := newAudit(slog.New(slog.DiscardHandler), events, nil)
	if err != nil {
		t.Fatal(err)
	}
	const id = "spiffe://td/ns/shop/sa/web"
	at := time.Unix(1000, 0)
	flood := func() {
		for i := range 2 * auditCapacity {
			a.record(t.Context(), fmt.Sprint("address ", i), Entry{Time: at.Add(1), Result: Rejected, Reason: ReasonPodGone, ClaimedIdentity: id})
		}
	}
	flood()
	a.record(t.Context(), "address 0", Entry{Time: at, Result: Rejected, Reason: ReasonPodGone, Identity: id})
	flood()
	if events[false] != maxUnverified || events[true] != 1 {
		t.Errorf("%d unverified and %d verified Events, want %d and 1", events[false], events[true], maxUnverified)
	}
	if got := a.entries()[0]; got.Identity != id {
		t.Errorf("the verified rejection was evicted; the oldest entry is %+v", got)
	}
}
