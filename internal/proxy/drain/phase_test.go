package drain_test

import (
	"testing"
	"time"

	"aether.io/aether/internal/proxy/drain"
)

// Each case is a sequence of observations with the expected state after each.
func TestPhaseTransitions(t *testing.T) {
	type step struct {
		at   time.Duration
		seen drain.Observation
		want drain.Phase
		left int
		cut  bool
	}
	const s = time.Second
	unknown := drain.Observation{Connections: -1}
	draining := func(n int) drain.Observation { return drain.Observation{Draining: true, Connections: n} }
	for name, steps := range map[string][]step{
		"connections end": {
			{4 * s, unknown, drain.Leaving, -1, false},
			{5 * s, unknown, drain.Closing, -1, false},
			{6 * s, draining(3), drain.Closing, 3, false},
			{7 * s, draining(1), drain.Closing, 1, false},
			{8 * s, draining(0), drain.Drained, 0, false},
		},
		"the delay applies even without connections":    {{4 * s, draining(0), drain.Leaving, -1, false}},
		"a connection outlives the timeout":             {{5 * s, unknown, drain.Closing, -1, false}, {44 * s, draining(1), drain.Closing, 1, false}, {45 * s, draining(1), drain.Drained, 1, true}},
		"Envoy never answers":                           {{5 * s, unknown, drain.Closing, -1, false}, {44 * s, unknown, drain.Closing, -1, false}, {45 * s, unknown, drain.Drained, -1, true}},
		"there is no Envoy":                             {{5 * s, unknown, drain.Closing, -1, false}, {6 * s, drain.Observation{Gone: true}, drain.Drained, 0, false}},
		"no connections, but Envoy is not draining yet": {{5 * s, unknown, drain.Closing, -1, false}, {6 * s, drain.Observation{}, drain.Closing, 0, false}},
		"Drained is final":                              {{5 * s, unknown, drain.Closing, -1, false}, {6 * s, draining(0), drain.Drained, 0, false}, {50 * s, draining(7), drain.Drained, 0, false}},
	} {
		t.Run(name, func(t *testing.T) {
			timing := drain.Timing{Delay: 5 * s, Timeout: 45 * s}
			begun := time.Unix(1000, 0)
			state := drain.State{}.Begin(begun)
			for _, m := range steps {
				state = state.Next(timing, m.seen, begun.Add(m.at))
				if state.Phase != m.want || state.Connections != m.left || state.Cut != m.cut || !state.Begun.Equal(begun) {
					t.Fatalf("after %s: %+v, want %s with %d left, cut %t", m.at, state, m.want, m.left, m.cut)
				}
			}
		})
	}
}

func TestStateStaysServingUntilBegin(t *testing.T) {
	var s drain.State
	for range 3 {
		s = s.Next(drain.Timing{Timeout: time.Second}, drain.Observation{Draining: true}, time.Unix(1e9, 0))
	}
	if s != (drain.State{}) || s.Due(drain.Timing{}, time.Now(), time.Second) != 0 {
		t.Errorf("%+v", s)
	}
}

func TestBeginIsIdempotent(t *testing.T) {
	first := drain.State{}.Begin(time.Unix(1, 0))
	if again := first.Begin(time.Unix(2, 0)); again != first {
		t.Errorf("%+v, want %+v", again, first)
	}
}

func TestDueNeverExceedsTimeout(t *testing.T) {
	timing := drain.Timing{Delay: 5 * time.Second, Timeout: 45 * time.Second}
	begun := time.Unix(1000, 0)
	leaving := drain.State{}.Begin(begun)
	closing := leaving.Next(timing, drain.Observation{}, begun.Add(timing.Delay))
	for name, c := range map[string]struct {
		state drain.State
		at    time.Duration
		want  time.Duration
	}{
		"the delay":               {leaving, time.Second, 4 * time.Second},
		"the poll interval":       {closing, 10 * time.Second, time.Second},
		"just before the timeout": {closing, 44*time.Second + 500*time.Millisecond, 500 * time.Millisecond},
		"after the timeout":       {closing, 50 * time.Second, time.Nanosecond},
	} {
		if got := c.state.Due(timing, begun.Add(c.at), time.Second); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}
