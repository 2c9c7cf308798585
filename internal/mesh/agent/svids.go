package agent

import (
	"context"
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/mesh/agent/svidstore"
	"aether.io/aether/internal/process/run"
)

// setupSVIDs creates the source of the pods' SVIDs: SPIRE or the built-in CA.
func (a *agent) setupSVIDs() (err error) {
	c := a.c
	requests := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "aether_agent_svid_requests_total", Help: "Requests for the SVIDs of pods, by result (issued, failed).",
	}, []string{"result"})
	if err := c.Metrics.Register(requests); err != nil {
		return fmt.Errorf("register metrics: %w", err)
	}
	if !c.SPIRETrustDomain.IsZero() {
		if a.spire, err = svidstore.OpenSPIRE(svidstore.SPIREConfig{
			Socket: c.SPIREAdminSocket, TrustDomain: c.SPIRETrustDomain, Node: c.NodeName,
			Dir: a.statePath("spire"), Wake: a.wake.Send, Requests: requests, Log: c.Log,
		}); err != nil {
			return err
		}
		a.svids, a.svidParts = a.spire, []run.Part{{Name: "pod SVIDs", Run: a.spire.Run}}
		return nil
	}
	store, err := svidstore.Open(svidstore.Config{Dir: a.statePath("svids"), Issuer: a.controller, Wake: a.wake.Send, Requests: requests, Log: c.Log})
	if err != nil {
		return err
	}
	a.svids, a.svidParts = store, []run.Part{
		{Name: "pod SVIDs", Run: store.Run},
		{Name: "SVID issuer", Run: func(ctx context.Context) error { return a.watchIssuer(ctx, store) }},
	}
	return nil
}

// watchIssuer passes the issuer of each new SVID of the agent to the pods' SVID store, until ctx is done.
func (a *agent) watchIssuer(ctx context.Context, store *svidstore.Store) error {
	var seen *identity.SVID
	for {
		changed := a.Identity.Changed()
		if own := a.Identity.Current(); own != seen {
			seen = own
			store.SetIssuer(own.IssuerKeyID())
		}
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		}
	}
}
