package ca

import (
	"slices"
	"time"
)

// Step is a step of a CA rotation. The values appear in JSON output and metrics.
type Step string

// The steps, in order. Retiring the previous CA is the transition from StepSwitch to StepIdle.
const (
	StepPrepare Step = "prepare" // the new root is trusted
	StepSign    Step = "sign"    // the new CA signs SVIDs
	StepSwitch  Step = "switch"  // the new CA also signs server certificates
	StepIdle    Step = "idle"    // only one CA is trusted
)

// Steps lists the steps in order.
func Steps() []Step { return []Step{StepPrepare, StepSign, StepSwitch, StepIdle} }

// Before reports whether a rotation reaches s before o. It is false if o is not a step.
func (s Step) Before(o Step) bool { return slices.Index(Steps(), s) < slices.Index(Steps(), o) }

// Limits that keep the record small if the CA changes very often.
const (
	maxPrevious = 8
	maxRetired  = 16
)

// Cut records that a step ended although it was still waiting.
type Cut struct {
	Step   Step     `json:"step"`
	Reason string   `json:"reason"`
	Names  []string `json:"names"`          // clients, replicas and conditions that were not waited for
	More   int      `json:"more,omitempty"` // number of further names
}

// state is the rotation state that replicas share. Its methods are pure, and its slices are never
// modified. The zero value means that no CA is loaded.
type state struct {
	// Serial orders states. A replica never returns to a lower one.
	Serial   int64           `json:"serial"`
	Step     Step            `json:"step"`
	Since    time.Time       `json:"since"`
	Target   *certificates   `json:"target"`
	Previous []*certificates `json:"previous,omitempty"` // CAs that are still trusted, oldest first
	Signer   string          `json:"signer"`             // ID of the CA that signs SVIDs
	Server   string          `json:"server"`             // ID of the CA that signs server certificates
	// Retired lists the IDs of earlier CAs, which are never loaded again. It also distinguishes a record that
	// has retired a CA from one whose writer never knew that CA.
	Retired []string `json:"retired,omitempty"`
	Cuts    []Cut    `json:"cuts,omitempty"` // steps cut short in the current or last rotation
}

func (s state) rotating() bool { return len(s.Previous) > 0 }

// find returns the trusted CA with the given ID, or nil.
func (s state) find(id string) *certificates {
	for _, c := range s.trusted() {
		if c.id == id {
			return c
		}
	}
	return nil
}

func (s state) trusted() []*certificates { return append(slices.Clone(s.Previous), s.Target) }

// rootIsNew reports whether clients of a previous CA need another root to verify the target.
func (s state) rootIsNew() bool {
	return slices.ContainsFunc(s.Previous, func(c *certificates) bool { return !c.root().Equal(s.Target.root()) })
}

// follow returns the state that results from the stored CA and the verified record, which may be nil.
func (s state) follow(stored *stored, recorded *state, now time.Time) state {
	if s.Target == nil {
		first := stored.current
		s = state{Step: StepIdle, Target: first.certificates, Signer: first.id, Server: first.id}
	}
	if target := stored.target(); s.Target.id != target.id {
		s = s.begin(target.certificates, now)
	}
	if recorded == nil || recorded.Serial < s.Serial {
		return s
	}
	return s.merge(*recorded)
}

// begin starts a rotation to target. The issuers stay as they are, also if a rotation is in progress.
func (s state) begin(target *certificates, now time.Time) state {
	s.Previous = slices.DeleteFunc(s.trusted(), func(c *certificates) bool { return c.id == target.id })
	if len(s.Previous) > maxPrevious {
		n := slices.IndexFunc(s.Previous, func(c *certificates) bool { return c.id != s.Signer && c.id != s.Server })
		s.Retired = appendRetired(s.Retired, s.Previous[n])
		s.Previous = slices.Delete(s.Previous, n, n+1)
	}
	s.Serial++
	s.Step, s.Since, s.Target, s.Cuts = StepPrepare, now.UTC(), target, nil
	return s
}

// merge returns a recorded state with the same target, unless its writer did not know one of the CAs
// that s trusts. That happens if the record was lost while a replica started.
func (s state) merge(recorded state) state {
	unknown := slices.DeleteFunc(slices.Clone(s.Previous), func(c *certificates) bool {
		return recorded.find(c.id) != nil || slices.Contains(recorded.Retired, c.id)
	})
	if len(unknown) == 0 {
		return recorded
	}
	s.Previous, s.Retired, s.Serial = slices.Concat(unknown, recorded.Previous), recorded.Retired, recorded.Serial+1
	return s
}

// advance returns the state of the next step.
func (s state) advance(cut *Cut, now time.Time) state {
	// Using the clock keeps serials increasing even if all replicas once lost the record.
	s.Serial, s.Since = max(s.Serial+1, now.UnixMilli()), now.UTC()
	if cut != nil {
		s.Cuts = append(slices.Clone(s.Cuts), *cut)
	}
	switch s.Step {
	case StepPrepare:
		s.Step, s.Signer = StepSign, s.Target.id
	case StepSign:
		s.Step, s.Server = StepSwitch, s.Target.id
	case StepSwitch, StepIdle:
		s.Step, s.Retired, s.Previous = StepIdle, appendRetired(s.Retired, s.Previous...), nil
	}
	return s
}

func appendRetired(ids []string, cas ...*certificates) []string {
	ids = slices.Clone(ids)
	for _, c := range cas {
		ids = append(ids, c.id)
	}
	return ids[max(0, len(ids)-maxRetired):]
}
