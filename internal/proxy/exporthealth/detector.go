package exporthealth

import (
	"time"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/backoff"
)

// A failure within flapWindow of a recovery doubles the time to recover, up to maxRecovery.
const (
	flapWindow  = 10 * time.Minute
	maxRecovery = 160 * time.Second
)

// detector debounces the outcomes of successive intervals into a state. Idle intervals neither
// start nor cancel a change.
type detector struct {
	confirm time.Duration // how long the opposite outcome must last to change the state

	state    outcome // idle until the first result
	since    time.Time
	changing time.Time // when the opposite outcome started; zero if no change is pending
	flaps    int
	flapsEnd time.Time // end of the flapWindow after the last recovery

	cause       fleet.Cause
	window      counts // failed intervals since windowStart
	windowStart time.Time
}

// record adds the counts of the interval that ended at now.
func (d *detector) record(now time.Time, c counts) {
	o := c.outcome()
	switch {
	case o == good && d.state == idle:
		d.state, d.since, d.changing = good, now, time.Time{}
	case o != idle && o == d.state:
		d.changing = time.Time{}
	case o != idle && d.changing.IsZero():
		if d.changing = now; o == bad {
			d.window = counts{}
		}
	}
	if o == bad {
		d.recordFailure(now, c)
	}
	switch pending := now.Sub(d.changing); {
	case d.changing.IsZero():
	case d.state != bad && pending >= d.confirm:
		if d.flaps++; !now.Before(d.flapsEnd) {
			d.flaps = 0
		}
		d.state, d.since, d.changing = bad, d.changing, time.Time{}
		d.diagnose(now)
	case d.state == bad && pending >= backoff.Delay(d.confirm, max(maxRecovery, d.confirm), d.flaps):
		d.state, d.since, d.changing, d.flapsEnd = good, d.changing, time.Time{}, now.Add(flapWindow)
	}
}

// recordFailure updates the cause once failures span the confirmation time. A single interval can
// mislead: while requests hang, it may show only the resulting overflow.
func (d *detector) recordFailure(now time.Time, c counts) {
	if d.window == (counts{}) && now.Sub(d.windowStart) >= d.confirm {
		d.windowStart = now
	}
	d.window = d.window.plus(c)
	if d.state == bad && now.Sub(d.windowStart) >= d.confirm {
		d.diagnose(now)
	}
}

func (d *detector) diagnose(now time.Time) {
	d.cause, d.window, d.windowStart = d.window.cause(), counts{}, now
}
