package client_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery/client"
	"aether.io/aether/internal/discovery/dial"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/test/framework/controller"
)

func TestRenewalOverlapsWithoutResendOrGap(t *testing.T) {
	a, b := res(t, "a", "1"), res(t, "b", "1")
	// Each case starts after the new stream has subscribed, while the old one is still open.
	cases := map[string]struct {
		then func(t *testing.T, r *rig, old, next *controller.Stream)
	}{
		"the new stream's first message ends the old one": {func(t *testing.T, r *rig, old, next *controller.Stream) {
			old.Snapshot(deltaSnapshot(2, version(a, b), b)) // queued, because the new stream subscribed with version(a)
			if refs := old.AskInventory(t); len(refs) != 1 || len(r.envoy.applied) != 0 {
				t.Errorf("the old stream's snapshot was applied during the handover; inventory: %v", refs)
			}
			next.Snapshot(deltaSnapshot(1, version(a, b), b))
			if got := next.Answer(t); got.Version != version(a, b) || got.Nonce != 1 {
				t.Errorf("unexpected ACK or NACK: %+v", got)
			}
			controller.Wait(t, "end of the old stream", old.Gone)
			if u := <-r.envoy.applied; len(u.Changed) != 1 || u.Full || len(r.envoy.applied) != 0 {
				t.Errorf("applied %+v", u)
			}
		}},
		"the controller closes the superseded stream": {func(t *testing.T, r *rig, old, next *controller.Stream) {
			old.End(status.Error(codes.Aborted, "superseded"))
			r.wait(t, "second stream", func() bool { return strings.Count(r.log.String(), "stream established") == 2 })
			next.Snapshot(deltaSnapshot(1, version(a, b), b))
			if got := next.Answer(t); got.Version != version(a, b) {
				t.Errorf("unexpected ACK or NACK: %+v", got)
			}
		}},
		"the new stream fails and the old one continues": {func(t *testing.T, r *rig, old, next *controller.Stream) {
			old.Snapshot(deltaSnapshot(2, version(a, b), b))
			next.End(unavailable())
			if got := old.Answer(t); got.Version != version(a, b) || got.Nonce != 2 {
				t.Errorf("unexpected ACK or NACK: %+v", got)
			}
			again := r.Next(t)
			if again.Subscribe.GetHaveVersion() != version(a, b) {
				t.Errorf("resumed with %v", again.Subscribe)
			}
			again.Snapshot(deltaSnapshot(1, version(a, b)))
			controller.Wait(t, "end of the old stream", old.Gone)
		}},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			r := start(t, controller.New(t), newEnvoy())
			old := r.establish(t, a)
			old.Renew()
			next := r.Next(t)
			if next.Serial == old.Serial || next.Subscribe.GetHaveVersion() != version(a) {
				t.Errorf("serials %s and %s, resumed with %v", old.Serial, next.Serial, next.Subscribe)
			}
			select {
			case <-old.Gone:
				t.Fatal("the old stream ended before the new one was accepted")
			default:
			}
			tc.then(t, r, old, next)
			for range len(r.states) {
				if s := <-r.states; s.State != health.Ready {
					t.Errorf("state during the handover was %+v, want Ready", s)
				}
			}
		})
	}
}

func TestGoodbyeKeepsStreamUntilReplaced(t *testing.T) {
	r := start(t, controller.New(t), newEnvoy())
	a := res(t, "a", "1")
	old := r.establish(t, a)
	old.Goodbye(time.Millisecond)
	next := r.Next(t)
	if next.Subscribe.GetHaveVersion() != version(a) {
		t.Errorf("resumed with %v", next.Subscribe)
	}
	next.Snapshot(deltaSnapshot(1, version(a)))
	next.Answer(t)
	controller.Wait(t, "end of the old stream", old.Gone)
	for range len(r.states) {
		if s := <-r.states; s.State != health.Ready {
			t.Errorf("state during the handover was %+v, want Ready", s)
		}
	}
}

func TestReconnectsWhenStreamEndsRightAfterGoodbye(t *testing.T) {
	r := start(t, controller.New(t), newEnvoy())
	a := res(t, "a", "1")
	old := r.establish(t, a)
	old.Goodbye(0)
	old.End(nil)
	r.establish(t, a)
}

func TestControllerOutageLeavesProxyDegradedAndServing(t *testing.T) {
	c := controller.New(t)
	r := start(t, c, newEnvoy())
	a := res(t, "a", "1")
	r.establish(t, a)
	c.Streams.Down()
	c.Bootstrap.Down()
	r.state(t, health.Degraded, health.Disconnected)
	r.wait(t, "repeated connection failures", func() bool {
		return strings.Count(r.log.String(), "no stream to the controller") >= 4
	})
	if n := strings.Count(r.log.String(), `level=WARN msg="no stream to the controller" endpoint=`+strings.TrimPrefix(c.Streams.Endpoint(), "https://")); n < 1 || n > 2 {
		t.Errorf("the outage logged %d warnings, want 1 or 2", n) // one for the lost stream, one for the refused connection
	}
	if code, s := readyz(t, r.client); code != http.StatusOK || s.State != health.Degraded || s.Version != version(a) {
		t.Errorf("%d %+v", code, s)
	}
	if held := r.envoy.Held(); held.Version != version(a) {
		t.Errorf("unexpected stored resources: %+v", held)
	}
	c.Streams.Up()
	c.Bootstrap.Up()
	if st := r.Next(t); st.Subscribe.GetHaveVersion() != version(a) {
		t.Errorf("resumed with %v", st.Subscribe)
	}
}

