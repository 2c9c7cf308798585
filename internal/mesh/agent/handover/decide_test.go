package handover

import (
	"errors"
	"testing"
	"time"
)

var (
	errTest = errors.New("test")
	start   = time.Unix(1000, 0)
)

// newState returns the state of an agent with sequence number 2 after one observation.
func newState(owner, stopping bool, f Facts, peers ...status) *state {
	s := &state{self: status{Sequence: 2, Stopping: stopping}, stoppingSince: start}
	if owner {
		s.acquired(start)
	}
	s.observe(f, peers, start)
	return s
}

func TestOwnershipAndReadiness(t *testing.T) {
	older, newer := status{Sequence: 1, Prepared: true}, status{Sequence: 3, Prepared: true}
	deleted := status{Sequence: 1, Prepared: true, Serving: true, Stopping: true}
	for name, test := range map[string]struct {
		*state
		wants, ready bool
	}{
		"the only agent, while it starts":       {newState(false, false, Facts{Down: errTest}), true, true},
		"a successor that misses a pod":         {newState(false, false, Facts{Unserved: errTest}, older), false, false},
		"a prepared successor":                  {newState(false, false, Facts{}, older), true, false},
		"a successor that is switching pods":    {newState(true, false, Facts{Unserved: errTest}, older), true, false},
		"a successor that has switched all":     {newState(true, false, Facts{}, older), true, true},
		"a successor whose Envoy has failed":    {newState(true, false, Facts{Down: errTest}, older), false, false},
		"a successor whose rollout is undone":   {newState(true, true, Facts{}, older), false, true},
		"an owner with a starting successor":    {newState(true, false, Facts{}, status{Sequence: 3}), true, true},
		"an owner with a prepared successor":    {newState(true, false, Facts{}, newer), false, true},
		"a successor of a deleted owner":        {newState(false, false, Facts{Unserved: errTest}, deleted), false, false},
		"a replaced agent":                      {newState(false, false, Facts{}, newer), false, true},
		"a draining agent whose successor died": {newState(false, true, Facts{}, status{Sequence: 3}), true, true},
	} {
		if wants, ready := test.wantsNode(start), test.unready() == nil; wants != test.wants || ready != test.ready {
			t.Errorf("%s: wants the node = %t, ready = %t; want %t, %t", name, wants, ready, test.wants, test.ready)
		}
	}
}

func TestAFailedTakeoverIsUndoneAndRetried(t *testing.T) {
	older := []status{{Sequence: 1, Prepared: true}}
	s, now := newState(true, false, Facts{Unserved: errTest}, older...), start.Add(takeoverTimeout)
	if s.wantsNode(now) {
		t.Fatal("the agent keeps a node that it cannot serve")
	}
	s.released(now)
	if s.observe(Facts{}, older, now); s.self.Prepared || s.wantsNode(now) {
		t.Error("the agent takes over again without a backoff")
	}
	now = now.Add(takeoverTimeout)
	if s.observe(Facts{}, older, now); !s.self.Prepared || !s.wantsNode(now) {
		t.Error("the agent does not try again")
	}
}

func TestEndOfTheDrain(t *testing.T) {
	timing, enrolled := Timing{Drain: 10 * time.Minute, Successor: 30 * time.Second}, Facts{Enrolled: true}
	replaced := func(f Facts, peer status) *state {
		s := newState(true, true, f)
		s.released(start)
		s.observe(f, []status{peer}, start)
		return s
	}
	for name, test := range map[string]struct {
		*state
		idle bool
		want time.Duration
	}{
		"replaced, without connections":   {replaced(enrolled, status{Serving: true}), true, switchDelay},
		"replaced, with connections":      {replaced(enrolled, status{Serving: true}), false, timing.Drain},
		"some pods still use this Envoy":  {replaced(enrolled, status{Prepared: true}), true, timing.Drain},
		"the successor is starting":       {newState(true, true, enrolled, status{}), false, timing.Drain},
		"no successor":                    {newState(true, true, enrolled), false, timing.Successor},
		"never the owner":                 {newState(false, true, enrolled, status{}), true, 0},
		"uninstall":                       {newState(true, true, Facts{}), false, 0},
		"uninstall during a drain":        {replaced(Facts{}, status{Serving: true, Stopping: true}), false, 0},
		"the DaemonSet is merely deleted": {replaced(enrolled, status{Serving: true, Stopping: true}), false, timing.Successor},
	} {
		var got time.Duration
		for test.drained(timing, test.idle, start.Add(got)) == "" {
			got += time.Second
		}
		if got != test.want {
			t.Errorf("%s: the drain ends after %s, want %s", name, got, test.want)
		}
	}
}
