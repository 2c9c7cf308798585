// Package controlplane runs the real CA and discovery servers of the controller and the registrar in a test's
// process. It has no API server: the test publishes the resources that agents and proxies receive.
package controlplane

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/spiffe/go-spiffe/v2/spiffeid"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery/bootstrap"
	"aether.io/aether/internal/discovery/cache"
	"aether.io/aether/internal/discovery/server"
	"aether.io/aether/internal/identity/attest"
	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/test/framework/must"
)

// The release's namespace and trust domain.
const (
	Namespace   = "aether-system"
	TrustDomain = "cluster.local"
)

// Identity returns the SPIFFE ID of a ServiceAccount.
func Identity(namespace, account string) spiffeid.ID {
	return spiffeid.RequireFromString("spiffe://" + TrustDomain + "/ns/" + namespace + "/sa/" + account)
}

// Plane is a control plane. The caller serializes its calls of each method.
type Plane struct {
	CA      *Authority
	Cache   *cache.Cache
	Streams *server.Server // set by ServeController
	Bundle  string         // path of the trust bundle

	t         testing.TB
	tokenFile string
	tokens    []attest.Entry
	published map[scope.Scope][]resource.Name
}

// New returns a Plane that has no listeners and no resources.
func New(t testing.TB, first *ca.Authority) *Plane {
	dir := t.TempDir()
	p := &Plane{
		CA: &Authority{}, Cache: cache.New(cache.Config{}), Bundle: filepath.Join(dir, "ca.crt"),
		t: t, tokenFile: filepath.Join(dir, "tokens.json"), published: map[scope.Scope][]resource.Name{},
	}
	p.CA.Set(first, first, first)
	p.Mount(first)
	Start(t, p.Cache.Run)
	p.PushRoots()
	p.Cache.SetSynced()
	return p
}

// Start runs a component until stop is called or the test ends.
func Start(t testing.TB, run func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- run(ctx) }()
	stop = sync.OnceFunc(func() {
		cancel()
		err := <-done
		if err != nil && !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
	t.Cleanup(stop)
	return stop
}

// Token returns the path of a new ServiceAccount token for a pod of the release.
func (p *Plane) Token(account string, pod svid.Pod) string {
	token, path := attest.NewToken(), filepath.Join(p.t.TempDir(), "token")
	p.tokens = append(p.tokens, attest.Entry{Token: token, Identity: svid.Workload{Namespace: Namespace, ServiceAccount: account, Pod: pod}})
	must.NoError(p.t, os.WriteFile(path, []byte(token.Reveal()), 0o600))
	must.NoError(p.t, attest.WriteTokenFile(p.tokenFile, p.tokens))
	return path
}

// PushRoots sends the trusted roots to all scopes.
func (p *Plane) PushRoots() {
	p.Cache.Share(must.OrPanic(resource.New("trust", &discoveryv1.TrustBundle{RootsDer: p.CA.Roots().DER()})))
}

// Mount writes the trust bundle file, as the kubelet does.
func (p *Plane) Mount(cas ...*ca.Authority) {
	must.NoError(p.t, atomicfile.Write(p.Bundle, RootsOf(cas...).PEM(), 0o600))
}

// Replace publishes the resources of some scopes, and removes the others that it has published there.
func (p *Plane) Replace(resources map[scope.Scope][]*resource.Resource) {
	deltas := map[scope.Scope]resource.Delta{}
	for s, all := range resources {
		slices.SortFunc(all, func(a, b *resource.Resource) int { return a.Compare(b.Name) })
		names := resource.NamesOf(all...)
		deltas[s] = resource.Delta{Changed: all, Removed: slices.DeleteFunc(p.published[s], func(n resource.Name) bool { return slices.Contains(names, n) })}
		p.published[s] = names
	}
	p.Cache.Publish(deltas, resource.Watermark{})
}

// ServeBootstrap exchanges tokens for SVIDs.
func (p *Plane) ServeBootstrap(l net.Listener) (stop func()) {
	id := Identity(Namespace, svid.ControllerAccount)
	s := must.OrPanic(bootstrap.New(bootstrap.Config{
		Attester: attest.NewTokenFile(p.tokenFile), Allow: bootstrap.AllowList{ReleaseNamespace: Namespace, Mesh: true}, CA: p.CA, TrustDomain: id.TrustDomain(),
	}))
	return Start(p.t, func(ctx context.Context) error { return s.Serve(ctx, l, p.CA.listenerTLS(id, tls.NoClientCert)) })
}

// ServeController serves the controller's discovery streams.
func (p *Plane) ServeController(l net.Listener, workloads server.Workloads) (stop func()) {
	id := Identity(Namespace, svid.ControllerAccount)
	rule := server.Rule{TrustDomain: id.TrustDomain(), ReleaseNamespace: Namespace, Mesh: true}
	p.Streams, stop = p.serveStreams(l, id, server.Config{Workloads: workloads, Authorizer: rule})
	return stop
}

// ServeRegistrar serves the registrar's discovery streams.
func (p *Plane) ServeRegistrar(l net.Listener) (stop func()) {
	_, stop = p.serveStreams(l, Identity(Namespace, svid.RegistrarAccount), server.Config{Authorizer: allowAll{}})
	return stop
}

func (p *Plane) serveStreams(l net.Listener, id spiffeid.ID, c server.Config) (_ *server.Server, stop func()) {
	c.TrustDomain = id.TrustDomain()
	c.Subscribe = func(ctx context.Context, s scope.Scope, peer fleet.Peer, have snapshot.ClientState, superseded func()) (server.Subscription, error) {
		return p.Cache.Subscribe(ctx, s, peer, have, superseded)
	}
	s := must.OrPanic(server.New(c))
	return s, Start(p.t, func(ctx context.Context) error {
		return s.Serve(ctx, l, p.CA.listenerTLS(id, tls.RequireAndVerifyClientCert))
	})
}

type allowAll struct{}

func (allowAll) Authorize(fleet.Peer, scope.Scope) error { return nil }
