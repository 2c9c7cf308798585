package cli

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/identity/ca"
)

func caAt(mode string, step ca.Step) rotation.Status {
	s := rotation.Status{Mode: mode, Location: "Secret ns/ca", Step: step, CA: ca.Info{ID: "new", KeyID: "new-key"}}
	if step != ca.StepIdle {
		s.Previous = []ca.Info{{ID: "old", KeyID: "old-key"}}
	}
	return s
}

func TestCACommandsChooseTheRequest(t *testing.T) {
	const auto, external = rotation.ModeAuto, rotation.ModeExternal
	rotate, now, retire := caOrder{step: ca.StepPrepare}, caOrder{step: ca.StepPrepare, now: true}, caOrder{step: ca.StepIdle}
	urgent, sameKey := caAt(auto, ca.StepSign), caAt(external, ca.StepSign)
	urgent.Urgent, sameKey.CA.KeyID = true, "old-key"
	for name, tc := range map[string]struct {
		order  caOrder
		status rotation.Status
		want   ca.Request
		err    string
	}{
		"rotate":                  {order: rotate, status: caAt(auto, ca.StepIdle), want: ca.Request{Replace: "new"}},
		"rotate while rotating":   {order: rotate, status: caAt(auto, ca.StepSign)},
		"now replaces both CAs":   {order: now, status: caAt(auto, ca.StepSign), want: ca.Request{Replace: "new", Now: true}},
		"retire":                  {order: retire, status: caAt(external, ca.StepSign), want: ca.Request{Target: "new", Step: ca.StepIdle}},
		"a push stays urgent":     {order: retire, status: urgent, want: ca.Request{Target: "new", Step: ca.StepIdle, Replace: "old", Now: true}},
		"retire when idle":        {order: retire, status: caAt(auto, ca.StepIdle), err: "no CA rotation is in progress"},
		"external":                {order: now, status: caAt(external, ca.StepIdle), err: "Replace tls.crt and tls.key in Secret ns/ca"},
		"external, now":           {order: now, status: caAt(external, ca.StepPrepare), want: ca.Request{Replace: "old", Now: true}},
		"external, now, same key": {order: now, status: sameKey, err: "same key"},
		"no CA":                   {order: rotate, status: rotation.Status{Error: "CA Secret absent"}, err: "CA Secret absent"},
	} {
		got, err := tc.order.request(tc.status)
		if got != tc.want || (err == nil) != (tc.err == "") || err != nil && !strings.Contains(err.Error(), tc.err) {
			t.Errorf("%s: %+v, %v; want %+v, %q", name, got, err, tc.want, tc.err)
		}
	}
}

func TestCAWaitOutlastsALeaderChangeButNotAnOutage(t *testing.T) {
	for outage, fails := range map[time.Duration]bool{30 * time.Second: false, time.Hour: true} {
		synctest.Test(t, func(t *testing.T) {
			start, down := time.Now(), errors.New("no controller")
			status := func(context.Context) (rotation.Status, error) {
				switch elapsed := time.Since(start); {
				case elapsed < outage:
					return rotation.Status{}, down
				case elapsed < outage+10*time.Minute:
					return caAt(rotation.ModeAuto, ca.StepSign), nil
				}
				return caAt(rotation.ModeAuto, ca.StepIdle), nil
			}
			before := rotation.Status{Step: ca.StepIdle, CA: ca.Info{ID: "old"}}
			s, err := caOrder{step: ca.StepPrepare, wait: true}.await(t.Context(), status, before, ca.Request{Replace: "old"}, io.Discard)
			if errors.Is(err, down) != fails || !fails && (s.Step != ca.StepIdle || s.CA.ID != "new") {
				t.Errorf("outage of %s: %+v, %v", outage, s, err)
			}
		})
	}
}

func TestCAStatusNamesWhatItWaitsFor(t *testing.T) {
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	s := caAt(rotation.ModeAuto, ca.StepSign)
	s.Since, s.Deadline = now.Add(-time.Minute), now.Add(time.Hour)
	s.Cuts = []ca.Cut{{Step: ca.StepPrepare, Reason: "the step deadline passed", Names: []string{"client ns/a"}}}
	s.WaitingFor = []rotation.Wait{{Kind: "client", Name: "ns/a", Reason: "is not connected"}, {Kind: "condition", Name: "kubelet-refresh", Until: now.Add(2 * time.Minute)}}
	var out strings.Builder
	if err := printCAStatus(&out, s, now); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"Step: sign", "(1m0s ago)", "(in 1h0m0s)", "without waiting for: client ns/a", "client ns/a is not connected", "until 2030-01-01T00:02:00Z"} {
		if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
			t.Errorf("no %q in:\n%s", want, out.String())
		}
	}
}

func TestCACommandsNoticeAJustReplacedSecret(t *testing.T) {
	for delay, want := range map[time.Duration]ca.Step{2 * time.Second: ca.StepPrepare, time.Hour: ca.StepIdle} {
		synctest.Test(t, func(t *testing.T) {
			loaded := time.Now().Add(delay)
			s, err := settledCAStatus(t.Context(), func(context.Context) (rotation.Status, error) {
				if time.Now().Before(loaded) {
					return caAt(rotation.ModeExternal, ca.StepIdle), nil
				}
				return caAt(rotation.ModeExternal, ca.StepPrepare), nil
			})
			if err != nil || s.Step != want {
				t.Errorf("loaded after %s: step %s, %v", delay, s.Step, err)
			}
		})
	}
}
