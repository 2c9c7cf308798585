package httprule

import "time"

// Defaults holds the settings that a policy supplies to rules without their own.
type Defaults struct {
	Timeout time.Duration // zero for none
}

// Default applies defaults to a match on a Gateway with the given stream idle timeout.
func (m *Match) Default(d Defaults, streamIdle time.Duration) {
	if m.OwnTimeouts || d.Timeout == 0 {
		return
	}
	m.Timeout = d.Timeout
	if idle := d.Timeout + idleMargin; idle > streamIdle {
		m.IdleTimeout = max(m.IdleTimeout, idle)
	}
}
