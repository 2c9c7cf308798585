package check

import (
	"slices"
	"time"

	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/model/slice"
)

const (
	// slowStep is the time after which a rotation step counts as stuck. A healthy step needs at most the
	// kubelet's refresh time, 3 minutes by default.
	slowStep = 10 * time.Minute
	// deadlineSlack is the time that the leader gets to act on a step's deadline.
	deadlineSlack = time.Minute
)

// checkRotation reports a CA rotation that makes no progress.
func checkRotation(f *facts, v *verdict) {
	views := f.views()
	if len(views) == 0 {
		unverified(f, v, "no controller answered")
		return
	}
	if !slices.ContainsFunc(views, func(view *controllerView) bool { return view.rotation != nil }) {
		v.notApplicable("this version of the controller does not rotate the CA")
	}
	for _, view := range slice.Filter(views, func(view *controllerView) bool { return view.rotation != nil }) {
		checkStep(view.rotation, f.now, v)
	}
}

func checkStep(s *rotation.Status, now time.Time, v *verdict) {
	if s.Error != "" {
		v.fail("%s", s.Error).fix(`see "aetherctl ca status" and the controller's log`).causedBy(rbac, caSecret, controllerReplicas, trustBundle)
	}
	if s.Step == ca.StepIdle {
		v.ok("no rotation is in progress")
		return
	}
	v.ok("step %s of a rotation started at %s", s.Step, timestamp(s.Since))
	const fix = `fix or delete the pods that "aetherctl ca status" lists, or resolve the condition that it names`
	overdue := now.Sub(s.Deadline) > deadlineSlack
	if overdue && len(s.WaitingFor) == 0 {
		v.fail("step %s has passed its deadline, %s", s.Step, timestamp(s.Deadline)).
			fix(`only the leader advances a rotation: run "aetherctl status" and read the controller's log`).causedBy(rbac)
	}
	for _, wait := range slice.Filter(s.WaitingFor, func(w rotation.Wait) bool { return w.Until.IsZero() }) {
		switch {
		case overdue:
			v.fail("%s, and blocks step %s beyond its deadline, %s", wait.Reason, s.Step, timestamp(s.Deadline)).about(wait.Kind + " " + wait.Name).fix(fix)
		case now.Sub(s.Since) > slowStep:
			v.warn("%s, and has blocked step %s since %s", wait.Reason, s.Step, timestamp(s.Since)).about(wait.Kind+" "+wait.Name).
				fix(fix+"; the step stops waiting at %s", timestamp(s.Deadline))
		}
	}
}
