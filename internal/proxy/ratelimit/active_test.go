package ratelimit

import (
	"errors"
	"testing"
)

func TestActiveClients(t *testing.T) {
	a := NewActive()
	for _, c := range []struct {
		metadata string
		want     error
	}{
		{"1 429 shop 192.0.2.1", nil},
		{"1 429 shop 192.0.2.2", nil},
		{"1 429 blog 192.0.2.1", nil},
		{"1 429 shop ::ffff:192.0.2.1", errOverLimit},
		{"1 429 shop 2001:db8::1", nil},
		{"1 429 shop 2001:db8::2", errOverLimit},
		{"1 429 shop 2001:db8:0:1::1", nil},
	} {
		q, err := parseActive(c.metadata)
		if err != nil {
			t.Fatal(err)
		}
		err = a.enter(q.client, q.limit)
		if !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", c.metadata, err, c.want)
		}
	}
}

func TestBusyActiveLimitLeavesRoomForOthers(t *testing.T) {
	a := NewActive()
	var entered []client
	for _, c := range []client{{owner: "busy"}, {owner: "other"}} {
		for range maxActive + 1 {
			err := a.enter(c, 2*maxActive)
			if err == nil {
				entered = append(entered, c)
			}
		}
	}
	if len(entered) != maxActive+minShare {
		t.Errorf("%d requests were counted, want %d", len(entered), maxActive+minShare)
	}
	for _, c := range entered {
		a.leave(c)
	}
	if a.total+len(a.counts)+len(a.shares) != 0 {
		t.Errorf("counts remain: %d, %v, %v", a.total, a.counts, a.shares)
	}
}
