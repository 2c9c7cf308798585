//go:build unix

package handover

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestTheControllerLimitsTheDrain(t *testing.T) {
	timing := Timing{Drain: time.Hour}
	for name, c := range map[string]struct {
		ended     bool
		err       error
		successor status
		want      time.Duration // to within 2 s
	}{
		"the drain continues":             {successor: status{Serving: true}, want: time.Hour},
		"the controller is unreachable":   {err: errTest, successor: status{Serving: true}, want: time.Hour},
		"the drain is ended":              {ended: true, successor: status{Serving: true}},
		"a rollback to 0.3.0":             {err: errors.ErrUnsupported, successor: status{Serving: true}, want: shortDrain},
		"its agent cannot serve the node": {err: errors.ErrUnsupported, want: time.Hour},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := &Coordinator{state: *newState(false, true, Facts{Enrolled: true}, c.successor)}
			h.c.DrainEnded = func(context.Context) (bool, error) { return c.ended, c.err }
			var got time.Duration
			for h.state.drained(timing, false, start.Add(got)) == "" {
				h.checkLimit(t.Context(), start.Add(got))
				synctest.Wait()
				got += time.Second
			}
			if got < c.want || got > c.want+2*time.Second {
				t.Errorf("%s: the drain ends after %s, want %s", name, got, c.want)
			}
		})
	}
}
