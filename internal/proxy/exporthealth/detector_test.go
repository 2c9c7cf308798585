package exporthealth

import (
	"strings"
	"testing"
	"time"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/fleet"
)

// at feeds a detector one five-second interval per letter: g success, b connection failure, u timeout,
// o overflow, and a dot for idle. It returns the state after each interval (G, B or ?) and the
// detector.
func at(script string) (string, *detector) {
	d := &detector{confirm: DefaultConfirm}
	var state strings.Builder
	for i, c := range script {
		var sample counts
		switch c {
		case 'g':
			sample[succeeded] = 100
		case 'b':
			sample[errored], sample[connectFailed] = 5, 1
		case 'u':
			sample[timedOut] = 5
		case 'o':
			sample[errored], sample[overflowed] = 5, 5
		}
		d.record(time.Unix(int64(5*i), 0), sample)
		state.WriteByte("?GB"[d.state])
	}
	return state.String(), d
}

func TestDetectorStateChanges(t *testing.T) {
	for name, c := range map[string]struct{ script, want string }{
		"unknown while idle":                            {"....", "????"},
		"the first success counts immediately":          {".g..", "?GGG"},
		"fails after ten seconds of failures":           {"gbbb", "GGGB"},
		"fails after one failure followed by idle time": {"gb..", "GGGB"},
		"a success cancels a pending failure":           {"gbbgbbg", "GGGGGGG"},
		"fails from the start":                          {"bbb", "??B"},
		"recovers after ten seconds of success":         {"bbbggg", "??BBBG"},
		"a failure cancels a pending recovery":          {"bbbggbggbgg", "??BBBBBBBBB"},
		"a flapping collector takes longer to recover":  {"gbbbgggbbbgggggbbbggggggggg", "GGGBBBGGGBBBBBGGGBBBBBBBBBG"},
	} {
		t.Run(name, func(t *testing.T) {
			if got, _ := at(c.script); got != c.want {
				t.Errorf("%s gives\n%s, want\n%s", c.script, got, c.want)
			}
		})
	}
}

func TestSinceIsTimeOfFirstFailure(t *testing.T) {
	_, d := at("ggbbbbb")
	if got := d.since.Unix(); got != 10 {
		t.Errorf("since = %d s, want 10", got)
	}
}

func TestCauseCoversTenSecondsOfFailures(t *testing.T) {
	unreachable, silent := configv1.MeshConfigReasonCollectorUnreachable, configv1.MeshConfigReasonCollectorNotAnswering
	for script, want := range map[string]string{
		"bbb": unreachable, "bbbu": unreachable, "bbbubub": unreachable, "bbbuu": silent,
		"bbb...u": unreachable, "bbb...u..b": unreachable, "bbb...u..b..u": unreachable, "bbbgu": unreachable, "bbb...u..u": silent,
		"oou": silent, "uoo": silent, "uoououo": silent, "ooo": silent, "oouooooo": silent,
	} {
		if _, d := at(script); d.cause.Reason != want {
			t.Errorf("%s: %s, want %s", script, d.cause.Reason, want)
		}
	}
}

func TestOverflowIsOverloadOnlyIfSomeExportsSucceed(t *testing.T) {
	for name, c := range map[string]struct {
		sample counts
		want   string
	}{
		"some exports succeed":   {counts{succeeded: 5, errored: 50, overflowed: 50}, configv1.MeshConfigReasonCollectorOverloaded},
		"no responses":           {counts{errored: 50, overflowed: 50}, configv1.MeshConfigReasonCollectorNotAnswering},
		"connections are closed": {counts{errored: 50, overflowed: 50, closedByRemote: 2}, configv1.MeshConfigReasonCollectorRefuses},
		"only error responses":   {counts{errored: 60, overflowed: 50}, configv1.MeshConfigReasonCollectorRefuses},
	} {
		t.Run(name, func(t *testing.T) {
			if got := c.sample.cause().Reason; got != c.want {
				t.Errorf("%s, want %s", got, c.want)
			}
		})
	}
}

func TestCauseRoundTrip(t *testing.T) {
	c := counts{wrongName: 1}.cause()
	if got := fleet.ParseCause(c.String()); got != c {
		t.Errorf("%+v came back as %+v", c, got)
	}
	for _, foreign := range []string{"Nonsense: text", "", strings.Repeat("ä", 5000)} {
		if got := fleet.ParseCause(foreign); got.Reason != configv1.MeshConfigReasonCollectorRefuses || len(got.Text) > fleet.MaxCauseText+len("…") {
			t.Errorf("%.20q: %s, %d bytes", foreign, got.Reason, len(got.Text))
		}
	}
}