func TestRecoversFromExpiredSVID(t *testing.T) {
	c := controller.New(t)
	refuse := false
	c.Answer(func(req *discoveryv1.BootstrapRequest) (*discoveryv1.BootstrapResponse, error) {
		if refuse {
			return nil, status.Error(codes.Unavailable, "CA unusable")
		}
		refuse = true
		return c.Issue(c.CA, req, controller.ProxyID, 2*time.Second), nil
	})
	r := start(t, c, newEnvoy())
	a := res(t, "a", "1")
	st := r.establish(t, a)
	r.state(t, health.Degraded, health.SVIDExpired)
	st.End(unavailable()) // as the controller does with a stream whose SVID has expired
	c.Answer(func(req *discoveryv1.BootstrapRequest) (*discoveryv1.BootstrapResponse, error) {
		return c.Issue(c.CA, req, controller.ProxyID, time.Hour), nil
	})
	again := r.establish(t, a)
	if again.Subscribe.GetHaveVersion() != version(a) || again.Serial == st.Serial {
		t.Errorf("resumed with %v", again.Subscribe)
	}
	if strings.Contains(r.log.String(), dial.ErrRejected.Error()) {
		t.Error("a stream was tried with the expired SVID")
	}
}

func TestDoesNotSubscribeToUntrustedServer(t *testing.T) {
	foreign := controller.NewCA(t)
	cases := map[string]func(c *controller.Controller){
		"different ID in the same trust domain": func(c *controller.Controller) { c.Present(c.CA.Server(t, controller.ProxyID)) },
		"correct ID from an untrusted CA":       func(c *controller.Controller) { c.Present(foreign.Server(t, controller.ServerID)) },
	}
	for name, impersonate := range cases {
		t.Run(name, func(t *testing.T) {
			c := controller.New(t)
			c.Answer(func(req *discoveryv1.BootstrapRequest) (*discoveryv1.BootstrapResponse, error) {
				impersonate(c) // after the bootstrap's own handshake
				return c.Issue(c.CA, req, controller.ProxyID, time.Hour), nil
			})
			r := start(t, c, newEnvoy())
			r.wait(t, "a stream check with the handshake error", func() bool {
				return slices.ContainsFunc(r.client.State().Checks, func(k fleet.Check) bool {
					return k.Name == health.CheckStream && strings.Contains(k.Reason, dial.ErrHandshake.Error())
				})
			})
			if len(c.Opened) != 0 {
				t.Fatal("the client subscribed to an untrusted server")
			}
			c.Present(c.CA.Server(t, controller.ServerID))
			r.establish(t, res(t, "a", "1"))
		})
	}
}

func TestRejectedClientCertificateIsRenewed(t *testing.T) {
	c := controller.New(t)
	nextCA := controller.NewCA(t)
	c.Trust(nextCA)
	issuer := c.CA
	c.Answer(func(req *discoveryv1.BootstrapRequest) (*discoveryv1.BootstrapResponse, error) {
		answer := c.Issue(issuer, req, controller.ProxyID, time.Hour)
		answer.TrustBundleDer = [][]byte{c.CA.Root.Raw, nextCA.Root.Raw}
		issuer = nextCA
		return answer, nil
	})
	r := start(t, c, newEnvoy())
	r.establish(t, res(t, "a", "1"))
	if n := r.identity.Current().Sequence(); n < 2 {
		t.Errorf("SVID sequence is %d, want at least 2", n)
	}
}

func TestWireVersionMismatchPausesReconnectsUntilBootstrapMatches(t *testing.T) {
	c := controller.New(t)
	theirs := make(chan uint32, 1)
	theirs <- 2
	c.Answer(func(req *discoveryv1.BootstrapRequest) (*discoveryv1.BootstrapResponse, error) {
		answer := c.Issue(c.CA, req, controller.ProxyID, time.Hour)
		answer.WireVersion = <-theirs
		theirs <- answer.GetWireVersion()
		return answer, nil
	})
	r := start(t, c, newEnvoy(res(t, "a", "1")), func(cfg *client.Config) { cfg.SkewRenew = 50 * time.Millisecond })
	r.Next(t).End(status.Error(codes.FailedPrecondition, "wire version 1, want 2"))
	r.state(t, health.Degraded, health.WireVersionMismatch)
	for range 5 { // renewals continue during the mismatch
		controller.Wait(t, "a bootstrap request", c.BootstrapRequests)
	}
	if len(c.Opened) != 0 {
		t.Error("the stream was tried again")
	}
	if code, s := readyz(t, r.client); code != http.StatusOK || s.Reason != health.WireVersionMismatch {
		t.Errorf("%d %+v", code, s)
	}
	text := r.log.String()
	if strings.Count(text, "FAILED_PRECONDITION") != 1 || !strings.Contains(text, "level=ERROR") || !strings.Contains(text, " wire_version=1 server_wire_version=2") {
		t.Errorf("log:\n%s", text)
	}
	<-theirs
	theirs <- 1
	r.Next(t).Snapshot(fullSnapshot(1, res(t, "a", "1")))
	r.state(t, health.Ready, "")
}

