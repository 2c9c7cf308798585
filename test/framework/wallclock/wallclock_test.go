package wallclock

import (
	"testing"
	"time"
)

func TestStepMovesOnlyTheWallClock(t *testing.T) {
	var c Clock
	before := c.Now()
	c.Step(-48 * time.Hour)
	after := c.Now()
	if after.Before(before) || !after.Round(0).Before(before) {
		t.Errorf("went from %s to %s, want an earlier time with a later monotonic reading", before, after)
	}
}
