package testbed

import (
	"time"

	"aether.io/aether/internal/envoy/hcm"
)

// Event is an operation that must not harm the transfers in progress.
type Event string

// Values of Event.
const (
	// ChangeRoute changes every HTTP route, and adds nothing that a client or a server sees.
	ChangeRoute Event = "route-change"
	// ChangeListener makes Envoy replace its HTTP filter chains, and drain the old ones.
	ChangeListener Event = "listener-change"
	// Drain puts Gateways into the phase Waning, and makes each agent drain for a successor. No program exits.
	Drain Event = "drain"
	// Shutdown is a drain at whose end the programs exit. Gateways may refuse connections until Restore.
	Shutdown Event = "shutdown"
	// MaximumAge waits until the open connections of mesh clients exceed their maximum age, which has no setting.
	MaximumAge Event = "maximum-age"
)

// revision counts the changes of each kind.
type revision struct{ route, listener int }

// Trigger applies an event to all routes. It returns when a change is in effect, or when a drain has begun.
// Call Restore before the next event.
func (b *Bed) Trigger(e Event) {
	b.t.Helper()
	switch e {
	case ChangeRoute:
		b.revision.route++
		b.eachPlane(dataPlane.configure)
	case ChangeListener:
		b.revision.listener++
		b.eachPlane(dataPlane.configure)
	case Drain, Shutdown:
		b.draining = true
		b.eachPlane(func(p dataPlane) { p.drain(e == Shutdown) })
	case MaximumAge:
		<-time.After(hcm.DefaultClientAge + time.Second)
	default:
		b.t.Fatalf("unknown event %q", e)
	}
}

// Restore ends a Drain or a Shutdown, which may cut the remaining transfers. It returns when all routes serve again.
// It has no effect after other events.
func (b *Bed) Restore() {
	b.t.Helper()
	if b.draining {
		b.eachPlane(dataPlane.restore)
	}
	b.draining = false
}

func (b *Bed) eachPlane(do func(dataPlane)) {
	for _, p := range b.planes {
		do(p)
	}
}
