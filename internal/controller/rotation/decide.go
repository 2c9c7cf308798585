package rotation

import (
	"slices"
	"time"

	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/model/fleet"
)

const (
	// urgentDeadline is the longest that a step waits if an operator has shortened the rotation.
	urgentDeadline = time.Minute
	// maxCutNames limits the names that the stored state keeps for each step.
	maxCutNames = 50
)

// Timing holds the time limits of a rotation. All fields must be positive.
type Timing struct {
	StepDeadline  time.Duration // how long a step waits for clients and replicas
	BundleRefresh time.Duration // longest time until new pods mount a published trust bundle
	SVIDTTL       time.Duration
}

// Fleet is the observed state of everything that takes part in a rotation.
type Fleet struct {
	Replicas []fleet.Replica // every running controller, including this one
	Clients  []fleet.Proxy   // connected and recently disconnected clients of all replicas
	Pods     []fleet.Pod     // running proxy, agent and registrar pods
	Known    bool            // the lists are complete
	// StaleBundles lists the namespaces that do not accept the trust bundle ConfigMap.
	StaleBundles []string

	WebhookPending      bool // API servers may not trust all current roots yet
	ReencryptionPending bool // stored data is not encrypted with the current key yet
}

type action int

const (
	hold action = iota
	begin
	advance
)

// decision is the result of decide.
type decision struct {
	action   action
	reason   string // why a rotation begins
	waits    []Wait
	deadline time.Time // when the step stops waiting; zero when idle
	urgent   bool
	cut      *ca.Cut // set if the step advances despite waits
}

// decide returns the next action for a rotation. It is pure.
func decide(r ca.Rotation, f Fleet, t Timing, now time.Time) decision {
	if reason := beginReason(r, now); reason != "" {
		return decision{action: begin, reason: reason}
	}
	if len(r.Previous) == 0 {
		return decision{}
	}
	d := decision{waits: waits(r, f, t, now), deadline: deadline(r, t)}
	d.urgent = r.Request.Now && slices.ContainsFunc(r.Previous, func(c ca.Info) bool { return c.ID == r.Request.Replace })

	// skip is the highest priority that is not waited for at all.
	skip, reason := none, "the step deadline passed"
	switch {
	case r.Request.Target == r.Target.ID && r.Step.Before(r.Request.Step):
		skip, reason = connectedClient, "an operator requested the next step"
	case previousKeyIsLost(r, f):
		skip, reason = connectedClient, "no controller can sign with the previous CA"
	case d.urgent:
		skip, reason = unobserved, "an operator requested an immediate rotation"
	}
	if skip != none {
		d.deadline = earlier(d.deadline, r.Since.Add(urgentDeadline))
	}
	if !now.Before(d.deadline) {
		skip = replica
	}
	if slices.ContainsFunc(d.waits, func(w Wait) bool { return w.priority > skip }) {
		return d
	}
	d.action = advance
	if len(d.waits) > 0 {
		d.cut = &ca.Cut{Step: r.Step, Reason: reason, More: max(0, len(d.waits)-maxCutNames)}
		for _, w := range d.waits[:len(d.waits)-d.cut.More] {
			d.cut.Names = append(d.cut.Names, w.Kind+" "+w.Name)
		}
	}
	return d
}

// beginReason returns why a new CA must be generated now, or "".
func beginReason(r ca.Rotation, now time.Time) string {
	idle := r.Step == ca.StepIdle
	switch {
	case !r.Writable || r.Step == "":
		return ""
	case r.Request.Replace == r.Target.ID && (idle || r.Request.Now): // a stolen Secret includes the next key
		return "an operator requested it"
	case r.RenewAt.IsZero(): // rotating would discard the operator's key
		return ""
	case !now.Before(r.Target.NotAfter):
		return "the CA has expired"
	case idle && !now.Before(r.RenewAt):
		return "two thirds of the CA's lifetime have passed"
	}
	return ""
}

// deadline returns when the current step stops waiting. The remaining steps share the time until the
// previous CA expires.
func deadline(r ca.Rotation, t Timing) time.Time {
	limit, expiry, steps := t.StepDeadline, r.Server.NotAfter, time.Duration(3)
	switch r.Step {
	case ca.StepSign:
		limit, steps = max(limit, t.BundleRefresh), 2
	case ca.StepSwitch:
		expiry, steps = slices.MaxFunc(r.Previous, func(a, b ca.Info) int { return a.NotAfter.Compare(b.NotAfter) }).NotAfter, 1
	case ca.StepPrepare, ca.StepIdle:
	}
	return r.Since.Add(max(0, min(limit, expiry.Sub(r.Since)/steps)))
}

// previousKeyIsLost reports whether waiting in the prepare step would leave nobody to sign SVIDs.
func previousKeyIsLost(r ca.Rotation, f Fleet) bool {
	return r.Step == ca.StepPrepare && f.Known && !slices.ContainsFunc(f.Replicas, func(c fleet.Replica) bool {
		return !c.Connected || c.Trust.SignerKeyID == r.Signer.KeyID
	})
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
