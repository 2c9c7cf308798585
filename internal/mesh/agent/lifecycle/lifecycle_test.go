package lifecycle

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/mesh/cni"
	"aether.io/aether/internal/model/mesh"
)

var (
	start      = time.Unix(1000, 0)
	none       = &Rules{}
	empty      = &Rules{Table: true}
	permissive = &Rules{Table: true, Capture: true}
	strict     = &Rules{Table: true, Capture: true, Strict: true}
	enrolled   = Condition{Meshed: true, Reason: ReasonEnrolled}
)

// step changes the facts, lets time pass, and expects a phase and its effects.
type step struct {
	change func(*Facts)
	after  time.Duration

	phase     Phase
	listeners Listeners
	rules     *Rules
	condition string // the reason to write, "-" to remove the condition, or "" to leave it
	waiting   string // part of the result of Waiting; not checked if empty, and "-" for none
	timer     bool
}

func (s step) when(after time.Duration, change func(*Facts)) step {
	s.after, s.change = after, change
	return s
}

func applied(r *Rules) func(*Facts) { return func(f *Facts) { f.Rules = r } }
func exclude(f *Facts)              { f.Membership = Excluded }
func include(f *Facts)              { f.Membership = Member }
func listen(f *Facts)               { f.Listening = true }

func changing(is bool) func(*Facts) { return func(f *Facts) { f.NamespaceChanging = is } }

func reject(f *Facts) { f.SVID, f.SVIDFailure = false, SVIDFailure{Reason: "NoEntry", Rejected: true} }

func withEgress(f Facts, e Egress) Facts {
	f.Egress = e
	return f
}

func egress(e capture.Egress) *Rules {
	return &Rules{Table: true, Capture: true, Strict: true, Egress: e}
}

