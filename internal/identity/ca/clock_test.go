package ca_test

import (
	"crypto/elliptic"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"strings"
	"testing"
	"time"

	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wallclock"
)

// withClock returns an authority with the default lifetimes that has generated its CA.
func withClock(t *testing.T, now func() time.Time) *ca.Authority {
	t.Helper()
	c := newCluster(t)
	a := must.Get(ca.New(ca.Config{Store: secretStore{c}, Updater: secretStore{c}, TrustDomain: domain(t), Now: now}))(t)
	c.refresh(a)
	return a
}

// checkSkewed verifies a server certificate as peers do whose clocks are ten minutes off.
func checkSkewed(t *testing.T, a *ca.Authority, what string, leaf *x509.Certificate, now time.Time) {
	t.Helper()
	for _, skew := range []time.Duration{-10 * time.Minute, 0, 10 * time.Minute} {
		if _, err := leaf.Verify(x509.VerifyOptions{Roots: a.Roots().Pool(), CurrentTime: now.Add(skew)}); err != nil {
			t.Errorf("%s, with a skew of %s: %v", what, skew, err)
		}
	}
}

func TestServerCertificatesFollowAClockStep(t *testing.T) {
	for name, step := range map[string]time.Duration{
		"a suspend over a weekend": 60 * time.Hour,
		"half an hour back":        -30 * time.Minute,
		"a day back":               -24 * time.Hour,
	} {
		t.Run(name, func(t *testing.T) {
			var clock wallclock.Clock
			a := withClock(t, clock.Now)
			sources := map[string]func() (*tls.Certificate, error){
				"discovery": func() (*tls.Certificate, error) { return a.ServerTLS(controller(t)).GetCertificate(nil) },
				"webhook":   a.DNSCertificate("webhook.example.com").Certificate,
			}
			for _, get := range sources {
				must.Get(get())(t)
			}
			clock.Step(step)
			for what, get := range sources {
				cert := must.Get(get())(t)
				checkSkewed(t, a, what, cert.Leaf, clock.Now())
				if must.Get(get())(t) != cert {
					t.Errorf("%s: the new certificate is not cached", what)
				}
			}
		})
	}
}

func TestNewCAsAndSVIDsTolerateSkew(t *testing.T) {
	a := withClock(t, time.Now)
	for _, what := range []string{"the first CA", "the next CA"} {
		leaf, _ := issue(t, a, svid.Request{ID: controller(t), PublicKey: newKey(t, elliptic.P256()).Public()})
		checkSkewed(t, a, what, leaf, time.Now())
		must.NoError(t, a.Begin(t.Context(), a.Rotation()))
		advanceTo(t, a, ca.StepIdle)
	}
}

// Clients take the root that starts later for the newer one.
func TestNextCAStartsAfterThePreviousOne(t *testing.T) {
	c := newCluster(t)
	previous := c.supply().cert
	a := c.replica(auto)
	c.begin(a)
	advanceTo(t, a, ca.StepIdle)
	if next := a.Roots().Certificates()[0]; !next.NotBefore.After(previous.NotBefore) {
		t.Errorf("the next CA starts at %s, the previous one at %s", next.NotBefore, previous.NotBefore)
	}
	if r := a.Rotation(); r.Target.NotAfter.Sub(r.RenewAt) != 100*time.Hour {
		t.Errorf("a CA for 300h that expires at %s is due at %s", r.Target.NotAfter, r.RenewAt)
	}
}

func TestCAFromAClockThatWasAheadIsReportedAndNotReplaced(t *testing.T) {
	var clock wallclock.Clock
	clock.Step(365 * 24 * time.Hour)
	c := newCluster(t)
	a := must.Get(ca.New(ca.Config{Store: secretStore{c}, Updater: secretStore{c}, TrustDomain: domain(t), Now: clock.Now}))(t)
	c.refresh(a)
	generated := c.secret
	clock.Step(-365 * 24 * time.Hour)

	repair := ca.Repair{Discard: "discard", Restart: "restart"}
	expect := func(command string) {
		t.Helper()
		err := a.Refresh(t.Context())
		if advice := repair.Advice(err, a.CanServe()); !errors.Is(err, ca.ErrNotYetValid) || !strings.HasSuffix(advice, "run: "+command) {
			t.Fatalf("got %v with the advice %q, want the command %q", err, advice, command)
		}
	}
	expect("discard && restart")
	if !c.secret.Equal(generated) {
		t.Fatal("the CA was replaced")
	}
	c.secret = ca.Material{}
	expect("restart")
	clock.Step(time.Minute)
	expect("restart") // the CA is not written back
	if !c.replica(auto).CanServe() {
		t.Error("a restarted controller has no valid CA")
	}
}
