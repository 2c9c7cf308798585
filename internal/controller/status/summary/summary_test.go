package summary_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"aether.io/aether/internal/controller/status/summary"
	"aether.io/aether/internal/model/fleet"
)

var start = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

func options(at time.Duration) summary.Options {
	return summary.Options{Now: start.Add(at), Grace: 30 * time.Second, ReconnectBy: start.Add(5 * time.Second)}
}

func member(i int, reached uint64) fleet.Member {
	return fleet.Member{Name: fmt.Sprintf("p%04d", i), UID: "u", Connected: true, Reached: reached}
}

func names(list []fleet.Member) []string {
	out := make([]string, 0, len(list))
	for _, m := range list {
		out = append(out, m.Name)
	}
	return out
}

func TestSummaryMatchesBruteForce(t *testing.T) {
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 1))
		const newest = 12
		var members []fleet.Member
		for i := range r.IntN(40) {
			m := member(i, uint64(r.IntN(newest+1)))
			m.Connected = r.IntN(4) > 0
			if m.Reached < newest {
				m.Lag = fleet.LagNoAck
				if r.IntN(3) > 0 {
					m.Since = start.Add(-time.Duration(r.IntN(9)) * time.Second)
				}
			}
			switch r.IntN(10) {
			case 0:
				m.Lag, m.Detail = fleet.LagRejected, "no"
			case 1:
				m.Lag = fleet.LagPending
			}
			members = append(members, m)
		}
		opts := options(time.Minute)
		opts.OtherReplicas = seed%2 == 0
		c := summary.Update(nil, slices.Clone(members), newest, opts)
		for position := uint64(1); position <= newest; position++ {
			var seen []fleet.Member
			behind, unseen := 0, 0
			for _, m := range members {
				switch {
				case !m.Behind(position):
					continue
				case opts.OtherReplicas && !m.Connected:
					unseen++
				default:
					seen = append(seen, m)
				}
				behind++
			}
			slices.SortStableFunc(seen, func(a, b fleet.Member) int {
				if a.Since.IsZero() != b.Since.IsZero() {
					return cmp.Compare(b.Since.Unix(), a.Since.Unix()) // a zero time sorts last
				}
				return a.Since.Compare(b.Since)
			})
			s := c.At(position)
			if s.Total != len(members) || s.Behind != behind || s.Unseen != unseen || s.New != 0 {
				t.Fatalf("seed %d, position %d: %+v, want %d behind, %d unseen, of %d", seed, position, s, behind, unseen, len(members))
			}
			if want := names(seen[:min(len(seen), summary.MaxNamed)]); !slices.Equal(names(s.Laggards), want) {
				t.Fatalf("seed %d, position %d: %v, want %v", seed, position, names(s.Laggards), want)
			}
		}
	}
}

func TestUnchangedSummaryIsReused(t *testing.T) {
	members := []fleet.Member{member(0, 3), member(1, 3)}
	c := summary.Update(nil, slices.Clone(members), 3, options(time.Minute))
	if again := summary.Update(c, slices.Clone(members), 3, options(time.Hour)); again != c {
		t.Error("an unchanged proxy list produced a new summary")
	}
	for what, next := range map[string]*summary.Summary{
		"newer position": summary.Update(c, slices.Clone(members), 4, options(time.Minute)),
		"fewer proxies":  summary.Update(c, slices.Clone(members[:1]), 3, options(time.Minute)),
		"other replicas": summary.Update(c, slices.Clone(members), 3, summary.Options{Now: start, OtherReplicas: true}),
	} {
		if next == c {
			t.Errorf("%s: the summary was reused", what)
		}
	}
}

// The grace period starts when a proxy first appears. Reconnecting does not restart it.
func TestProxyGetsOneGracePeriod(t *testing.T) {
	old := member(0, 3)
	c := summary.Update(nil, []fleet.Member{old, member(1, 0)}, 3, options(0))
	if n := c.At(3).New; n != 0 {
		t.Errorf("%d new proxies in the first summary, want 0", n)
	}
	c = summary.Update(c, []fleet.Member{old, member(1, 0), member(2, 0)}, 3, options(time.Second))
	if n := c.At(3).New; n != 0 {
		t.Errorf("%d new proxies during the reconnect period, want 0", n)
	}
	c = summary.Update(c, []fleet.Member{old, member(3, 0)}, 3, options(10*time.Second))
	if s := c.At(3); s.New != 1 || s.Behind != 1 || !c.Expiry().Equal(start.Add(40*time.Second)) {
		t.Errorf("after a proxy appeared: %+v until %v", s, c.Expiry())
	}
	again := member(3, 0)
	again.Connected, again.Since = false, start.Add(30*time.Second)
	c = summary.Update(c, []fleet.Member{old, again}, 3, options(30*time.Second))
	if n := c.At(3).New; n != 1 {
		t.Errorf("after a disconnect: %d new, want 1", n)
	}
	expired := summary.Update(c, []fleet.Member{old, again}, 3, options(40*time.Second))
	if n := expired.At(3).New; n != 0 || expired == c || !expired.Expiry().IsZero() {
		t.Errorf("after the grace period: %d new, want 0", n)
	}
	c = summary.Update(expired, []fleet.Member{old, member(3, 0)}, 3, options(41*time.Second))
	if n := c.At(3).New; n != 0 {
		t.Errorf("after a reconnect: %d new, want 0", n)
	}
	another := member(3, 0)
	another.UID = "another"
	if c = summary.Update(c, []fleet.Member{old, another}, 3, options(42*time.Second)); c.At(3).New != 1 {
		t.Error("a recreated pod did not get a grace period")
	}
}

func TestHashCoversOnlyReportedProxies(t *testing.T) {
	late := member(1, 2)
	late.Lag, late.Since = fleet.LagNoAck, start
	take := func(members ...fleet.Member) summary.Progress {
		return summary.Update(nil, members, 3, options(time.Minute)).At(3)
	}
	base := take(member(0, 3), late)
	if base.Hash == 0 || take(member(2, 3), late).Hash != base.Hash {
		t.Error("an up-to-date proxy changed the hash")
	}
	other := late
	other.Reached = 1
	if take(member(0, 3), other).Hash == base.Hash {
		t.Error("a laggard's position did not change the hash")
	}
	other = late
	other.Lag, other.Detail = fleet.LagRejected, "x"
	refuses := take(member(0, 3), other)
	other.Detail = "y"
	if refuses.Hash == base.Hash || take(member(0, 3), other).Hash == refuses.Hash {
		t.Error("a different rejection did not change the hash")
	}
}

func BenchmarkUpdate(b *testing.B) {
	for _, proxies := range []int{10, 1000} {
		b.Run(fmt.Sprintf("proxies=%d", proxies), func(b *testing.B) {
			members := make([]fleet.Member, proxies)
			for i := range members {
				members[i] = member(i, uint64(1+i))
			}
			for b.Loop() {
				summary.Update(nil, members, uint64(proxies), options(time.Minute))
			}
		})
	}
}

func BenchmarkAt(b *testing.B) {
	for _, proxies := range []int{10, 1000} {
		b.Run(fmt.Sprintf("proxies=%d", proxies), func(b *testing.B) {
			members := make([]fleet.Member, proxies)
			for i := range members {
				members[i] = member(i, uint64(1+i))
			}
			c := summary.Update(nil, members, uint64(proxies), options(time.Minute))
			for i := uint64(0); b.Loop(); i++ {
				c.At(1 + i%uint64(proxies))
			}
		})
	}
}