func TestWireVersionMismatchDuringRenewalKeepsOldStream(t *testing.T) {
	r := start(t, controller.New(t), newEnvoy())
	a, b := res(t, "a", "1"), res(t, "b", "1")
	old := r.establish(t, a)
	old.Renew()
	r.Next(t).End(status.Error(codes.FailedPrecondition, "wire version"))
	old.Snapshot(deltaSnapshot(2, version(a, b), b))
	if got := old.Answer(t); got.Version != version(a, b) {
		t.Errorf("unexpected ACK or NACK: %+v", got)
	}
	if s := r.client.State(); s.State != health.Ready {
		t.Errorf("state %+v", s)
	}
	old.End(unavailable())
	r.state(t, health.Degraded, health.WireVersionMismatch)
}

func TestPushedRootsAreTrustedReportedAndStored(t *testing.T) {
	c := controller.New(t)
	r := start(t, c, newEnvoy())
	nextCA := controller.NewCA(t)
	bundle := protoResource(t, "trust", &discoveryv1.TrustBundle{RootsDer: [][]byte{c.CA.Root.Raw, nextCA.Root.Raw}})
	a := res(t, "a", "1")
	st := r.Next(t)
	st.Snapshot(fullSnapshot(1, a, bundle))
	if got := st.Answer(t); got.Version != version(a, bundle) || len(got.Refused) != 0 {
		t.Errorf("unexpected ACK or NACK: %+v", got)
	}
	st.Status(t, "both pushed roots", func(m *discoveryv1.NodeStatus) bool { return len(m.GetPushedRoots()) == 2 })
	if r.envoy.Held().Version != version(a, bundle) {
		t.Error("the trust bundle was not passed to the Applier")
	}

	c.Present(nextCA.Server(t, controller.ServerID)) // this CA is not in the mounted bundle
	st.End(unavailable())
	again := r.Next(t)
	if again.Subscribe.GetHaveVersion() != version(a, bundle) {
		t.Errorf("resumed with %v", again.Subscribe)
	}

	broken := protoResource(t, "trust", &discoveryv1.TrustBundle{RootsDer: [][]byte{[]byte("garbage")}})
	again.Snapshot(deltaSnapshot(1, version(a, broken), broken))
	if got := again.Answer(t); len(got.Refused) != 1 || got.Refused[0].Name != broken.Name {
		t.Errorf("unexpected ACK or NACK: %+v", got)
	}
	if _, pushed := r.identity.Roots(); len(pushed) != 2 {
		t.Errorf("an invalid bundle replaced the pushed roots: %v", pushed)
	}
	again.End(unavailable())
	last := r.Next(t)
	if refused := last.Subscribe.GetRefused(); len(refused) != 1 || refused[0].GetName() != "trust" {
		t.Errorf("resumed with %v", last.Subscribe)
	}
	last.Snapshot(snapshotWithout(bundle.Name, version(a)))
	if got := last.Answer(t); len(got.Refused) != 0 {
		t.Errorf("unexpected ACK or NACK: %+v", got)
	}
	last.Status(t, "no pushed roots", func(m *discoveryv1.NodeStatus) bool { return len(m.GetPushedRoots()) == 0 })
}

func TestRestoredTrustBundleIsUsedForFirstConnection(t *testing.T) {
	c := controller.New(t)
	nextCA := controller.NewCA(t)
	c.Answer(func(req *discoveryv1.BootstrapRequest) (*discoveryv1.BootstrapResponse, error) {
		resp := c.Issue(c.CA, req, controller.ProxyID, time.Hour)
		resp.TrustBundleDer = append(resp.TrustBundleDer, nextCA.Root.Raw)
		return resp, nil
	})
	c.Present(nextCA.Server(t, controller.ServerID))
	bundle := protoResource(t, "trust", &discoveryv1.TrustBundle{RootsDer: [][]byte{nextCA.Root.Raw}})
	r := start(t, c, newEnvoy(bundle))
	if st := r.Next(t); st.Subscribe.GetHaveVersion() != version(bundle) {
		t.Errorf("subscribed with %v", st.Subscribe)
	}
}
