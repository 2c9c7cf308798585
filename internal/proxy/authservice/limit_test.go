package authservice

import (
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestWrongPasswordsStarveNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, hashed := newPasswords(), make(chan string)
		p.hash = func(_, password string) bool { hashed <- password; return password == "right" }
		var attempts sync.WaitGroup
		var refused, allowed atomic.Int32
		try := func(namespace, policy, client, password string) {
			attempts.Go(func() {
				right, err := p.verify(t.Context(), attempt{owner: owner{namespace, namespace + "/" + policy}, client: netip.MustParseAddr(client), password: password})
				if errors.Is(err, errQueue) {
					refused.Add(1)
				} else if right {
					allowed.Add(1)
				}
			})
			synctest.Wait()
		}
		for i := range maxWaiting + 10 {
			try("a", "guessed", "2001:db8::"+strconv.Itoa(i), strconv.Itoa(i))
		}
		for range 2 * maxWaiting { // they share one hash
			try("a", "guessed", "192.0.2.1", "right")
		}
		try("a", "other", "192.0.2.1", "right")
		try("b", "other", "192.0.2.1", "right")
		var order []string
		for range maxWaiting + 3 {
			order = append(order, <-hashed)
			synctest.Wait()
		}
		try("b", "other", "192.0.2.2", "right") // would block if it were hashed again
		attempts.Wait()
		if !slices.Equal(order[:5], []string{"0", "right", "right", "right", "1"}) || refused.Load() != 10 || allowed.Load() != 2*maxWaiting+3 || len(p.turns.byKey) > 0 {
			t.Errorf("hashed %q first; refused %d, allowed %d, %d locks remain", order[:5], refused.Load(), allowed.Load(), len(p.turns.byKey))
		}
	})
}

func TestBudgetLeavesRoomForOthers(t *testing.T) {
	var b budget
	var releases []func()
	fill := func(namespace, policy string) (admitted int) {
		for ; ; admitted++ {
			release, fits := b.take(owner{namespace, namespace + "/" + policy}, 0)
			if !fits {
				return admitted
			}
			releases = append(releases, release)
		}
	}
	if got := []int{fill("a", "1"), fill("a", "2"), fill("a", "3"), fill("b", "1")}; !slices.Equal(got, []int{1024, 1024, 0, 1024}) {
		t.Errorf("admitted %v", got)
	}
	for _, release := range releases {
		release()
	}
	if len(b.used) > 0 {
		t.Errorf("still in use: %v", b.used)
	}
}

func TestReserveOutlastsTheTotal(t *testing.T) {
	b := budget{divisor: 2, reserve: namespaceReserve}
	for _, letter := range "abcdefghijklmnop" {
		o := owner{string(letter), string(letter) + "/policy"}
		_, admitted := b.take(o, 0)
		if !admitted {
			t.Fatalf("other namespaces have used the reserve of %s", o.namespace)
		}
		for admitted {
			_, admitted = b.take(o, 0)
		}
	}
}
