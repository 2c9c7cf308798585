package rotation

import (
	"fmt"
	"strings"
	"time"

	"aether.io/aether/internal/identity/ca"
)

// Values of Status.Mode.
const (
	ModeAuto     = "auto"
	ModeExternal = "external"
)

// Status is the output of "aetherctl ca status". Its JSON field names must not change.
type Status struct {
	Mode     string    `json:"mode"`
	Location string    `json:"location"`         // the CA's Secret or directory
	Secret   string    `json:"secret,omitempty"` // name of the Secret in the release namespace
	Step     ca.Step   `json:"step"`
	Since    time.Time `json:"since,omitzero"`    // start of the step; absent if no rotation is known
	Deadline time.Time `json:"deadline,omitzero"` // when the step stops waiting
	Urgent   bool      `json:"urgent,omitempty"`  // requested with --now

	KeyID       string    `json:"keyId"`       // the CA that signs SVIDs; empty if there is none
	ServerKeyID string    `json:"serverKeyId"` // the CA that signs server certificates
	Roots       []string  `json:"roots"`       // fingerprints
	CA          ca.Info   `json:"ca,omitzero"` // the CA in use when idle, otherwise the new CA
	Previous    []ca.Info `json:"previous,omitempty"`
	RotatesAt   time.Time `json:"rotatesAt,omitzero"` // start of the next automatic rotation

	WaitingFor []Wait   `json:"waitingFor"`
	Cuts       []ca.Cut `json:"cuts,omitempty"` // steps cut short in the current or last rotation
	Error      string   `json:"error,omitempty"`
}

// Status describes the rotation as this replica sees it.
func (r *Rotator) Status() Status {
	state, trust := r.c.CA.Rotation(), r.c.CA.Trust()
	d := decide(state, r.c.Observe(), r.c.Timing, time.Now())
	s := Status{
		Mode: ModeExternal, Location: r.c.Location, Secret: r.c.Secret,
		Step: state.Step, Since: state.Since, Deadline: d.deadline, Urgent: d.urgent,
		KeyID: trust.SignerKeyID, ServerKeyID: trust.ServerKeyID, Roots: append([]string{}, trust.Roots...),
		CA: state.Target, Previous: state.Previous, WaitingFor: append([]Wait{}, d.waits...), Cuts: state.Cuts,
	}
	if s.Step == "" {
		s.Step = ca.StepIdle
	}
	if state.Writable {
		s.Mode = ModeAuto
		if s.Step == ca.StepIdle {
			s.RotatesAt = state.RenewAt
		}
	}
	if err := r.fault(); err != nil {
		s.Error = err.Error()
	}
	return s
}

// Describe explains what is in effect during a step of the rotation to the CA with the given key ID.
func Describe(step ca.Step, keyID string) string {
	switch step {
	case ca.StepPrepare:
		return "step prepare: distributing the root of the new CA " + keyID
	case ca.StepSign:
		return "step sign: the new CA " + keyID + " signs SVIDs"
	case ca.StepSwitch:
		return "step switch: the new CA " + keyID + " also signs server certificates"
	case ca.StepIdle:
	}
	return "step retire: the previous CA is retired, and CA " + keyID + " is in use"
}

// DescribeCut explains which waits a step gave up.
func DescribeCut(c ca.Cut) string {
	text := fmt.Sprintf("step %s ended because %s, without waiting for: %s", c.Step, c.Reason, strings.Join(c.Names, ", "))
	if c.More > 0 {
		text += fmt.Sprintf(" and %d more", c.More)
	}
	return text
}
