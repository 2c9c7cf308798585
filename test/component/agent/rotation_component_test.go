//go:build component

package agent_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/spiffe/go-spiffe/v2/spiffeid"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/test/framework/must"
)

// newCA returns a CA that issues two-minute SVIDs.
func newCA(t *testing.T) *ca.Authority { return newCAWithTTL(t, 2*time.Minute) }

func newCAWithTTL(t *testing.T, ttl time.Duration) *ca.Authority {
	dir := t.TempDir()
	a := must.OrPanic(ca.New(ca.Config{
		Store: ca.FileStore{Dir: dir + "/ca"}, Publisher: ca.BundleFile{Path: dir + "/ca.crt"},
		TrustDomain: identityOf(release, "x").TrustDomain(), SVIDTTL: ttl,
	}))
	start(t, a.Run)
	<-a.Ready()
	return a
}

func rootsOf(cas ...*ca.Authority) (roots svid.Bundle) {
	for _, a := range cas {
		roots = roots.With(a.Roots().Certificates()...)
	}
	return roots
}

// authority combines CAs, so that a test can choose the step of a rotation.
type authority struct {
	mu             sync.Mutex // guards the fields below
	signer, server *ca.Authority
	roots          svid.Bundle
}

func (a *authority) set(signer, server *ca.Authority, trusted ...*ca.Authority) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.signer, a.server, a.roots = signer, server, rootsOf(trusted...)
}

func (a *authority) current() (signer, server *ca.Authority) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.signer, a.server
}

func (a *authority) Roots() svid.Bundle {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.roots
}

func (a *authority) Sign(ctx context.Context, req svid.Request) (svid.Issued, error) {
	signer, _ := a.current()
	return signer.Sign(ctx, req)
}

// listenerTLS returns the configuration of a listener. The registrar presents an SVID, so it changes its
// CA before the controller does.
func (a *authority) listenerTLS(id spiffeid.ID, clients tls.ClientAuthType) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, ClientAuth: clients, ClientCAs: x509.NewCertPool(), SessionTicketsDisabled: true,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			signer, server := a.current()
			if id == identityOf(release, svid.RegistrarAccount) {
				server = signer
			}
			c := server.ServerTLS(id)
			c.ClientAuth, c.ClientCAs = clients, a.Roots().Pool()
			return c, nil
		},
	}
}

// awaitReport waits until the agent's Mesh and Registry streams both report the roots, and only
// certificates of the issuer.
func (r *rig) awaitReport(t *testing.T, issuer *ca.Authority, mounted, pushed svid.Bundle) {
	t.Helper()
	id := issuer.Trust().SignerKeyID
	want := fmt.Sprint(true, id, []string{id}, mounted.Fingerprints(), pushed.Fingerprints())
	r.await(t, "the agent's report", func() error {
		streams := r.cluster.cache.Proxies()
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
	old, _ := c.ca.current()
	next := newCA(r.t)
	both := rootsOf(old, next)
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

	c.ca.set(old, old, old, next) // prepare
	c.pushRoots()
	r.awaitReport(t, old, old.Roots(), both)
	c.ca.set(next, old, old, next) // sign
	c.streams.Renew("test", func(fleet.Peer) bool { return true })
	r.awaitReport(t, next, old.Roots(), both)
	c.mount(old, next)
	r.awaitReport(t, next, both, both)
	c.ca.set(next, next, next) // switch and retire
	c.pushRoots()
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
	c.ca.set(next, next, next)
	c.pushRoots()
	r.stopServers = c.serve()
	r.startAgent()
	r.awaitHealth(t, health.Degraded, health.Disconnected)
	stop()
	c.mount(next)
	r.awaitReport(t, next, next.Roots(), next.Roots())
	must.NoError(t, callAs("client", clientIn(r.client, false), serviceAddress()))
	_, err := get(clientIn(r.client, false), addressOf(r.web, probePort)) // needs a new handshake
	must.NoError(t, err)
}