func TestLifecycle(t *testing.T) {
	ready := Facts{Membership: Member, Strict: true, SVID: true, Running: true}
	inMesh := ready
	inMesh.Rules, inMesh.Condition, inMesh.Peer = strict, enrolled, true
	inherited := ready
	inherited.Condition = enrolled
	settled := State{Phase: Enrolled, AtStart: true, Settled: true}
	joined := ready
	joined.Rules, joined.Condition, joined.Peer, joined.NamespaceChanging = permissive, strictPending(""), true, true
	leaving := Facts{Membership: Excluded, Rules: permissive, NamespaceChanging: true}
	waits := step{phase: Enrolled, listeners: AllListeners, rules: permissive, condition: ReasonStrictPending, timer: true}
	turnsStrict := step{phase: Enrolled, listeners: AllListeners, rules: strict, condition: ReasonStrictPending}
	isStrict := step{phase: Enrolled, listeners: AllListeners, rules: strict, condition: ReasonEnrolledWhileRunning}
	lingers := step{phase: Lingering, listeners: AllListeners, rules: permissive, condition: "-", timer: true}
	releases := step{phase: Releasing, listeners: AllListeners, rules: empty, condition: "-"}
	for name, c := range map[string]struct {
		state State
		facts Facts
		steps []step
	}{
		"a new pod is strict before it starts": {Added(start), Facts{Strict: true}, []step{
			{phase: Pending, waiting: "record of the pod"},
			{change: include, phase: Pending, waiting: "SVID"},
			{change: func(f *Facts) { f.SVID = true }, phase: Starting, listeners: AllListeners, waiting: "Envoy"},
			{change: listen, phase: Capturing, listeners: AllListeners, rules: strict, waiting: "rules"},
			{change: applied(strict), phase: Enrolled, listeners: AllListeners, rules: strict, condition: ReasonEnrolled, waiting: "condition"},
			{change: func(f *Facts) { f.Condition = enrolled }, phase: Enrolled, listeners: AllListeners, rules: strict, condition: ReasonEnrolled, waiting: "-"},
		}},
		"a new pod waits for its egress listeners": {Added(start), withEgress(ready, Egress{Enforced: true}), []step{
			{phase: Starting, listeners: AllListeners},
			{change: listen, phase: Starting, listeners: AllListeners, waiting: "Envoy"},
			{change: func(f *Facts) { f.Egress.Listening = true }, phase: Capturing, listeners: AllListeners, rules: egress(capture.EgressCaptured)},
		}},
		"only an enforced EgressPolicy refuses connections without Envoy": {settled, withEgress(inMesh, Egress{Failed: true}), []step{
			{phase: Enrolled, listeners: AllListeners, rules: strict, condition: ReasonEnrolled},
			{change: func(f *Facts) { f.Egress.Enforced = true }, phase: Enrolled, listeners: AllListeners, rules: egress(capture.EgressRefused), condition: ReasonEnrolled},
		}},
		"a blocked pod reaches nothing outside": {settled, withEgress(inMesh, Egress{Enforced: true, Listening: true}), []step{
			{change: reject, phase: Blocked, rules: egress(capture.EgressRefused)},
		}},
		"a pod with its own network stack leaves, and keeps its sandbox": {settled, inMesh, []step{
			{change: func(f *Facts) { f.Membership, f.Withdrawal = Excluded, Condition{Reason: ReasonUnsupportedNetwork} }, phase: Unenrolling, listeners: AllListeners, rules: permissive},
			{change: applied(permissive), phase: Unenrolling, listeners: AllListeners, rules: permissive, condition: ReasonUnsupportedNetwork},
			{change: func(f *Facts) { f.Condition, f.Peer = f.Withdrawal, false }, phase: Lingering, listeners: AllListeners, rules: permissive, condition: ReasonUnsupportedNetwork, timer: true},
			{after: 5 * time.Second, phase: Releasing, listeners: AllListeners, rules: empty, condition: ReasonUnsupportedNetwork},
			{change: applied(empty), phase: Draining, listeners: WithoutHTTP, rules: empty, condition: ReasonUnsupportedNetwork},
			{phase: Removing, rules: none, condition: ReasonUnsupportedNetwork},
			{change: applied(none), after: time.Hour, phase: Removing, rules: none, condition: ReasonUnsupportedNetwork},
			{change: func(f *Facts) { f.Membership, f.Withdrawal = Member, Condition{} }, phase: Pending},
		}},
		"a running pod without an entry is blocked after a grace period": {Found(start), ready, []step{
			{change: reject, phase: Pending, timer: true},
			{after: 20 * time.Second, phase: Blocked, rules: strict, waiting: "SVID"},
			{change: applied(strict), phase: Blocked, rules: strict, condition: "NoEntry", waiting: "SVID"},
			{change: func(f *Facts) { f.SVIDFailure = SVIDFailure{Reason: "Down"} }, phase: Blocked, rules: strict},
			{change: func(f *Facts) { f.SVID = true }, phase: Starting, listeners: AllListeners},
			{change: listen, phase: Capturing, listeners: AllListeners, rules: strict},
		}},
		"a pod whose entry is deleted refuses plaintext before its peers send it": {settled, inMesh, []step{
			{change: func(f *Facts) { f.Strict, f.Rules = false, permissive; reject(f) }, phase: Blocked, rules: strict},
			{change: applied(strict), phase: Blocked, rules: strict, condition: "NoEntry"},
			{change: exclude, phase: Removing, rules: none, condition: "-"},
		}},
		"a new agent keeps a blocked pod strict when its entry returns": {Found(start), ready, []step{
			{change: func(f *Facts) { f.Condition = Condition{Reason: mesh.ReasonNoRegistrationEntry} }, phase: Starting, listeners: AllListeners},
			{change: listen, phase: Capturing, listeners: AllListeners, rules: strict},
		}},
		"an outage of SPIRE is reported and blocks no pod": {Found(start), ready, []step{
			{change: func(f *Facts) { f.SVID, f.SVIDFailure = false, SVIDFailure{Reason: "Down"} }, phase: Pending, timer: true},
			{after: 20 * time.Second, phase: Pending, condition: "Down"},
			{change: func(f *Facts) { f.Condition = enrolled }, phase: Pending},
		}},
		"an excluded pod starts at once": {Added(start), Facts{Membership: Excluded}, []step{
			{phase: Removing, rules: none, condition: "-", waiting: "-"},
			{change: applied(none), phase: Left, condition: "-"},
		}},
		"a running pod becomes strict only after its peers have switched": {Found(start), ready, []step{
			{phase: Starting, listeners: AllListeners},
			{change: listen, phase: Capturing, listeners: AllListeners, rules: permissive},
			{change: applied(permissive), phase: Enrolled, listeners: AllListeners, rules: permissive, condition: ReasonStrictPending},
			{after: time.Hour, phase: Enrolled, listeners: AllListeners, rules: permissive, condition: ReasonStrictPending},
			{change: func(f *Facts) { f.Peer = true }, phase: Enrolled, listeners: AllListeners, rules: permissive, condition: ReasonStrictPending, timer: true},
			{after: 5 * time.Second, phase: Enrolled, listeners: AllListeners, rules: strict, condition: ReasonEnrolledWhileRunning},
		}},
		"a running pod waits for its namespace, and then stays strict": {State{Phase: Enrolled}, joined, []step{
			waits,
			waits.when(10*time.Second, nil),
			turnsStrict.when(0, changing(false)),
			turnsStrict.when(0, changing(true)),
			isStrict.when(0, applied(strict)),
		}},
		"a namespace that joins in time adds no delay": {State{Phase: Enrolled}, joined, []step{
			waits,
			waits.when(4*time.Second, changing(false)),
			turnsStrict.when(time.Second, nil),
		}},
		"further pods do not extend the limit": {State{Phase: Enrolled}, joined, []step{
			waits,
			waits.when(2*time.Second, changing(false)),
			waits.when(2*time.Second, changing(true)),
			waits.when(25*time.Second, nil),
			turnsStrict.when(time.Second, nil),
		}},
		"only a strict pod reports its wait": {State{Phase: Enrolled}, Facts{Membership: Member, Peer: true}, []step{
			{phase: Enrolled, listeners: AllListeners, rules: permissive, condition: ReasonEnrolledWhileRunning, timer: true},
			waits.when(0, func(f *Facts) { f.Strict = true }),
		}},
		"a restart ends the wait": {State{Phase: Enrolled, Seen: start}.Resumed(false), joined, []step{
			turnsStrict,
		}},
		"a restart before the pod has its condition keeps the wait": {State{Phase: Enrolled}.Resumed(false), joined, []step{waits}},
		"an agent that lags behind the previous owner keeps the pod strict": {State{Phase: Starting}.Resumed(true), joined, []step{
			{change: listen, phase: Capturing, listeners: AllListeners, rules: strict},
		}},
		"a waiting pod that rejoins is not unconfirmed": {State{Phase: Unenrolling, Unannounced: true}, joined, []step{
			{phase: Starting, listeners: AllListeners},
		}},
		"a leaving pod waits for its namespace": {State{Phase: Lingering, Since: start}, leaving, []step{
			lingers.when(10*time.Second, nil),
			releases.when(0, changing(false)),
		}},
		"a leaving pod waits until the limit": {State{Phase: Lingering, Since: start}, leaving, []step{
			lingers.when(29*time.Second, nil),
			releases.when(time.Second, nil),
		}},
		"a pod that loses its agent does not wait for its namespace": {State{Phase: Lingering, Since: start}, leaving, []step{{
			change: func(f *Facts) { f.Withdrawal.Reason = ReasonAgentRemoved }, after: 5 * time.Second,
			phase: Releasing, listeners: AllListeners, rules: empty, condition: ReasonAgentRemoved,
		}}},
		"a new agent keeps an enrolled pod strict, even if Envoy fails": {Found(start), inherited, []step{
			{change: func(f *Facts) { f.ListenerError = "cannot bind" }, phase: Starting, listeners: AllListeners},
			{change: listen, phase: Capturing, listeners: AllListeners, rules: strict},
			{change: applied(strict), phase: Enrolled, listeners: AllListeners, rules: strict, condition: ReasonEnrolled},
		}},
		"an enrolled pod whose new sandbox started without the plugin is reported, and strict at once": {Discovered(start), inherited, []step{
			{phase: Starting, listeners: AllListeners, condition: mesh.ReasonUnconfirmed},
			{change: listen, phase: Capturing, listeners: AllListeners, rules: strict, condition: mesh.ReasonUnconfirmed},
			{change: applied(strict), phase: Enrolled, listeners: AllListeners, rules: strict, condition: ReasonEnrolledWhileRunning},
		}},
		"a pod leaves in order": {settled, inMesh, []step{
			{change: exclude, phase: Unenrolling, listeners: AllListeners, rules: permissive},
			{change: applied(permissive), phase: Unenrolling, listeners: AllListeners, rules: permissive, condition: "-"},
			{change: func(f *Facts) { f.Condition = Condition{} }, after: time.Hour, phase: Unenrolling, listeners: AllListeners, rules: permissive, condition: "-"},
			{change: func(f *Facts) { f.Peer = false }, phase: Lingering, listeners: AllListeners, rules: permissive, condition: "-", timer: true},
			{after: 4 * time.Second, phase: Lingering, listeners: AllListeners, rules: permissive, condition: "-", timer: true},
			{after: time.Second, phase: Releasing, listeners: AllListeners, rules: empty, condition: "-"},
			{change: applied(empty), phase: Draining, listeners: WithoutHTTP, rules: empty, condition: "-"},
			{after: time.Hour, phase: Draining, listeners: WithoutHTTP, rules: empty, condition: "-"},
			{change: func(f *Facts) { f.Idle = true }, phase: Removing, rules: none, condition: "-"},
			{change: applied(none), phase: Left, condition: "-"},
		}},
		"a pod that rejoins is not strict at first": {settled, inMesh, []step{
			{change: exclude, phase: Unenrolling, listeners: AllListeners, rules: permissive},
			{change: include, phase: Starting, listeners: AllListeners},
			{change: listen, phase: Capturing, listeners: AllListeners, rules: permissive},
		}},
		"a pod that rejoins at the end needs its SVID again": {State{Phase: Removing}, Facts{Membership: Member}, []step{
			{phase: Pending},
		}},
		"a pod without listeners leaves without capturing": {State{Phase: Starting}, ready, []step{
			{change: exclude, phase: Releasing, listeners: AllListeners, rules: empty, condition: "-"},
		}},
		"a deleted pod stays as it is": {settled, inMesh, []step{
			{change: func(f *Facts) { f.Membership = Unknown }, after: time.Hour, phase: Enrolled, listeners: AllListeners, rules: strict},
		}},
		"failures are reported": {Found(start), ready, []step{
			{change: func(f *Facts) { f.ListenerError = "cannot bind" }, phase: Starting, listeners: AllListeners, condition: ReasonListenerRejected},
			{change: func(f *Facts) { f.Listening, f.RulesError = true, "denied" }, phase: Capturing, listeners: AllListeners, rules: permissive, condition: ReasonCaptureFailed},
		}},
		"a missing namespace is reported after a delay, and only for a running pod": {Deleted(start), Facts{Membership: Member}, []step{
			{after: time.Hour, phase: Absent},
			{change: func(f *Facts) { f.Running = true }, phase: Absent, timer: true},
			{after: 20 * time.Second, phase: Absent, condition: ReasonNamespaceNotFound},
			{change: exclude, phase: Absent, condition: "-"},
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s, f, now := c.state, c.facts, start
			for i, want := range c.steps {
				if now = now.Add(want.after); want.change != nil {
					want.change(&f)
				}
				var due time.Time
				s, due = s.Next(f, Timing{}, now)
				w := s.Want(f, Timing{}, now)
				got := step{phase: s.Phase, listeners: w.Listeners, rules: w.Rules, timer: !due.IsZero(), after: want.after}
				if w.Condition != nil {
					got.condition = orDash(w.Condition.Reason)
				}
				if got.waiting = orDash(s.Waiting(f, Timing{}, now)); strings.Contains(got.waiting, want.waiting) {
					got.waiting = want.waiting
				}
				want.change = nil
				if diff := cmp.Diff(want, got, cmp.AllowUnexported(step{})); diff != "" {
					t.Fatalf("step %d (-want +got):\n%s", i, diff)
				}
				if w.Listeners != NoListeners && !w.SVID {
					t.Fatalf("step %d has listeners without an SVID", i)
				}
			}
		})
	}
}

func orDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

func TestGracePeriodEndsBeforeThePluginGivesUp(t *testing.T) {
	if grace := (Timing{}).missing(); grace >= cni.AddTimeout {
		t.Errorf("the grace period is %s, but the plugin waits only %s", grace, cni.AddTimeout)
	}
}
