//go:build component && linux

package netns

import (
	"bytes"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"aether.io/aether/test/framework/must"
)

func TestLinksCarryTCP(t *testing.T) {
	sent := make([]byte, 1<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(sent)
	client := NewBehind(t, t.TempDir(), Link{RoundTrip: time.Millisecond})
	for _, link := range []Link{{RoundTrip: 20 * time.Millisecond}, {Loss: 0.02}, {Rate: 5_000_000}} {
		t.Run(link.String(), func(t *testing.T) {
			server := NewBehind(t, t.TempDir(), link)
			l := server.Listen(t, server.IP.String()+":80")
			conn := must.Get(client.DialContext(t.Context(), "tcp", l.Addr().String()))(t)
			go func() {
				defer conn.Close()
				_, _ = conn.Write(sent)
			}()
			accepted := must.Get(l.Accept())(t)
			defer accepted.Close()
			got := must.Get(io.ReadAll(accepted))(t)
			if !bytes.Equal(got, sent) {
				t.Errorf("got %d bytes that differ from the %d sent", len(got), len(sent))
			}
		})
	}
}

// arrivals returns the delay in milliseconds of each packet of a burst, or -1 if it is dropped. Each has 1,000 bytes.
func arrivals(l Link, packets int) []int64 {
	d, now, delays := l.newDirection(0), time.Now(), slices.Repeat([]int64{-1}, packets)
	for i := range delays {
		due, arrives := d.schedule(make([]byte, virtioHeader+1000), now)
		if arrives {
			delays[i] = due.Sub(now).Milliseconds()
		}
	}
	return delays
}

func TestRateQueuesAndThenDrops(t *testing.T) {
	got, want := arrivals(Link{RoundTrip: 20 * time.Millisecond, Rate: 10_000}, 4), []int64{110, 210, 310, -1}
	if !slices.Equal(got, want) {
		t.Errorf("got delays %v, want %v", got, want)
	}
}

func TestSeedSelectsTheLosses(t *testing.T) {
	withSeed := func(seed uint64) []int64 { return arrivals(Link{Loss: 0.1, Seed: seed}, 100) }
	first, again, other := withSeed(1), withSeed(1), withSeed(2)
	if !slices.Equal(first, again) || slices.Equal(first, other) {
		t.Errorf("seed 1 gives %v and then %v, and seed 2 gives %v", first, again, other)
	}
}
