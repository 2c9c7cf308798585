package identity_test

import (
	"crypto/x509"
	"testing"
	"time"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/test/framework/controller"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/wallclock"
)

// The test controller issues SVIDs for an hour, by the real clock.
func TestSVIDIsRenewedAfterAClockStep(t *testing.T) {
	for name, tc := range map[string]struct{ start, step time.Duration }{
		"forward, past the renewal time": {0, 45 * time.Minute},
		"back":                           {30 * time.Minute, -30 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			var clock wallclock.Clock
			clock.Step(tc.start)
			cfg := config(controller.New(t), &log{})
			cfg.Now = clock.Now
			_, issued := run(t, cfg)
			first := controller.Wait(t, "an SVID", issued)
			clock.Step(tc.step)
			if second := controller.Wait(t, "an SVID after the step", issued); second.Serial() == first.Serial() {
				t.Error("the SVID is unchanged")
			}
		})
	}
}

// A rotation waits for this report before the new CA signs.
func TestRootIsReportedOnceItIsValid(t *testing.T) {
	var clock wallclock.Clock
	c := controller.New(t)
	cfg := config(c, &log{})
	cfg.Now = clock.Now
	s, issued := run(t, cfg)
	controller.Wait(t, "an SVID", issued)
	next := keypair.New(t, &x509.Certificate{NotBefore: time.Now().Add(10 * time.Minute), NotAfter: time.Now().Add(time.Hour)}, nil).Cert
	s.SetPushedRoots(svid.NewBundle(c.CA.Root, next))
	changed := s.Changed()
	if _, pushed := s.Roots(); len(pushed) != 1 {
		t.Fatalf("reports %d roots, want only the valid one", len(pushed))
	}
	clock.Step(11 * time.Minute)
	controller.Wait(t, "a notification", changed)
	if _, pushed := s.Roots(); len(pushed) != 2 {
		t.Errorf("reports %d roots, want both", len(pushed))
	}
}
