//go:build component

package agent_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/must"
)

// newCA returns a CA that issues two-minute SVIDs.
func newCA(t *testing.T) *ca.Authority { return controlplane.NewCA(t, 2*time.Minute) }

// awaitReport waits until the agent's Mesh and Registry streams both report the roots, and only
// certificates of the issuer.
func (r *rig) awaitReport(t *testing.T, issuer *ca.Authority, mounted, pushed svid.Bundle) {
	t.Helper()
	id := issuer.Trust().SignerKeyID
	want := fmt.Sprint(true, id, []string{id}, mounted.Fingerprints(), pushed.Fingerprints())
	r.await(t, "the agent's report", func() error {
		streams := r.cluster.Cache.Proxies()
		err := expect(len(streams), 2)
		for _, p := range streams {
			s := p.Status
			err = errors.Join(err, expect(fmt.Sprint(p.Connected, s.IssuerKeyID, s.WorkloadIssuers, s.MountedRoots, s.PushedRoots), want))
		}
		return err
	})
}

func (r *rig) rotation(t *testing.T) {
	c := r.cluster
	old, _ := c.CA.Current()
	next := newCA(r.t)
	both := controlplane.RootsOf(old, next)
	var dials atomic.Int64
	kept := &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		dials.Add(1)
		return r.client.DialContext(ctx, network, address)
	}}}
	call := func(client *http.Client, address string) func() error {
		return func() error { _, err := get(client, address); return err }
	}
	tunnel := addressOf(r.web, probePort) // no Service makes it an HTTP port
	stop := r.sustain(t, r.meshed, call(kept, serviceAddress()), call(kept, tunnel), call(clientIn(r.client, false), tunnel))

	c.CA.Set(old, old, old, next) // prepare
	c.PushRoots()
	r.awaitReport(t, old, old.Roots(), both)
	c.CA.Set(next, old, old, next) // sign
	c.Streams.Renew("test", func(fleet.Peer) bool { return true })
	r.awaitReport(t, next, old.Roots(), both)
	c.Mount(old, next)
	r.awaitReport(t, next, both, both)
	c.CA.Set(next, next, next) // switch and retire
	c.PushRoots()
	r.awaitReport(t, next, both, next.Roots())
	stop()
	must.NoError(t, expect(dials.Load(), 2))
	kept.CloseIdleConnections()
}

func (r *rig) missedRotation(t *testing.T) {
	c := r.cluster
	stop := r.sustain(t, r.meshed)
	r.stopServers()
	r.stopAgent()
	next := newCA(r.t)
	c.CA.Set(next, next, next)
	c.PushRoots()
	r.stopServers = c.serve()
	r.startAgent()
	r.awaitHealth(t, health.Degraded, health.Disconnected)
	stop()
	c.Mount(next)
	r.awaitReport(t, next, next.Roots(), next.Roots())
	must.NoError(t, callAs("client", clientIn(r.client, false), serviceAddress()))
	_, err := get(clientIn(r.client, false), addressOf(r.web, probePort)) // needs a new handshake
	must.NoError(t, err)
}
