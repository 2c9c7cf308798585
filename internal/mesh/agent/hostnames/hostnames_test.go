package hostnames

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestAddressesOutliveTheirAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		type answer struct {
			addresses []netip.Addr
			err       error
		}
		address := func(n int) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, byte(n)}) }
		var current atomic.Pointer[answer]
		r := New(Config{Wake: func() {}, Log: slog.New(slog.DiscardHandler), Lookup: func(_ context.Context, _, host string) ([]netip.Addr, error) {
			if host != "db.test." {
				t.Errorf("looked up %q, want an absolute name", host)
			}
			a := current.Load()
			return a.addresses, a.err
		}})
		expect := func(a answer, after time.Duration, want string) {
			t.Helper()
			current.Store(&a)
			r.Want(t.Context(), map[string][]netip.Addr{"db.test": {address(1)}})
			time.Sleep(after)
			synctest.Wait()
			if got, ready := r.Addresses("db.test"); !ready || fmt.Sprint(got) != want {
				t.Errorf("got %v, ready %t; want %s", got, ready, want)
			}
		}
		two := answer{addresses: []netip.Addr{address(2)}}
		expect(two, time.Minute, "[192.0.2.1 192.0.2.2]")
		expect(two, retention, "[192.0.2.2]")
		expect(answer{err: &net.DNSError{IsTimeout: true}}, 2*retention, "[192.0.2.2]")
		expect(answer{err: &net.DNSError{IsNotFound: true}}, time.Minute, "[]")
		var many answer
		for n := range maxAddresses + 10 {
			many.addresses = append(many.addresses, address(n))
		}
		expect(many, time.Minute, fmt.Sprint(many.addresses[:maxAddresses]))
		r.Want(t.Context(), nil)
		r.Wait()
	})
}
